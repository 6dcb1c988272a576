import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { pacemakerMetrics } from '../../exporter/collectors/pacemaker/metrics.ts';
import { parseSimulatedObstacles } from '../../exporter/collectors/pacemaker/parse/simulation.ts';
import { PacemakerStatusReader } from '../../exporter/collectors/pacemaker/reading/reader.ts';
import { WITHOUT_SBD } from '../../exporter/demo/simulated-pacemaker.ts';
import { evaluateChecks } from '../../exporter/health/evaluate.ts';
import { currentBuild } from '../lab/releases.ts';
import { evaluate } from '../support/evaluate.ts';
import { buildLargeCib, type LargeCibOptions } from '../support/large-cib.ts';
import { decideReboot } from '../support/reboot.ts';
import { buildCluster } from '../support/states.ts';
import { tempDir } from '../support/temp-dir.ts';
import { PacemakerHelperOnCibFile } from './pacemaker-status.ts';

/** Too large to simulate a reboot without a request, like the clusters that need the batching. */
const PINNED: LargeCibOptions = { resourceCount: 150, condition: 'pinned' };

/**
 * Runs the helper of node1, with other values for some of its constants, and its exporter. A
 * reboot is requested if the helper waits for that.
 */
async function predict(cib: string, constants: Record<string, number> = {}) {
  const directory = mkdtempSync(join(tempDir, 'helper-'));
  let script = readFileSync(currentBuild.pacemakerHelper, 'utf8');
  for (const [name, value] of Object.entries(constants)) {
    expect(script).toContain(`\n${name} = `);
    script = script.replace(new RegExp(`^${name} = .*`, 'm'), `${name} = ${value}`);
  }
  writeFileSync(join(directory, 'helper'), script);
  const helper = new PacemakerHelperOnCibFile(
    join(directory, 'helper'),
    directory,
    cib,
  );
  await helper.publishStatus();
  await helper.publishPrediction('node1');
  const read = (name: string) => readFileSync(join(directory, `${name}.xml`), 'utf8');
  const simulations = helper.listSimulations();
  const inBackground = read('reasons');
  if (inBackground.includes('state="deferred"')) await helper.publishRequestedProof();
  const corosync = buildCluster();
  const { state, blockedResources, failoverBlockers } = await new PacemakerStatusReader(
    (name) =>
      name === 'savedCib' || name === 'format'
        ? undefined
        : { text: read(name), ageMs: 0, sbd: [] },
    undefined,
    undefined,
    () => WITHOUT_SBD,
  ).report(corosync);
  const peer = {
    quorate: true,
    downLinks: {},
    blockedResources: [],
    failoverBlockers: [],
  };
  const own = { ...peer, blockedResources, failoverBlockers };
  const cluster = { ...corosync, ...state, peerReports: { 1: own, 2: peer, 3: peer } };
  const problems = evaluateChecks(cluster).problems.filter(
    ({ labels }) => 'resource' in labels,
  );
  const readiness = pacemakerMetrics
    .find(({ name }) => name === 'pacemaker_failover_ready')
    ?.read(cluster);
  return {
    simulations,
    inBackground,
    reasons: parseSimulatedObstacles(read('reasons')),
    losses: parseSimulatedObstacles(read('losses')),
    problems,
    checkIds: [...new Set(problems.map(({ check }) => check.id))],
    readyValues: Array.isArray(readiness)
      ? readiness.flatMap(([, value]) => value ?? [])
      : [],
    reboot: decideReboot(evaluate(cluster), 'node1'),
  };
}

test('one simulation finds the constraints of all pinned resources, and their node may reboot', async () => {
  const { simulations, losses, checkIds, reboot } = await predict(
    buildLargeCib(PINNED),
  );
  expect(losses.size).toBe(50);
  for (const [id, cause] of losses)
    expect(cause).toMatchObject({
      kind: 'constraint',
      name: id,
      detail: `location-${id}-node2`,
      others: [],
    });
  // The first one shows which resources would be lost.
  expect(simulations.filter((args) => args.includes('--node-fail'))).toHaveLength(2);
  expect(checkIds).toEqual([]);
  expect(reboot.yes).toBe(true);
  expect(reboot.services).toHaveLength(50);
  expect(reboot.services).toContainEqual({ name: 'service147', effect: 'down' });
});

