import { afterEach, describe, expect, test, vi } from 'vitest';
import {
  findRepeatedFailures,
  PacemakerResourceFailing,
} from '../../../exporter/collectors/pacemaker/checks/resources.ts';
import { pacemakerCollector } from '../../../exporter/collectors/pacemaker/collector.ts';
import { parsePacemakerStatus } from '../../../exporter/collectors/pacemaker/parse/crm-mon.ts';
import {
  parseRebootSimulation,
  parseSimulatedResourceRisks,
} from '../../../exporter/collectors/pacemaker/parse/simulation.ts';
import { findFailoverBlockers } from '../../../exporter/collectors/pacemaker/services/failover.ts';
import type {
  PacemakerResource,
  PacemakerState,
} from '../../../exporter/collectors/pacemaker/state.ts';
import { AlertTracker } from '../../../exporter/health/alert-tracker.ts';
import { evaluateChecks } from '../../../exporter/health/evaluate.ts';
import { selectProblemsReportedByThisNode } from '../../../exporter/health/ownership.ts';
import type { ClusterState } from '../../../exporter/health/state.ts';
import type { NoStatusReason } from '../../../exporter/model/component.ts';
import { formatProblemSummary, type Problem } from '../../../exporter/model/problem.ts';
import { HOUR_SECONDS } from '../../../exporter/util/time.ts';
import { VotequorumFlag } from '../../../src/index.ts';
import { listProblems } from '../../support/evaluate.ts';
import {
  buildCluster,
  buildPacemaker,
  buildPacemakerNode,
  buildResource,
} from '../../support/states.ts';
import { runCollectorChecks } from '../run-collector-checks.ts';
import { assess, formatIdentity } from './assess.ts';
import { getResource, readRecordedXml } from './situation.ts';

const listPacemakerProblems = (cluster: ClusterState): Problem[] =>
  listProblems(cluster).filter(({ check }) => check.id.startsWith('Pacemaker'));
const findProblems = (pacemaker: PacemakerState): Problem[] =>
  listPacemakerProblems(buildCluster({ pacemaker }));
const listIdentities = (pacemaker: PacemakerState): string[] =>
  findProblems(pacemaker).map(formatIdentity);

const healthyXml = readRecordedXml('healthy-status').replace(
  'stonith-enabled="false"',
  'stonith-enabled="true"',
);
const addHistory = (xml: string, history: string): string =>
  xml.replace('</resources>', `$&<node_history>${history}</node_history>`);
const assessXml = (xml: string, configuration = ''): readonly Problem[] =>
  assess(parsePacemakerStatus(xml, configuration) as PacemakerState).problems;
const failure = (id: string, node: string, reason: string, time = 1) =>
  ({ kind: 'failed', resource: id, node, time, reason }) as const;

