import { describe, expect, onTestFinished, test, vi } from 'vitest';
import {
  PacemakerResourceDown,
  PacemakerResourceStarting,
} from '../../exporter/collectors/pacemaker/checks/services.ts';
import { pacemakerCollector } from '../../exporter/collectors/pacemaker/collector.ts';
import { AlertTracker } from '../../exporter/health/alert-tracker.ts';
import { allChecks } from '../../exporter/health/catalog.ts';
import { exporterCheckInputs } from '../../exporter/health/check-inputs.ts';
import { evaluateChecks } from '../../exporter/health/evaluate.ts';
import { createIsInhibitedPredicate } from '../../exporter/health/inhibition.ts';
import { groupProblemsIntoMessages } from '../../exporter/health/messages.ts';
import type { AlertDelayOverride } from '../../exporter/health/overrides.ts';
import {
  selectProblemsAlertedByThisNode,
  selectProblemsReportedByThisNode,
} from '../../exporter/health/ownership.ts';
import { listAllNamesOfNode } from '../../exporter/health/resource-managers.ts';
import type { ClusterState } from '../../exporter/health/state.ts';
import { createProblem, type Problem } from '../../exporter/model/problem.ts';
import { readState, status } from '../collectors/proxmox/pve.ts';
import { decideReboot } from '../support/reboot.ts';
import {
  buildCluster,
  buildPacemaker,
  buildPacemakerNode,
  buildResource,
} from '../support/states.ts';

const listIds = (state: ClusterState) =>
  evaluateChecks(state).problems.map(({ check }) => check.id);
const findProblem = (state: ClusterState, id: string) =>
  evaluateChecks(state).problems.find(({ check }) => check.id === id) as Problem;

const byId = (
  checkId: string,
  forSeconds: number,
  subject?: string,
): AlertDelayOverride => ({
  key: `${checkId} ${subject ?? ''}`.trim(),
  selector: { checkId, subject },
  forSeconds,
});

/** A cluster in which vip runs on node1 and cannot fail over. */
const buildBannedVip = (options = {}) =>
  buildCluster({
    pacemaker: buildPacemaker([buildResource('vip', ['node1'])]),
    notReady: { 1: ['vip'] },
    ...options,
  });

describe('inhibition', () => {
  test('a lost quorum hides its consequences, whose alerts keep their state', () => {
    const missing = findProblem(buildCluster({ absent: [3] }), 'CorosyncNodeMissing');
    const state = buildBannedVip({ absent: [2, 3] });
    expect(listIds(state)).toEqual(['CorosyncNodeWithoutQuorum']);
    expect(evaluateChecks(state).isUnknown(missing)).toBe(true);
    expect(evaluateChecks(buildCluster()).isUnknown(missing)).toBe(false);
  });

  test('an inhibitor with a label hides only the problem of the same subject', () => {
    const details = { command: 'true' };
    const starting = createProblem(
      PacemakerResourceStarting.starting,
      { resource: 'web' },
      details,
    );
    const down = ['web', 'db'].map((name) =>
      createProblem(PacemakerResourceDown.stopped, { resource: name }, details),
    );
    expect(down.map(createIsInhibitedPredicate([starting]))).toEqual([true, false]);
  });

  test.each([
    ['CorosyncExporterHelperMissing', { pacemaker: 'outdated' }],
    ['CorosyncExporterHelperMissing', { proxmox: 'outdated' }],
    ['CorosyncConfigDiffers', { peerReports: { 1: { quorate: true } } }],
  ] as const)('%s is unknown, not passing, with %j', (id, fields) => {
    const problem = {
      check: allChecks.find((check) => check.id === id),
      labels: {},
    } as Problem;
    expect(evaluateChecks(buildCluster()).isUnknown(problem)).toBe(false);
    expect(evaluateChecks(buildCluster(fields)).isUnknown(problem)).toBe(true);
  });

  test('an offline node defers failover alerts, unless it is muted', () => {
    const getDelay = (...overrides: AlertDelayOverride[]) =>
      findProblem(
        buildBannedVip({ absent: [3], settings: { overrides } }),
        'PacemakerFailoverNotReady',
      ).forSeconds;
    expect(getDelay()).toBe(72 * 3600);
    expect(getDelay(byId('CorosyncNodeMissing', Infinity, 'node3'))).toBe(900);
    expect(getDelay(byId('PacemakerFailoverNotReady', 60))).toBe(60);
  });
});

