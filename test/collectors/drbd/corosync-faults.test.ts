import { hostname } from 'node:os';
import { describe, expect, test } from 'vitest';
import { DrbdStatusReader } from '../../../exporter/collectors/drbd/reader.ts';
import { createDemoCorosync } from '../../../exporter/demo/scenario.ts';
import { selectProblemsAlertedByThisNode } from '../../../exporter/health/ownership.ts';
import type { ClusterState } from '../../../exporter/health/state.ts';
import { ClusterMonitor } from '../../../exporter/monitor/cluster-monitor.ts';
import { CsError } from '../../../src/index.ts';
import {
  buildDrbdResource,
  helperOutputFile,
  identifyProblem,
  listDrbdProblems,
  procDrbdFile,
  writeHelperOutput,
} from './states.ts';

type Corosync = ReturnType<typeof createDemoCorosync>;

const standAlone = { connection: 'StandAlone', outOfSync: 64 };

function stop(corosync: Corosync): void {
  corosync.condition = 'stopped';
}

function denyAccess(corosync: Corosync): void {
  for (const service of ['quorum', 'votequorum', 'cpg', 'cmap', 'stats'])
    corosync.refusals.set(service, CsError.CS_ERR_ACCESS);
}

function createMonitor(corosync: Corosync): ClusterMonitor {
  const overrides = [
    'DrbdNoCompleteCopy',
    'DrbdBlocked',
    'DrbdCopyOld',
    'DrbdDown',
  ].map((checkId) => ({ key: checkId, selector: { checkId }, forSeconds: 0 }));
  return new ClusterMonitor({
    corosync,
    readers: [new DrbdStatusReader(helperOutputFile, procDrbdFile)],
    settings: { overrides },
    joinsGroups: false,
  });
}

/** Lists the DRBD alerts that this node exports as firing. */
const listFiringAlerts = (state: ClusterState): readonly string[] =>
  selectProblemsAlertedByThisNode(state, state.alerts)
    .filter((alert) => alert.state === 'firing' && alert.check.id.startsWith('Drbd'))
    .map(identifyProblem);

describe.each([
  { fault: 'has stopped', apply: stop, hasResponded: true, up: false },
  {
    fault: 'has lost quorum',
    apply: (corosync: Corosync) => corosync.join([1]),
    hasResponded: true,
    up: true,
  },
  { fault: 'has never run', apply: stop, hasResponded: false, up: false },
  {
    fault: 'has always denied access',
    apply: denyAccess,
    hasResponded: false,
    up: false,
  },
])('when Corosync $fault', ({ apply, hasResponded, up }) => {
  const localNode = hasResponded ? 'node1' : hostname();

  async function readWithFault(
    output: string | readonly object[],
  ): Promise<ClusterState> {
    const corosync = createDemoCorosync();
    const monitor = createMonitor(corosync);
    writeHelperOutput([]);
    if (hasResponded) await monitor.read();
    apply(corosync);
    writeHelperOutput(output);
    const state = await monitor.read();
    expect(state.up).toBe(up);
    expect(state.quorum?.quorate).not.toBe(true);
    return state;
  }

  test('a split brain, a blocked primary and a failed disk fire', async () => {
    const state = await readWithFault([
      buildDrbdResource({ node2: standAlone }),
      buildDrbdResource({ node2: {} }, { name: 'web', suspended: true }),
      buildDrbdResource({ node2: {} }, { name: 'mail', disk: 'Diskless' }),
    ]);
    expect(listFiringAlerts(state)).toEqual([
      'DrbdNoCompleteCopy.splitBrain',
      'DrbdBlocked',
      `DrbdCopyOld.diskless ${localNode}`,
    ]);
  });

  test('DrbdDown fires', async () => {
    expect(listFiringAlerts(await readWithFault('[broken'))).toEqual([
      `DrbdDown ${localNode}`,
    ]);
  });
});

test('without node names, no command uses ssh to reach the unnamed peer of DRBD 8.4', async () => {
  const corosync = createDemoCorosync();
  stop(corosync);
  writeHelperOutput([buildDrbdResource({ peer: { disk: 'Diskless' } })]);
  expect(listDrbdProblems(await createMonitor(corosync).read())).toMatchObject([
    { command: expect.stringMatching(/^journalctl .* # on the other node: /) },
  ]);
});

test('a split brain keeps firing while the output of drbd-status is unreadable', async () => {
  const monitor = createMonitor(createDemoCorosync());
  writeHelperOutput([buildDrbdResource({ node2: standAlone })]);
  await monitor.read();
  writeHelperOutput('[broken');
  expect(listFiringAlerts(await monitor.read())).toContain(
    'DrbdNoCompleteCopy.splitBrain',
  );
  writeHelperOutput([buildDrbdResource({ node2: {} })]);
  expect(listFiringAlerts(await monitor.read())).toEqual([]);
});