describe('PacemakerResourceDuplicate', () => {
  const activeTwice = addHistory(
    healthyXml.replace(
      /<node name="node1" id="1" cached="true".>/,
      '<node name="node1" cached="true"/><node name="node3" cached="true"/>',
    ),
    `<node name="node1"><resource_history id="vip">
      <operation_history task="start" rc="0" last-rc-change="2026-12-21 18:35:39Z"/>
      <operation_history task="monitor" interval="10000ms"/></resource_history></node>`,
  );
  const promotedTwice = healthyXml.replace('"Unpromoted"', '"Promoted"');

  test('names the nodes of a resource, and stops it on none', () => {
    const problems = assessXml(activeTwice);
    expect(problems.map(formatIdentity)).toEqual([
      'PacemakerResourceDuplicate/active web',
    ]);
    expect(problems[0]).toMatchObject({
      cause: expect.stringContaining('node1 and node3'),
      command: expect.stringMatching(/^crm_mon .*# .*PacemakerResourceDuplicate/),
    });
  });

  test('fails for two primaries', () => {
    expect(assessXml(promotedTwice).map(formatIdentity)).toEqual([
      'PacemakerResourceDuplicate/promoted db',
    ]);
    expect(assessXml(promotedTwice)[0]?.cause).toMatch(/promoted on node\d and node\d/);
  });

  describe('after a takeover by hand, which crm_mon shows as two failed primaries,', () => {
    const takeover = readRecordedXml('takeover-unmanaged-status');
    const list = (xml: string): string[] => assessXml(xml).map(formatIdentity);

    test('an unmanaged database has one primary and no fault', () => {
      const state = parsePacemakerStatus(takeover) as PacemakerState;
      expect(getResource(state, 'db').active).toEqual([
        { node: 'node1', promoted: false, failed: false },
        { node: 'node2', promoted: true, failed: false },
      ]);
      const time = Date.UTC(2026, 11, 30, 6, 21);
      expect([...findRepeatedFailures(state, time, PacemakerResourceFailing)]).toEqual(
        [],
      );
      expect(list(takeover)).toEqual(['PacemakerUnattended/unmanaged db']);
    });

    test('an unmanaged database cannot fail over, although the simulation finds a primary', () => {
      const parsed = parsePacemakerStatus(takeover) as PacemakerState;
      const simulation = { node: 'node2', causes: new Map(), quorate: true };
      expect(
        findFailoverBlockers({ ...parsed, fencingEnabled: false }, simulation),
      ).toMatchObject([{ resources: ['db'], cause: 'db is unmanaged' }]);
    });

    test('a managed database has failed, but is no duplicate', () => {
      expect(list(takeover.replaceAll('managed="false"', 'managed="true"'))).toEqual([
        'PacemakerResourceDown/failed db',
      ]);
    });

    test('an instance whose newest monitor has failed is still a fault', () => {
      const xml = takeover.replace(
        /(call="19" task="monitor") rc="0"(.*):20:34/,
        '$1 rc="1"$2:20:36',
      );
      expect(
        getResource(parsePacemakerStatus(xml) as PacemakerState, 'db').failed,
      ).toBe(true);
    });

    test('the old primary is a duplicate if its newest result says so', () => {
      const xml = takeover.replace(
        /(call="19" task="monitor") rc="0"(.*):20:34/,
        '$1 rc="8"$2:20:36',
      );
      expect(list(xml)).toContain('PacemakerResourceDuplicate/promoted db');
    });
  });

  test('passes with promoted-max=2, and during a live migration', () => {
    const configuration = `<configuration><resources><clone id="db-clone"><meta_attributes>
      <nvpair name="promoted-max" value="2"/></meta_attributes><primitive id="db"/></clone></resources></configuration>`;
    expect(assessXml(promotedTwice, configuration)).toEqual([]);
    expect(assessXml(activeTwice.replace('"Started"', '"Migrating"'))).toEqual([]);
  });
});

test('a fence device whose failed start is being retried is unavailable', () => {
  const device = { agent: 'stonith:fence_ipmilan', starting: ['node2'] };
  const events = [failure('ipmi', 'node2', 'start: error')];
  const problems = findProblems(
    buildPacemaker([buildResource('ipmi', [], device)], { events }),
  );
  expect(problems.map(formatIdentity)).toEqual([
    'PacemakerFenceDeviceUnavailable ipmi',
  ]);
  expect(problems[0]?.cause).toContain('start: error');
});

describe('findings of the simulation', () => {
  const list = (finding: string, ...resources: PacemakerResource[]) =>
    listIdentities(
      buildPacemaker(resources, {
        findings: parseSimulatedResourceRisks(`<${finding}/>`),
      }),
    );

  test('a degraded clone is reported until the status shows that it has recovered', () => {
    const cloned = { clone: 'all' };
    const failed = 'failed resource="fs" node="node3"';
    const unfit = 'unfit resource="galera" node="node2"';
    expect(list(failed, buildResource('fs', ['node1', 'node2'], cloned))).toEqual([
      'PacemakerCloneDegraded/stopped fs node3',
    ]);
    expect(list(failed, buildResource('fs', ['node1', 'node3'], cloned))).toEqual([]);
    // The problem of the service itself has the same cause.
    expect(
      list(failed, buildResource('fs', ['node1'], { ...cloned, blocked: true })),
    ).toEqual(['PacemakerResourceDown/blocked fs']);
    expect(list(unfit, buildResource('galera', ['node1*', 'node2'], cloned))).toEqual([
      'PacemakerCloneDegraded/unpromoted galera node2',
    ]);
    expect(list(unfit, buildResource('galera', ['node1*', 'node2*'], cloned))).toEqual(
      [],
    );
  });

  test('a database that has lost its only replica is degraded, and cannot fail over', () => {
    const state = buildPacemaker([buildResource('db', ['node1*'], { clone: 'all' })], {
      findings: parseSimulatedResourceRisks('<failed resource="db" node="node2"/>'),
    });
    const { problems } = assess(state, () => ({ blockedResources: ['db'] }));
    expect(problems.map(formatIdentity).sort()).toEqual([
      'PacemakerCloneDegraded/stopped db node2',
      'PacemakerFailoverNotReady db node1',
    ]);
  });

  test('a resource that is not cloned is never a degraded clone', () => {
    const finding = 'failed resource="vip" node="node3"';
    expect(list(finding, buildResource('vip', ['node1']))).toEqual([]);
  });

  test.each([
    ['stops', 'PacemakerRebootWouldStopResource'],
    ['twin', 'PacemakerRebootWouldDuplicateResource'],
  ])('the finding %s blocks the reboot of its node', (kind, id) => {
    const findings = parseSimulatedResourceRisks(
      `<${kind} resource="reader" node="node1" other="node2"/>`,
    );
    expect(findProblems(buildPacemaker([], { findings }))).toMatchObject([
      { check: { id }, labels: { resource: 'reader' }, blocksRebootOf: ['node1'] },
    ]);
  });

  test.each(['stops', 'twin'])(
    'the risk %s of an earlier status is not reported',
    (kind) => {
      const risk = `resource="reader" node="node1" other="node2"`;
      const findings = parseSimulatedResourceRisks(`<${kind} ${risk}/>`);
      const reboot = parseRebootSimulation(
        `<proof node="node1" state="complete"><stops ${risk}/></proof>`,
      );
      expect(findProblems(buildPacemaker([], { findings, reboot }))).not.toEqual([]);
      expect(
        findProblems(
          buildPacemaker([], { findings, reboot, isSimulationPending: true }),
        ),
      ).toEqual([]);
    },
  );

  test('a finding from a newer helper is ignored', () => {
    expect(
      list('novel resource="vip" node="node1"', buildResource('vip', ['node1'])),
    ).toEqual([]);
  });
});

describe('PacemakerMonitorMissing', () => {
  const start = '<operation_history task="start" rc="0"/>';
  const monitor = '<operation_history task="monitor" interval="10000ms"/>';
  const history = (id: string, node: string, operations: string) =>
    `<node name="${node}"><resource_history id="${id}">${operations}</resource_history></node>`;

  test('fails for a started resource without a recurring monitor', () => {
    const list = (operations: string) =>
      assessXml(addHistory(healthyXml, history('vip', 'node1', operations))).map(
        formatIdentity,
      );
    expect(list(start)).toEqual(['PacemakerMonitorMissing vip']);
    expect(list(start + monitor)).toEqual([]);
    // Without an operation history, there is no evidence.
    expect(list('')).toEqual([]);
  });

  test('fails if only one role of a database has a monitor', () => {
    const histories =
      history('db', 'node1', start + monitor) + history('db', 'node2', start);
    expect(assessXml(addHistory(healthyXml, histories))).toMatchObject([
      { labels: { resource: 'db' }, command: expect.stringContaining('for each role') },
    ]);
  });
});

describe('repeated failures', () => {
  afterEach(() => vi.useRealTimers());

  const buildFailing = (count: number, time: number) =>
    buildPacemaker([buildResource('vip', ['node1'])], {
      failures: [{ resource: 'vip', node: 'node2', count, threshold: 1_000_000 }],
      events: [failure('vip', 'node2', 'start: error', time)],
    });

  test('two failures are reported, but a single failed start with the count INFINITY is not', () => {
    const { time } = buildCluster();
    expect(listIdentities(buildFailing(2, time))).toEqual([
      'PacemakerResourceFailing vip node2',
    ]);
    expect(listIdentities(buildFailing(1_000_000, time))).toEqual([]);
  });

  test('the problem ends an hour after the last failure, even if the status is unchanged', () => {
    const { time } = buildCluster();
    const pacemaker = buildFailing(2, time);
    const listAfter = (seconds: number) =>
      listPacemakerProblems(buildCluster({ pacemaker, time: time + 1000 * seconds }));
    expect(listAfter(HOUR_SECONDS - 1)).toHaveLength(1);
    expect(listAfter(HOUR_SECONDS + 1)).toEqual([]);
  });

  test('a crash loop fires PacemakerResourceDown, even if each failure expires at once', () => {
    const crashed = buildResource('vip', ['node1'], {
      failed: true,
      active: [{ node: 'node1', promoted: false, failed: true }],
    });
    const loop = [
      buildPacemaker([crashed], {
        isSimulationPending: true,
        events: [failure('vip', 'node1', 'monitor: not running')],
      }),
      buildPacemaker([buildResource('vip', [])], { isSimulationPending: true }),
      buildPacemaker([buildResource('vip', [], { starting: ['node1'] })], {
        isSimulationPending: true,
      }),
      buildPacemaker([buildResource('vip', ['node1'])]),
    ];
    vi.useFakeTimers({ toFake: ['performance'] });
    const tracker = new AlertTracker();
    const fired = new Set<string>();
    for (const pacemaker of [...loop, ...loop, ...loop]) {
      for (const { state, check } of tracker.update(
        evaluateChecks(buildCluster({ pacemaker })),
      ))
        if (state === 'firing') fired.add(check.id);
      vi.advanceTimersByTime(15_000);
    }
    expect([...fired]).toEqual(['PacemakerResourceDown']);
  });
});

describe('a group with an unmanaged member', () => {
  const member = (
    id: string,
    nodes: string[],
    options: Partial<PacemakerResource> = {},
  ) => buildResource(id, nodes, { group: 'web', ...options });
  const findDown = (...members: PacemakerResource[]) =>
    findProblems(buildPacemaker(members)).find(
      ({ check }) => check.id === 'PacemakerResourceDown',
    );
  const failed = {
    cause: { kind: 'failed', name: 'nginx', nodes: ['node1'] },
  } as const;

  test('alerts after the normal delay if a managed member has failed', () => {
    for (const nodes of [['node1'], []]) {
      expect(
        findDown(member('vip', nodes, { managed: false }), member('nginx', [], failed)),
      ).toMatchObject({
        forSeconds: 120,
        cause: expect.stringContaining('nginx'),
      });
    }
  });

  test('waits 4 hours if only the unmanaged member, and what depends on it, is stopped', () => {
    const cause = { kind: 'unmanaged', name: 'vip' } as const;
    const vip = member('vip', [], { managed: false, cause });
    expect(findDown(vip, member('nginx', [], { cause }))?.forSeconds).toBe(
      4 * HOUR_SECONDS,
    );
    expect(
      findDown(
        member('vip', ['node1']),
        member('nginx', [], { ...failed, managed: false }),
      )?.forSeconds,
    ).toBe(4 * HOUR_SECONDS);
  });

  test('is named when that member blocks a shutdown', () => {
    const nodes = [
      buildPacemakerNode(1, { shutdown: true }),
      buildPacemakerNode(2),
      buildPacemakerNode(3),
    ];
    const resources = [
      member('vip', ['node1']),
      member('fs', ['node1'], { dependencies: [{ resource: 'vip' }] }),
      member('nginx', ['node1'], {
        managed: false,
        dependencies: [{ resource: 'fs' }],
      }),
    ];
    const problem = findProblems(buildPacemaker(resources, { nodes })).find(
      ({ check }) => check.id === 'PacemakerNodeShuttingDown',
    );
    expect(problem?.cause).toBe('vip cannot stop before nginx, which is unmanaged');
    expect(problem?.command).toMatch(/--refresh --resource nginx .*End maintenance/);
  });
});

test('an unmanaged resource is reported, unless the cluster or its node is in maintenance', () => {
  const resources = [buildResource('vip', ['node1'], { managed: false })];
  const nodes = [
    buildPacemakerNode(1, { maintenance: true }),
    buildPacemakerNode(2),
    buildPacemakerNode(3),
  ];
  expect(listIdentities(buildPacemaker(resources))).toEqual([
    'PacemakerUnattended/unmanaged vip',
  ]);
  expect(listIdentities(buildPacemaker(resources, { maintenance: true }))).toEqual([
    'PacemakerUnattended/cluster',
  ]);
  expect(listIdentities(buildPacemaker(resources, { nodes }))).toEqual([
    'PacemakerUnattended/maintenance node1',
  ]);
});

describe('a node that was removed from corosync.conf', () => {
  test('is reported with a pointer to its reference entry', () => {
    const pacemaker = buildPacemaker([buildResource('vip', ['node1'])], {
      hasFencingDelay: true,
    });
    expect(listPacemakerProblems(buildCluster({ nodes: 2, pacemaker }))).toMatchObject([
      {
        check: { id: 'PacemakerStaleNode' },
        command: expect.stringMatching(/^crm_mon .*# .*PacemakerStaleNode/),
      },
    ]);
  });

  test('is listed before the resources that wait for its fencing, and is their cause', () => {
    const nodes = [1, 2, 3].map((id) => buildPacemakerNode(id));
    nodes.push(buildPacemakerNode(4, { online: false, unclean: true }));
    const problems = findProblems(
      buildPacemaker([buildResource('web', [], { cause: { kind: 'soon' } })], {
        nodes,
      }),
    );
    expect(problems.map(formatIdentity)).toEqual([
      'PacemakerNodeUnclean/unfenced node4',
      'PacemakerStaleNode node4',
      'PacemakerResourceStarting/starting web',
    ]);
    for (const { command } of problems)
      expect(command).toMatch(/^crm_mon .*# .*PacemakerStaleNode/);
  });
});

test('two nodes without a fencing delay are a fence race, unless auto_tie_breaker decides', () => {
  const list = (flags: number, options: Partial<PacemakerState> = {}) =>
    listPacemakerProblems(
      buildCluster({ nodes: 2, flags, pacemaker: buildPacemaker([], options, 2) }),
    ).map(formatIdentity);
  const tieBreaker = VotequorumFlag.VOTEQUORUM_INFO_AUTO_TIE_BREAKER;
  expect(list(0)).toEqual(['PacemakerFenceRace']);
  expect(list(0, { hasFencingDelay: true })).toEqual([]);
  expect(list(tieBreaker)).toEqual([]);
  expect(list(tieBreaker, { noQuorumPolicy: 'ignore' })).toEqual([
    'PacemakerFenceRace',
  ]);
});

test('uncertain failover on a remote node, or on a node without an exporter, is reported by the other nodes', () => {
  const nodes = [1, 2, 3].map((id) => buildPacemakerNode(id));
  nodes.push(buildPacemakerNode(4, { name: 'remote1', id: undefined }));
  const resources = [
    buildResource('app', ['remote1']),
    buildResource('db', ['node3']),
    buildResource('mail', ['node2']),
  ];
  const { peerReports, ...rest } = buildCluster({
    pacemaker: buildPacemaker(resources, { nodes }),
  });
  const { 3: _withoutExporter, 2: peer, ...local } = peerReports;
  const { blockedResources: _pending, ...pendingPeer } = peer as NonNullable<
    typeof peer
  >;
  const cluster = { ...rest, peerReports: { ...local, 2: pendingPeer } };
  const problems = listPacemakerProblems(cluster);
  expect(problems).toHaveLength(3);
  // The exporter on node2 reports mail itself.
  expect(
    selectProblemsReportedByThisNode(cluster, problems).map(formatIdentity),
  ).toEqual(['PacemakerFailoverUnknown app', 'PacemakerFailoverUnknown db']);
  // node3 may run with metrics-only, so its missing report only blocks its reboot.
  const findProblem = (resource: string) =>
    problems.find(({ labels }) => labels.resource === resource);
  expect(findProblem('db')).toMatchObject({
    forSeconds: Infinity,
    blocksRebootOf: ['node3'],
  });
  expect(findProblem('mail')).toMatchObject({ forSeconds: 3600 });
});

describe('SBD', () => {
  test('a node on which sbd has stopped is critical, and one that never ran it is a warning', () => {
    const groups = [
      { name: 'crmd', members: { 1: 1, 2: 1, 3: 1 } },
      { name: 'sbd:cluster', members: { 1: 1, 2: 0 } },
    ];
    const cluster = buildCluster({ groups, pacemaker: buildPacemaker([]) });
    expect(listPacemakerProblems(cluster).map(formatIdentity)).toEqual([
      'PacemakerSbdDown node2 2 sbd:cluster',
      'PacemakerSbdMissing node3 3 sbd:cluster',
    ]);
  });

  test('a node cannot fence once half of its devices are lost', () => {
    const list = (...states: boolean[]) => {
      const sbd = states.map((up, index) => ({ device: `/dev/disk${index}`, up }));
      return listPacemakerProblems(
        buildCluster({ sbd, pacemaker: buildPacemaker([]) }),
      ).map(formatIdentity);
    };
    expect(list(false, true, true)).toEqual([
      'PacemakerSbdDeviceDown /dev/disk0 node1',
    ]);
    expect(list(false, true)).toEqual(['PacemakerSbdCannotFence /dev/disk0 node1']);
  });
});

describe('unknown checks', () => {
  const listUnknown = (pacemaker: PacemakerState | NoStatusReason | 'absent') =>
    runCollectorChecks(
      pacemakerCollector,
      buildCluster({
        pacemaker,
        groups: [],
        sbd: [],
        sbdTimeouts: { isDiskless: false },
        crmVerifyErrors: [],
      }),
    ).unknownIds;

  test('no check is unknown with a current status, or without Pacemaker', () => {
    expect(listUnknown(buildPacemaker([]))).toEqual([]);
    expect(listUnknown('absent')).toEqual([]);
  });

  test.each(['outdated', 'silent', 'unwatched'] as const)(
    'the resource checks are unknown while the status is %s',
    (reading) => {
      expect(listUnknown(reading)).toEqual(
        expect.arrayContaining([
          'PacemakerResourceDown',
          'PacemakerNodeUnclean',
          'PacemakerUnattended',
        ]),
      );
      expect(listUnknown(reading)?.includes('PacemakerDown')).toBe(
        reading !== 'silent',
      );
    },
  );

  test('only the checks that need the simulation are unknown until it catches up', () => {
    const unknown = listUnknown(buildPacemaker([], { isSimulationPending: true }));
    expect(unknown).toEqual(
      expect.arrayContaining(['PacemakerFailoverNotReady', 'PacemakerCloneDegraded']),
    );
    expect(unknown).not.toContain('PacemakerNodeUnclean');
  });

  test('a resource that was down is unknown while it is stopped and the simulation is behind', () => {
    const [down] = findProblems(buildPacemaker([buildResource('vip', [])]));
    const isUnknownOn = (nodes: string[]) => {
      const pacemaker = buildPacemaker([buildResource('vip', nodes)], {
        isSimulationPending: true,
      });
      return evaluateChecks(buildCluster({ pacemaker })).isUnknown(down as Problem);
    };
    expect(down?.check.id).toBe('PacemakerResourceDown');
    expect([isUnknownOn([]), isUnknownOn(['node1'])]).toEqual([true, false]);
  });
});

test('a node on which Pacemaker is stopped is not said to be in standby', () => {
  const stopped = buildPacemakerNode(3, { standby: true, pending: true });
  const nodes = [buildPacemakerNode(1), buildPacemakerNode(2), stopped];
  const problems = findProblems(buildPacemaker([], { nodes }));
  expect(problems.map(formatProblemSummary)).toEqual([
    'node3 has not joined Pacemaker',
  ]);
  expect(problems).toMatchObject([{ forSeconds: Infinity, blocksRebootOf: 'others' }]);
});
