import { expect, test } from 'vitest';
import {
  parseRebootSimulation,
  parseSimulatedResourceRisks,
} from '../../../exporter/collectors/pacemaker/parse/simulation.ts';
import { pacemakerReboot } from '../../../exporter/collectors/pacemaker/reboot/blocker.ts';
import type { NodeFailoverPrediction } from '../../../exporter/collectors/pacemaker/services/failover-status.ts';
import type { PacemakerState } from '../../../exporter/collectors/pacemaker/state.ts';
import type { ClusterState } from '../../../exporter/health/state.ts';
import type { RebootAnswer } from '../../../exporter/model/reboot.ts';
import { buildRebootQuestion, decideReboot } from '../../support/reboot.ts';
import {
  buildCluster,
  buildPacemaker,
  buildPacemakerNode,
  buildResource,
} from '../../support/states.ts';
import { assess, formatIdentity } from './assess.ts';

const renderProof = (findings = '', state = 'complete'): string =>
  `<proof node="node1" state="${state}">${findings}</proof>`;

const HARMLESS = renderProof();
const NOT_READY = ['PacemakerFailoverNotReady vm node1'];
const blocker = { resources: ['vm'], cause: 'no capacity', command: 'crm_mon' };
const noCapacity = { blockedResources: ['vm'], failoverBlockers: [blocker] };

/** Lists the problems that refuse a reboot of node1, which runs the resource `vm`. */
function listRefusals(
  reasonsXml: string,
  changes: Partial<PacemakerState> = {},
  prediction: NodeFailoverPrediction = noCapacity,
): string[] {
  const state = buildPacemaker([buildResource('vm', ['node1'])], {
    findings: parseSimulatedResourceRisks(reasonsXml),
    reboot: parseRebootSimulation(reasonsXml),
    ...changes,
  });
  return assess(state, () => prediction)
    .problems.filter(({ blocksRebootOf }) => blocksRebootOf.includes('node1'))
    .map(formatIdentity);
}

test('a harmless simulated reboot overrules the prediction for a crash', () => {
  expect(listRefusals(HARMLESS)).toEqual([]);
});

test.each([
  ['an older helper', ''],
  ['an unknown risk', renderProof('<future/>')],
  ['a simulation that has failed', renderProof('', 'failed')],
])('with %s, the prediction for a crash refuses the reboot', (_, xml) => {
  expect(listRefusals(xml)).toEqual(NOT_READY);
});

test.each(['deferred', 'running', 'busy'])(
  'while the simulation is %s, only what it cannot overrule refuses the reboot',
  (state) => {
    const xml = `<stops resource="vm" node="node1"/>${renderProof('', state)}`;
    expect(listRefusals(xml)).toEqual([]);
    const nodes = [buildPacemakerNode(1, { fencedBy: [] }), buildPacemakerNode(2)];
    expect(listRefusals(xml, { nodes })).toEqual(NOT_READY);
  },
);

test('a stale simulation overrules nothing', () => {
  expect(listRefusals(HARMLESS, { isSimulationPending: true })).toEqual(NOT_READY);
});

test('a node that cannot be fenced is refused despite a harmless simulation', () => {
  const nodes = [buildPacemakerNode(1, { fencedBy: [] }), buildPacemakerNode(2)];
  expect(listRefusals(HARMLESS, { nodes })).toEqual(NOT_READY);
  expect(listRefusals(HARMLESS, { nodes }, { blockedResources: [] })).toEqual([
    'PacemakerRebootUnsafe/unfenceable node1',
  ]);
  const failoverBlockers = [{ ...blocker, fenceDevice: 'ipmi' }];
  expect(listRefusals(HARMLESS, {}, { ...noCapacity, failoverBlockers })).toEqual(
    NOT_READY,
  );
});

test('another node answers for itself only if its exporter takes part in the lock', () => {
  const onPeer = '<proof node="node2" state="complete"/>';
  expect(listRefusals(onPeer)).toEqual([]);
  expect(listRefusals(onPeer, {}, { blockedResources: ['vm'] })).toEqual(NOT_READY);
});

test('a risk refuses the reboot even if the simulation is incomplete', () => {
  const xml = renderProof('<degraded resource="vm" other="node2"/>', 'deferred');
  expect(listRefusals(xml, {}, { blockedResources: [] })).toEqual([
    'PacemakerRebootUnsafe/degraded vm node1',
  ]);
});

test('a pinned resource may stop only if the approval names it', () => {
  const xml = renderProof('<pinned resource="vm"/>');
  const failoverBlockers = [{ ...blocker, isIntentional: true }];
  expect(listRefusals(xml, {}, { ...noCapacity, failoverBlockers })).toEqual([]);
  expect(listRefusals(xml, {}, { blockedResources: [] })).toEqual([
    'PacemakerRebootWouldStopResource vm node1',
  ]);
});

test('unknown votes do not hide that a pinned resource would stop', () => {
  const failoverBlockers = [
    { ...blocker, isCauseUnknown: true, isQuorumUnknown: true },
  ];
  expect(
    listRefusals(
      renderProof('<pinned resource="vm"/>'),
      {},
      { ...noCapacity, failoverBlockers },
    ),
  ).toContain('PacemakerRebootWouldStopResource vm node1');
});

