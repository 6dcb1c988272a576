import { readdirSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { formatRebootAnswer } from '../../exporter/cli/may-reboot/command.ts';
import { collectors } from '../../exporter/collectors/index.ts';
import { parseDatabases } from '../../exporter/collectors/pacemaker/parse/simulation.ts';
import { exporterChecks } from '../../exporter/health/checks.ts';
import type { ClusterState } from '../../exporter/health/state.ts';
import { UNKNOWN_COMPONENT } from '../../exporter/model/component.ts';
import { createProblem } from '../../exporter/model/problem.ts';
import type { RebootRefusal } from '../../exporter/model/reboot.ts';
import { buildRebootAnswer } from '../../exporter/reboot/answer.ts';
import { judgeReboot, rebootBlockers } from '../../exporter/reboot/blockers.ts';
import { failingChecksBlocker } from '../../exporter/reboot/failing-checks.ts';
import type { RebootCircumstances } from '../../exporter/reboot/question.ts';
import { findRefusal } from '../../exporter/reboot/verdicts.ts';
import { buildRebootQuestion, decideReboot } from '../support/reboot.ts';
import {
  buildCluster,
  buildPacemaker,
  buildPacemakerNode,
  buildResource,
} from '../support/states.ts';

/** How a situation differs from a healthy cluster in which node1 asks about itself. */
interface Situation extends Partial<RebootCircumstances> {
  readonly cluster?: Parameters<typeof buildCluster>[0];
  readonly node?: string;
}

const listCephDaemons = () => [{ type: 'osd', id: '0' }] as const;
const ceph = { daemons: ['osd.0'] };
const withPeerReport = (report?: { quorate: true }) => ({
  peerReports: report ? { 2: report } : {},
});
const remoteNode = buildPacemakerNode(4, { id: undefined, name: 'remote' });

/** For each code: its kind, whether waiting helps, and a situation that causes it. */
const cases: Readonly<
  Record<string, readonly [string, 'waits' | 'permanent', Situation]>
> = {
  HealthChecksFailed: [
    'unknown',
    'waits',
    { cluster: { collectorErrors: { health: 'bug' } } },
  ],
  CpgGroupsUnknown: ['unknown', 'waits', { cluster: { groups: undefined } }],
  UnknownNode: ['harmful', 'permanent', { node: 'node9' }],
  RemoteNode: [
    'harmful',
    'permanent',
    {
      node: 'remote',
      cluster: { pacemaker: buildPacemaker([], { nodes: [remoteNode] }) },
    },
  ],
  CollectorDisabled: [
    'unknown',
    'permanent',
    {
      cluster: {
        drbd: 'unwatched',
        settings: { overrides: [], disabledCollectors: ['drbd'] },
      },
    },
  ],
  CorosyncNodeMissing: ['harmful', 'waits', { cluster: { nodes: 5, absent: [3] } }],
  CorosyncOneVoteFromQuorumLoss: ['harmful', 'permanent', { cluster: { nodes: 2 } }],
  CorosyncWouldNotStart: [
    'harmful',
    'permanent',
    { corosyncTest: { outcome: 'rejected', message: 'parse error' } },
  ],
  CorosyncTestTimeout: ['unknown', 'waits', { corosyncTest: { outcome: 'timeout' } }],
  CorosyncFileUntrusted: [
    'unknown',
    'permanent',
    { corosyncTest: { outcome: 'untrusted', message: '/srv does not belong to root' } },
  ],
  KeyFileChanged: [
    'unknown',
    'permanent',
    { cluster: { keyFile: { path: '/key', hasChanged: true } } },
  ],
  LinksNotYetMeasured: [
    'unknown',
    'waits',
    {
      cluster: {
        beforeRestart: {
          checkIds: new Set(['CorosyncNetworkTrouble']),
          secondsAgo: 590,
        },
      },
    },
  ],
  LockUnavailable: ['harmful', 'permanent', { joinsGroups: false }],
  RefreshFailed: ['unknown', 'waits', { refreshFailures: ['No reply.'] }],
  CephDaemonsUnknown: [
    'unknown',
    'waits',
    { listCephDaemons: () => expect.fail('EIO') },
  ],
  CephNotAsked: ['unknown', 'permanent', { listCephDaemons }],
  CephRefused: [
    'harmful',
    'waits',
    { listCephDaemons, ceph: { ...ceph, refusal: 'Busy.' } },
  ],
  CephNoAnswer: [
    'unknown',
    'permanent',
    {
      listCephDaemons,
      ceph: { ...ceph, refusal: 'No key.', isUnknown: true, isPermanent: true },
    },
  ],
  CephDaemonStarted: ['unknown', 'waits', { listCephDaemons, ceph: { daemons: [] } }],
  CephNodeOffline: [
    'unknown',
    'waits',
    { listCephDaemons, node: 'node2', cluster: { absent: [2] } },
  ],
  CephExporterSilent: [
    'unknown',
    'waits',
    { listCephDaemons, node: 'node2', cluster: withPeerReport() },
  ],
  ChecksUnknown: ['unknown', 'waits', { cluster: { links: undefined } }],
};

/** The situations for the blockers of the collectors, whose own tests cover their codes. */
const componentSituations: readonly Situation[] = [
  { cluster: { pacemaker: buildPacemaker([], { isSimulationPending: true }) } },
  {
    cluster: {
      pacemaker: buildPacemaker([]),
      sbdTimeouts: undefined,
      isSbdConfigUnreadable: true,
    },
  },
  {
    cluster: {
      pacemaker: buildPacemaker(
        [buildResource('db', ['node1*', 'node2'], { promotable: true })],
        {
          databases: parseDatabases('<database resource="db" scale-out="true"/>'),
        },
      ),
    },
  },
  {
    cluster: {
      nodes: 2,
      pacemaker: buildPacemaker(
        [buildResource('web', ['node1'])],
        { events: [{ kind: 'fencingFailed', node: 'node1', by: 'node2', time: 1 }] },
        2,
      ),
    },
  },
];
/** The subjects of the blockers that only announce. */
const NEVER_REFUSING = [
  'the guests of Proxmox VE',
  'the pinned services',
  'the DRBD module',
];

const buildState = ({ cluster }: Situation): ClusterState =>
  buildCluster({ groups: [], ...cluster });

function listRefusals(
  situation: Situation,
  blockers = rebootBlockers,
): RebootRefusal[] {
  const { cluster, node, ...circumstances } = situation;
  const state = buildState(situation);
  const question = buildRebootQuestion(state, node, circumstances);
  return blockers
    .map((blocker) => blocker.judge(state, question))
    .filter((verdict) => verdict.kind !== 'safe');
}

function expectGuidance(refusal: RebootRefusal): void {
  const lines = formatRebootAnswer(buildRebootAnswer('node1', refusal)).split('\n');
  expect(lines[1], refusal.code).toBe(
    refusal.permanent ? 'Waiting will not help.' : 'Waiting may help.',
  );
  expect(lines[2], refusal.code).toMatch(/^Next step: \S/);
  expect(lines.join(), refusal.code).not.toMatch(/undefined|\{\w+\}/);
  if (refusal.kind === 'unknown')
    expect(refusal.unproven, refusal.code).not.toEqual([]);
}

test.each(rebootBlockers)(
  'the blocker for $subject says whether waiting helps, and gives a way out',
  (blocker) => {
    const refusals = [
      ...Object.values(cases).map(([, , each]) => each),
      ...componentSituations,
    ].flatMap((situation) => listRefusals(situation, [blocker]));
    expect(refusals.length === 0).toBe(NEVER_REFUSING.includes(blocker.subject));
    for (const refusal of refusals) expectGuidance(refusal);
  },
);

test.each(Object.entries(cases))(
  '%s has the expected kind, and only unknown can be accepted',
  (code, [kind, waiting, situation]) => {
    expect(listRefusals(situation)).toContainEqual(
      expect.objectContaining({ code, kind, permanent: waiting === 'permanent' }),
    );
    const refusal = listRefusals(situation).find(
      (each) => each.code === code,
    ) as RebootRefusal;
    expect(buildRebootAnswer('node1', refusal).yes).toBe(false);
    expect(buildRebootAnswer('node1', refusal, true).yes).toBe(kind === 'unknown');
  },
);

/** The same situation in a cluster of two nodes that need each other's vote. */
const withTwoNodes = (situation: Situation): Situation => ({
  ...situation,
  cluster: { ...situation.cluster, nodes: 2 },
});

test.each(rebootBlockers.filter(({ subject }) => !NEVER_REFUSING.includes(subject)))(
  'the steps for a reboot by hand do not hide a refusal about $subject',
  (blocker) => {
    const situations = [
      ...Object.values(cases).map(([, , each]) => each),
      ...componentSituations,
      { cluster: { broken: [[1, 2]] }, node: 'node1' } as const,
      { cluster: { pacemaker: 'silent' } } as const,
    ].map(withTwoNodes);
    const isOtherFault = (refusal: RebootRefusal) =>
      findRefusal(refusal)?.procedure === undefined;
    const refused = situations.filter((each) =>
      listRefusals(each, [blocker]).some(isOtherFault),
    );
    expect(refused).not.toEqual([]);
    for (const situation of refused) {
      const { cluster, node, ...circumstances } = situation;
      const state = buildState(situation);
      const decide = (acceptsUnknown: boolean) =>
        buildRebootAnswer(
          'node1',
          judgeReboot(state, buildRebootQuestion(state, node, circumstances)),
          acceptsUnknown,
        );
      const { yes, procedure, code, nextStep } = decide(false);
      expect({ yes, procedure }, code).toEqual({ yes: false, procedure: undefined });
      expect(
        listRefusals(situation)
          .filter(isOtherFault)
          .map((each) => findRefusal(each)),
      ).toContainEqual(expect.objectContaining({ code, nextStep }));
      if (!cluster?.absent) expect(decide(true).yes, code).toBe(false);
    }
  },
);

test('with --accept-unknown, missing evidence no longer withholds the steps', () => {
  const keyFile = { path: '/key', hasChanged: true };
  const state = buildState({ cluster: { nodes: 2, keyFile } });
  const refused = decideReboot(state);
  expect(refused).toMatchObject({ verdict: 'harmful', code: 'KeyFileChanged' });
  expect(formatRebootAnswer(refused)).toContain('add --accept-unknown');
  const accepted = decideReboot(state, undefined, { acceptsUnknown: true });
  expect(accepted).toMatchObject({
    yes: false,
    procedure: expect.any(Array),
    unproven: [expect.stringContaining('key')],
  });
  expect(formatRebootAnswer(accepted)).not.toContain('add --accept-unknown');
});

test.each([
  ['CorosyncNetworkTrouble', 600],
  ['CorosyncLinkSlow', 0],
])('a saved %s refuses no reboot %i s after the restart', (id, secondsAgo) => {
  const beforeRestart = { checkIds: new Set([id]), secondsAgo };
  expect(decideReboot(buildState({ cluster: { beforeRestart } })).yes).toBe(true);
});

test('every code of a blocker has a case', () => {
  const codes = readdirSync('exporter/reboot', { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.ts') && !name.startsWith('lock/'))
    .flatMap((name) => [
      ...readFileSync(`exporter/reboot/${name}`, 'utf8').matchAll(/code: '(\w+)'/g),
    ])
    .map(([, code]) => String(code));
  expect(codes.filter((code) => !(code in cases))).toEqual(['BlockerFailed']);
});

test('a blocker that throws leaves the reboot unknown', () => {
  const state = { ...buildState({}), settings: undefined as never };
  expect(decideReboot(state)).toMatchObject({
    yes: false,
    verdict: 'unknown',
    code: 'BlockerFailed',
  });
});

test('every health check that can block a reboot says whether waiting helps, and gives a way out, also beside a missing vote', () => {
  const blocking = [...collectors.flatMap(({ checks }) => checks), ...exporterChecks]
    .flatMap(({ variants }) => variants)
    .filter(({ rebootRefusal }) => rebootRefusal.kind !== 'none');
  expect(blocking.length).toBeGreaterThan(50);
  const healthy = buildState({});
  const pair = buildState({ cluster: { nodes: 2 } });
  for (const check of blocking) {
    const labels = Object.fromEntries(check.labels.map((name) => [name, 'x']));
    const problem = createProblem(check, labels, {
      command: 'true',
      blocksRebootOf: 'all',
    });
    const state = { ...healthy, problems: [problem] };
    const verdict = failingChecksBlocker.judge(state, buildRebootQuestion(state));
    expect(verdict.kind, check.id).toBe(check.rebootRefusal?.kind);
    expectGuidance(verdict as RebootRefusal);
    if (check.id === 'CorosyncOneVoteFromQuorumLoss') continue;
    expect(
      decideReboot({ ...pair, problems: [...pair.problems, problem] }),
    ).toMatchObject({ code: check.id, procedure: undefined });
  }
});

test.each([
  ['a node is offline', { absent: [3] }],
  ['the quorum device does not vote', { nodes: 2, device: 1 }],
])('lowering the votes is no way out while %s', (_, cluster) => {
  expect(decideReboot(buildCluster(cluster))).toMatchObject({
    yes: false,
    permanent: false,
    procedure: undefined,
  });
});

test.each<[Situation, string]>([
  [{ corosyncTest: { outcome: 'accepted' } }, ''],
  [{}, 'accepts its files on node1'],
  [
    { node: 'node2', cluster: { absent: [2] }, corosyncTest: { outcome: 'accepted' } },
    'accepts its files on node2',
  ],
  [{ node: 'node2', cluster: { keyFile: { path: '/key', hasChanged: true } } }, ''],
  [
    {
      corosyncTest: { outcome: 'accepted' },
      cluster: { keyFile: { path: '/key', hasChanged: undefined } },
    },
    'key file',
  ],
  [
    {
      corosyncTest: { outcome: 'accepted' },
      cluster: {
        keyFile: { path: '/key', hasChanged: false },
        areQdeviceSettingsUnknown: true,
      },
    },
    'corosync-qdevice',
  ],
  [
    {
      corosyncTest: { outcome: 'accepted' },
      cluster: { areQdeviceCertificatesUnknown: true },
    },
    'certificates',
  ],
])('the approval for %j lists "%s" as not checked', (situation, topic) => {
  const { cluster, node, ...circumstances } = situation;
  const { yes, notChecked = [] } = decideReboot(
    buildState({ cluster: { ...cluster, ...withPeerReport() } }),
    node,
    circumstances,
  );
  const general = buildRebootAnswer('node1', { kind: 'safe' }).notChecked;
  expect([yes, ...notChecked.filter((each) => !general?.includes(each))]).toEqual(
    topic ? [true, expect.stringContaining(topic)] : [true],
  );
});

test('the only node with votes is not advised to lower the expected votes', () => {
  const { permanent, procedure } = decideReboot(buildCluster({ nodes: 1 }));
  expect(permanent).toBe(true);
  expect(procedure?.join()).toMatch(/has all votes/);
  expect(procedure?.join()).not.toMatch(/(expected|-e) 0/);
});

test.each<[string, Situation['cluster']]>([
  ['the links', { links: undefined }],
  ['the votes', { votes: undefined, quorum: undefined }],
  ['the files', { pendingChanges: undefined }],
  [
    'the data of a disabled collector',
    {
      drbd: UNKNOWN_COMPONENT,
      settings: { overrides: [], disabledCollectors: ['drbd'] },
    },
  ],
])('a reboot is unknown while %s are missing', (_, cluster) => {
  expect(decideReboot(buildState({ cluster }))).toMatchObject({
    yes: false,
    verdict: 'unknown',
  });
});

test('data that a healthy cluster never has does not block a reboot', () => {
  const configuration = buildState({}).configuration;
  for (const cluster of [
    // Corosync 2 has no knet.
    {
      links: undefined,
      configuration: configuration && { ...configuration, transport: 'udp' },
    },
    { votes: undefined, quorum: undefined, quorumTransitions: undefined },
    { isConfigFileUnknown: true },
    withPeerReport(),
  ])
    expect(decideReboot(buildState({ cluster })).reason).toBe('node1 may reboot.');
});

test('an exporter with metrics-only refuses, whatever cpg.join says', () => {
  const settings = { overrides: [], isMetricsOnly: true };
  expect(decideReboot(buildCluster({ settings })).code).toBe('LockUnavailable');
});

test('a service that needs each of two nodes is announced as down for both', () => {
  const state = buildState({});
  const service = {
    names: ['db'],
    parts: [],
    nodes: [],
    pinnedNodes: ['node1', 'node2'],
    status: { level: 'off', text: '' },
  } as const;
  const manager = { ...state.manager, services: [service] };
  expect(
    ['node1', 'node2', 'node3'].map(
      (node) => decideReboot({ ...state, manager }, node).services?.length,
    ),
  ).toEqual([1, 1, 0]);
});