describe('overrides', () => {
  const withOverrides = (...overrides: AlertDelayOverride[]) =>
    buildCluster({ absent: [3], settings: { overrides } });
  const getDelay = (...overrides: AlertDelayOverride[]) =>
    findProblem(withOverrides(...overrides), 'CorosyncNodeMissing').forSeconds;

  test('the most specific one wins, in any order', () => {
    const general = byId('CorosyncNodeMissing', 1);
    const specific = byId('CorosyncNodeMissing', 2, 'node3');
    for (const other of ['node2', '3'])
      expect(getDelay(byId('CorosyncNodeMissing', 2, other))).toBe(300);
    expect([getDelay(general, specific), getDelay(specific, general)]).toEqual([2, 2]);
  });

  test('a delay turns a note into a warning, once it has elapsed', () => {
    const settings = {
      overrides: [byId('CorosyncExporterUnusedOverride', 0)],
      usuallyOff: ['node9'],
    };
    const results = evaluateChecks(buildCluster({ settings }));
    expect(new AlertTracker().update(results)).toMatchObject([
      { state: 'firing', severity: 'warning' },
    ]);
  });

  test('a muted problem is informational, and still blocks reboots', () => {
    const state = buildCluster({
      nodes: 5,
      absent: [3],
      settings: { overrides: [byId('CorosyncNodeMissing', Infinity)] },
    });
    expect(findProblem(state, 'CorosyncNodeMissing')).toMatchObject({
      severity: 'info',
      cause: expect.stringContaining('muted in exporter.yml'),
    });
    expect(decideReboot(state, 'node2').yes).toBe(false);
  });

  const listUnused = (overrides: AlertDelayOverride[], options = {}) =>
    evaluateChecks(buildBannedVip({ settings: { overrides }, ...options }))
      .problems.filter(({ check }) => check.id === 'CorosyncExporterUnusedOverride')
      .map(({ labels }) => labels.setting);

  test('an existing name that the check cannot have is reported', () => {
    const pacemaker = buildPacemaker([
      buildResource('vip', ['node1'], { group: 'web' }),
    ]);
    const overrides = ['web', 'vip', 'node1'].map((name) =>
      byId('PacemakerResourceDown', 60, name),
    );
    expect(
      listUnused(
        [
          ...overrides,
          byId('PacemakerResourceFailing', 60, 'vip'),
          byId('PacemakerFailoverNotReady', 60, 'node2'),
          byId('CorosyncExporterCollectorFailed', 60, 'drbd'),
        ],
        {
          pacemaker,
        },
      ),
    ).toEqual(['PacemakerResourceDown vip', 'PacemakerResourceDown node1']);
  });

  test('a subject is verified only while all components can be read', () => {
    const overrides = ['vip', 'VIP'].map((name) =>
      byId('PacemakerResourceDown', 60, name),
    );
    expect(listUnused(overrides)).toEqual(['PacemakerResourceDown VIP']);
    expect(listUnused(overrides, { pacemaker: 'silent' })).toEqual([]);
    expect(listUnused(overrides, { collectorErrors: { drbd: 'a bug' } })).toEqual([]);
  });
});

test('a setting that selects nothing is reported', () => {
  const listSettings = (options: object) =>
    evaluateChecks(buildCluster(options)).problems.map(({ labels }) => labels.setting);
  const settings = { overrides: [], selectsAttributes: true };
  const pacemaker = buildPacemaker([]);
  const attributes = [{ node: 'node1', name: 'a', value: '1' }];
  expect(listSettings({ stats: {} })).toEqual(['collector.stats']);
  expect(listSettings({ stats: { 'stats.srp.mtt_rx_token': 1 }, settings })).toEqual(
    [],
  );
  expect(listSettings({ settings, pacemaker })).toEqual(['pacemaker.attributes']);
  expect(listSettings({ settings, pacemaker: { ...pacemaker, attributes } })).toEqual(
    [],
  );
  expect(listSettings({ pacemaker })).toEqual([]);
});