/** Returns the answer of node1's exporter. The group `web` runs on node1, and could fail over. */
function decide(
  reasonsXml: string,
  changes: Partial<PacemakerState> = {},
  node = 'node1',
): RebootAnswer {
  const members = ['vip', 'nginx'].map((id) =>
    buildResource(id, ['node1'], { group: 'web' }),
  );
  const state = buildPacemaker(members, {
    reboot: parseRebootSimulation(reasonsXml),
    ...changes,
  });
  const report = {
    quorate: true,
    downLinks: {},
    blockedResources: [],
    failoverBlockers: [],
  };
  const peerReports = { 1: report, 2: report, 3: report };
  return decideReboot(buildCluster({ pacemaker: state, peerReports }), node);
}

const judgeSimulation = (state: ClusterState, node: string) =>
  pacemakerReboot.blockers[0]?.judge(state, buildRebootQuestion(state, node));

test('an approval lists each interruption by its service, and the assumptions', () => {
  const answer = decide(
    renderProof(`
      <moves resource="vip" phase="shutdown" nodes="node1" to="node2"/>
      <moves resource="nginx" phase="shutdown" nodes="node1" to="node2"/>
      <moves resource="queue:1" phase="shutdown" nodes="node1" to="node3"/>
      <down resource="cache" phase="shutdown" nodes="node2" partial="true"/>
      <restarts resource="gfs2" phase="return" nodes="node2 node3"/>
      <mayMove resource="vip"/>
      <mayMove resource="cron"/>
      <down resource="backup" phase="shutdown" nodes="node1"/>
      <assumes kind="attribute" name="pingd"/>`),
  );
  expect(answer.reason).toBe(
    'node1 may reboot. cache on node2 and backup will be down until it returns.',
  );
  expect(answer.services).toEqual([
    { name: 'web', effect: 'moves', node: 'node2' },
    { name: 'queue:1', effect: 'moves', node: 'node3' },
    { name: 'cache', effect: 'down', node: 'node2' },
    { name: 'gfs2', effect: 'restarts', node: 'node2' },
    { name: 'gfs2', effect: 'restarts', node: 'node3' },
    { name: 'cron', effect: 'mayMove' },
    { name: 'backup', effect: 'down' },
  ]);
  expect(answer.assumptions).toEqual([expect.stringContaining('pingd')]);
});

test.each([
  ['', 'PacemakerHelperVersionDiffers', true],
  [renderProof('<future/>'), 'PacemakerHelperVersionDiffers', true],
  [renderProof('', 'future'), 'PacemakerHelperVersionDiffers', true],
  [renderProof('', 'deferred'), 'PacemakerRebootSimulationRunning', false],
  [renderProof('', 'running'), 'PacemakerRebootSimulationRunning', false],
  [renderProof('', 'busy'), 'PacemakerBusy', false],
  [renderProof('', 'unsettled'), 'PacemakerSimulationUnsettled', true],
  [renderProof('', 'limit'), 'PacemakerSimulationLimit', true],
  [renderProof('', 'failed'), 'PacemakerSimulationFailed', true],
])('%j proves nothing, which only its own node knows', (xml, code, permanent) => {
  expect(decide(xml)).toMatchObject({
    yes: false,
    verdict: 'unknown',
    code,
    permanent,
  });
  expect(decide(xml, {}, 'node2').yes).toBe(true);
});

test('beyond the limit of the simulation, no node is proven', () => {
  const changes = { exceededSimulationLimit: 'it is too large' };
  const code = 'PacemakerSimulationLimit';
  const state = buildCluster({ pacemaker: buildPacemaker([], changes) });
  for (const node of ['node1', 'node2'])
    expect(judgeSimulation(state, node)).toMatchObject({ kind: 'unknown', code });
});

test('the reboot of the local node waits for its own failover prediction', () => {
  const state = buildCluster({
    pacemaker: buildPacemaker([], { reboot: parseRebootSimulation(HARMLESS) }),
    peerReports: { 1: { quorate: true } },
  });
  expect(judgeSimulation(state, 'node1')).toMatchObject({
    code: 'PacemakerSimulationRunning',
    permanent: false,
  });
  expect(judgeSimulation(state, 'node2')?.kind).toBe('safe');
});

test.each([
  ['<fences other="remote1"/>', 'harmful', 'PacemakerRebootUnsafe'],
  [
    '<twice resource="vip" other="node2"/>',
    'harmful',
    'PacemakerRebootWouldDuplicateResource',
  ],
  ['<stops resource="vip:1"/>', 'harmful', 'PacemakerRebootWouldStopResource'],
  [
    '<uncertain resource="vip" attribute="db-status"/>',
    'unknown',
    'PacemakerRebootUnsafe',
  ],
  [
    '<uncertain resource="vip"/><remainsDown resource="vip"/>',
    'harmful',
    'PacemakerRebootUnsafe',
  ],
])('after %s, the reboot is %s', (findings, verdict, code) => {
  expect(decide(renderProof(findings))).toMatchObject({ yes: false, verdict, code });
});

test('a fence device without a host list refuses until it gets one, and hides no harm', () => {
  const resources = [
    buildResource('fence', ['node2'], {
      agent: 'stonith:fence_xvm',
      targets: 'unknown',
    }),
    buildResource('vip', ['node1']),
  ];
  expect(decide(HARMLESS, { resources })).toMatchObject({
    verdict: 'unknown',
    permanent: true,
    nextStep: expect.stringContaining('fence needs a pcmk_host_list'),
  });
  const stops = renderProof('<stops resource="vip"/>');
  expect(decide(stops, { resources }).verdict).toBe('harmful');
});