test('a fault among pinned resources is not taken for a pin', async () => {
  const cib = buildLargeCib({
    ...PINNED,
    standbyNode: 'node2',
    constraints: '<rsc_order id="order" first="service3" then="service6"/>',
  }).replace('location-service3-node3', 'cli-ban-service3');
  const { losses, reboot } = await predict(cib);
  const describe = (id: string) => {
    const cause = losses.get(id);
    return [cause, ...(cause?.others ?? [])].map(
      (each) => `${each?.kind} ${each?.name}`,
    );
  };
  expect(describe('service0')).toEqual(['constraint service0', 'standby node2']);
  expect(describe('service3')).toEqual(['ban service3']);
  expect(describe('service6')).toEqual([
    'constraint service6',
    'standby node2',
    'ban service3',
  ]);
  expect(reboot.yes).toBe(false);
});

test('each of many failed resources is its own cause', async () => {
  const cib = buildLargeCib({ resourceCount: 60, condition: 'failed' });
  const { reasons } = await predict(cib, { CPU_LIMIT_SECONDS: 2 });
  expect(
    [...reasons].filter(([id, { kind, name }]) => kind === 'failed' && name === id),
  ).toHaveLength(60);
});

test('after a timeout of the search, the failover is unknown and the reboot is refused', async () => {
  const result = await predict(buildLargeCib(PINNED), { CPU_LIMIT_SECONDS: -1 });
  expect(result.losses.get('service0')?.kind).toBe('timeout');
  expect(result.checkIds).toContain('PacemakerFailoverUnknown');
  expect(result.checkIds).not.toContain('PacemakerFailoverNotReady');
  expect(result.readyValues).toEqual([]);
  expect(result.reboot.yes).toBe(false);
});

test.each([
  ['MAX_PREDICTION_CIB_MIB', 1, 'a CIB of 1 MiB', 600],
  ['MAX_PREDICTION_PROCESS_MIB', 50, '50 MiB of memory', 1_000],
  ['MAX_PREDICTION_CPU_SECONDS', 1, '1 s of CPU time', 2_000],
])(
  'beyond %s, the failover is unknown and the refusal names the limit',
  async (constant, value, limit, resourceCount) => {
    const cib = buildLargeCib({ resourceCount, host: 'node2' });
    const { problems, readyValues, reboot } = await predict(cib, { [constant]: value });
    expect(reboot).toMatchObject({
      yes: false,
      reason: expect.stringContaining(limit),
    });
    expect(readyValues).toEqual([]);
    expect(
      problems.filter(({ check }) => check.id !== 'PacemakerFailoverUnknown'),
    ).toEqual([]);
  },
);

test.each([
  ['offline', 'in_ccm="true" crmd="offline" join="down" expected="down"'],
  ['still joining', 'in_ccm="true" crmd="online" join="down" expected="down"'],
])('the shutdown of a node that is %s is not said to hang', async (_, nodeState) => {
  const cib = buildLargeCib({ ...PINNED, resourceCount: 0 }).replace(
    /<node_state id="1"[^>]*>/,
    `<node_state id="1" uname="node1" ${nodeState}>`,
  );
  const { inBackground } = await predict(cib);
  expect(inBackground).toContain('<proof node="node1" state="busy" />');
});

test.each([
  ['MAX_REQUEST_CPU_SECONDS', 1, 900, 'PacemakerSimulationLimit'],
  ['MAX_TRANSITIONS', 1, 150, 'PacemakerSimulationUnsettled'],
  // This makes the simulation raise an exception.
  ['MAX_TRANSITIONS', 0.5, 150, 'PacemakerSimulationFailed'],
])(
  'with %s = %d, the requested simulation has no result, and the reboot is unknown',
  async (constant, value, resourceCount, code) => {
    const cib = buildLargeCib({
      resourceCount,
      constraints: '<rsc_location id="home" rsc="service0" node="node1" score="1000"/>',
    });
    const { reboot } = await predict(cib, { [constant]: value });
    expect(reboot).toMatchObject({
      yes: false,
      verdict: 'unknown',
      code,
      permanent: true,
    });
  },
);