describe('an exception', () => {
  const throwBug = () => {
    throw new Error('a bug');
  };

  test.each([
    [
      'pacemaker',
      'PacemakerResourceDown',
      () => vi.spyOn(pacemakerCollector, 'describeServices'),
    ],
    [
      'health',
      'CorosyncExporterUnusedOverride',
      () => vi.spyOn(exporterCheckInputs, 'unusedOverrideKeys'),
    ],
  ])('in %s is reported, and makes %s unknown', (collector, id, spy) => {
    const state = buildCluster();
    const mock = spy().mockImplementation(throwBug);
    onTestFinished(() => mock.mockRestore());
    const { problems, unknownChecks } = evaluateChecks(state);
    expect(problems).toMatchObject([
      { check: { id: 'CorosyncExporterCollectorFailed' }, labels: { collector } },
    ]);
    expect([...unknownChecks.keys()]).toContain(id);
  });
});

test('an input that is too large is reported', () => {
  const exceededLimits = [{ input: 'DRBD status', cause: '', command: '' }];
  expect(listIds(buildCluster({ exceededLimits }))).toEqual([
    'CorosyncExporterLimitExceeded',
  ]);
});

test('Pacemaker can cause a split brain beside Proxmox VE, if it ignores quorum', () => {
  const pacemaker = buildPacemaker([], {
    noQuorumPolicy: 'ignore',
    fencingEnabled: false,
  });
  const proxmox = readState(status({}));
  expect(listIds(buildCluster({ absent: [3], pacemaker, proxmox }))).toContain(
    'CorosyncSplitBrainRisk',
  );
});

test('a node is known by its names in Corosync and Pacemaker', () => {
  const nodes = [1, 2, 3].map((id) => buildPacemakerNode(id, { name: `pcmk${id}` }));
  const state = buildCluster({ pacemaker: buildPacemaker([], { nodes }) });
  expect(
    [undefined, 'pcmk2', 'node9'].map((name) => listAllNamesOfNode(state, name)),
  ).toEqual([['node1', 'pcmk1'], ['node2', 'pcmk2'], []]);
});

describe('ownership', () => {
  /** Lists the nodes that report a problem, when only these run an exporter. */
  function listReporters(
    select: typeof selectProblemsReportedByThisNode,
    fields: object,
    exporters: number[],
    informed: number[] = [],
  ) {
    const general = {
      ...findProblem(buildBannedVip(), 'PacemakerFailoverNotReady'),
      owners: undefined,
      isHeld: false,
    };
    const problem = { ...general, ...fields };
    const views = Object.fromEntries(
      exporters.map((id) => [
        id,
        { quorate: true, blockedResources: informed.includes(id) ? [] : undefined },
      ]),
    );
    return exporters.filter((localId) => {
      const state = buildCluster({ localId, peerReports: views });
      const held = { ...general, isHeld: true };
      const selected = select(state, [general, held, problem]);
      expect(selected.slice(0, 2), 'problems without an owner').toEqual([
        general,
        held,
      ]);
      expect(select(state, [problem]), 'the problem alone').toEqual(selected.slice(2));
      return selected.includes(problem);
    });
  }

  test("a service's problem is reported by its node, or by all if that has no exporter", () => {
    expect(
      listReporters(selectProblemsReportedByThisNode, { owners: ['node3'] }, [1, 2, 3]),
    ).toEqual([3]);
    expect(
      listReporters(selectProblemsReportedByThisNode, { owners: ['node3'] }, [1, 2]),
    ).toEqual([1, 2]);
    expect(
      listReporters(selectProblemsReportedByThisNode, { owners: ['remote1'] }, [1, 2]),
    ).toEqual([1, 2]);
  });

  test.each([false, true])(
    'a problem with two owners is reported by both (held: %s)',
    (isHeld) => {
      const fields = { owners: ['node2', 'node3'], isHeld };
      expect(
        listReporters(selectProblemsReportedByThisNode, fields, [1, 2, 3]),
      ).toEqual([2, 3]);
    },
  );

  test('`check` leaves a critical problem to its owners if one of them can read Pacemaker', () => {
    const fields = { check: PacemakerResourceDown.stopped, owners: ['node2', 'node3'] };
    expect(
      listReporters(selectProblemsReportedByThisNode, fields, [1, 2, 3], [1, 3]),
    ).toEqual([2, 3]);
  });

  test.each([
    [
      'has no report of its own yet',
      { peerReports: { 2: { quorate: true } } },
      'node1',
    ],
    ['knows no node', { peerReports: {}, localId: undefined }, 'node2'],
  ])('an exporter that %s raises a per-instance alert', (_, options, alertingNode) => {
    const problem = {
      ...findProblem(buildBannedVip(), 'PacemakerFailoverNotReady'),
      alertingNode,
      owners: undefined,
    };
    expect(selectProblemsAlertedByThisNode(buildCluster(options), [problem])).toEqual([
      problem,
    ]);
  });

  test('a node that has lost its peers does not take over their held alerts', () => {
    for (const fields of [{ owners: ['node1'] }, { alertingNode: 'node1' }]) {
      const held = { ...fields, isHeld: true };
      expect(listReporters(selectProblemsReportedByThisNode, held, [3])).toEqual([]);
      expect(listReporters(selectProblemsReportedByThisNode, held, [1])).toEqual([1]);
    }
  });

  test.each([
    ['PacemakerResourceRanTwice', [1, 2, 3]],
    ['PacemakerResourceDown', [1, 2, 3]],
    ['ProxmoxStorageLost', [1, 2, 3]],
    ['PacemakerFailoverNotReady', [3]],
  ])('%s is exported by the nodes %j, and `check` reports it once', (id, exporters) => {
    const fields = {
      check: allChecks.find((each) => each.id === id),
      owners: ['node3'],
    };
    const all = [1, 2, 3];
    expect(listReporters(selectProblemsAlertedByThisNode, fields, all)).toEqual(
      exporters,
    );
    expect(listReporters(selectProblemsReportedByThisNode, fields, all)).toEqual([3]);
    expect(
      listReporters(selectProblemsAlertedByThisNode, { ...fields, isHeld: true }, all),
    ).toEqual([3]);
  });

  test.each([
    ['PacemakerResourceDown', [1, 2, 3], [1]],
    ['PacemakerResourceDown', [2, 3], [1, 2]],
    ['PacemakerResourceRanTwice', [2, 3], [1, 2]],
    ['PacemakerFailoverNotReady', [2, 3], [1]],
  ])(
    'if %s belongs to node1, and the nodes %j can read Pacemaker, `check` leaves it to %j',
    (id, informed, reporters) => {
      const fields = {
        check: allChecks.find((each) => each.id === id),
        owners: ['node1'],
      };
      expect(
        listReporters(selectProblemsReportedByThisNode, fields, [1, 2, 3], informed),
      ).toEqual(reporters);
    },
  );

  test('a per-instance alert is raised by exactly one exporter', () => {
    expect(
      listReporters(
        selectProblemsAlertedByThisNode,
        { alertingNode: 'node2' },
        [1, 2, 3],
      ),
    ).toEqual([2]);
    expect(
      listReporters(selectProblemsAlertedByThisNode, { alertingNode: 'node1' }, [2, 3]),
    ).toEqual([2]);
  });
});

test('problems with the same check and cause become one message', () => {
  const vip = findProblem(buildBannedVip(), 'PacemakerFailoverNotReady');
  const about = (name: string, cause: string) => ({
    ...vip,
    labels: { ...vip.labels, resource: name },
    cause,
  });
  const messages = groupProblemsIntoMessages([
    about('a', 'x'),
    about('b', 'y'),
    about('c', 'x'),
  ]);
  expect(messages.map(({ text }) => text)).toEqual([
    'a cannot fail over (also c): x.',
    'b cannot fail over: y.',
  ]);
});
