import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { formatStatusText } from '../../exporter/cli/status/text.ts';
import { ProxmoxHaDown } from '../../exporter/collectors/proxmox/checks/daemons.ts';
import type { OfflineNode } from '../../exporter/corosync/offline-node.ts';
import { AlertTracker } from '../../exporter/health/alert-tracker.ts';
import { attributeToAbsentNodes } from '../../exporter/health/consequences.ts';
import { evaluateChecks } from '../../exporter/health/evaluate.ts';
import type { ClusterState } from '../../exporter/health/state.ts';
import { acceptUsuallyOffNodes } from '../../exporter/health/usually-off.ts';
import { serializeStatusV1 } from '../../exporter/http/api/status-v1.ts';
import { renderPage } from '../../exporter/http/status-page/page.ts';
import {
  CLEAN_SHUTDOWN_MARKER,
  type ClusterEvent,
} from '../../exporter/model/event.ts';
import { createProblem, type Problem } from '../../exporter/model/problem.ts';
import { findBlockingProblems } from '../../exporter/reboot/failing-checks.ts';
import { VotequorumFlag } from '../../src/index.ts';
import { buildCluster, buildPacemaker, buildResource } from '../support/states.ts';

const START = Date.UTC(2026, 0, 1, 12);
const node3 = { id: 3, name: 'node3' };
const shutdown: ClusterEvent = {
  kind: 'membership',
  time: START,
  joined: [],
  left: [node3],
  ...CLEAN_SHUTDOWN_MARKER,
};
const failure: ClusterEvent = { kind: 'loss', time: START, node: node3, resources: [] };
const LOCK = { rebootLockHolder: node3, rebootLockExpiresAt: START + 600_000 };
const MISSING = 'CorosyncNodeMissing';
const VANISHED = 'CorosyncNodeVanished';
const ONE_VOTE = 'CorosyncOneVoteFromQuorumLoss';

let tracker: AlertTracker;
beforeEach(() => {
  vi.useFakeTimers({ toFake: ['performance', 'Date'], now: START });
  tracker = new AlertTracker();
});
afterEach(() => void vi.useRealTimers());

/** Evaluates a cluster once a minute, and returns its last state. */
function run(
  minutes: number,
  options: Parameters<typeof buildCluster>[0],
): ClusterState {
  const snapshot = buildCluster(options);
  for (let minute = 0; ; minute++) {
    const state = { ...snapshot, time: Date.now() };
    const results = evaluateChecks(state);
    const alerts = tracker.update(results);
    if (minute === minutes) return { ...state, problems: results.problems, alerts };
    vi.advanceTimersByTime(60_000);
  }
}

const listFiring = ({ alerts }: ClusterState): string[] =>
  [
    ...new Set(
      alerts.filter(({ state }) => state === 'firing').map(({ check }) => check.id),
    ),
  ].sort();

describe('a planned absence', () => {
  const rebooting = { absent: [3], events: [shutdown], ...LOCK };

  test('raises no alert until the reboot lock expires, and says when that is', () => {
    const state = run(9, rebooting);
    expect(listFiring(state)).toEqual([]);
    expect(serializeStatusV1(state).checks[0]).toMatchObject({
      id: MISSING,
      since: '2026-01-01T12:00:00.000Z',
      firesAt: '2026-01-01T12:10:00.000Z',
    });
    run(1, rebooting);
    expect(listFiring(run(0, { absent: [3], events: [shutdown] }))).toEqual([
      MISSING,
      ONE_VOTE,
    ]);
  });

  test('gives a consequence its whole delay if it outlasts an early end of the lock', () => {
    run(8, rebooting);
    expect(listFiring(run(4, { absent: [3], events: [shutdown] }))).not.toContain(
      ONE_VOTE,
    );
    expect(listFiring(run(1, { absent: [3], events: [shutdown] }))).toContain(ONE_VOTE);
  });

  test.each([
    ['is renewed', () => ({ ...LOCK, rebootLockExpiresAt: Date.now() + 600_000 })],
    [
      'is released at the last moment',
      () => (Date.now() < START + 540_000 ? LOCK : {}),
    ],
    ['is released and taken again', () => (Date.now() % 240_000 < 120_000 ? LOCK : {})],
  ])('ends ten minutes after the node has left, if the lock %s', (_, getLock) => {
    const runMinute = (): string[] => {
      const state = run(0, { absent: [3], events: [shutdown], ...getLock() });
      vi.advanceTimersByTime(60_000);
      return listFiring(state);
    };
    for (let minute = 0; minute < 10; minute++)
      expect(runMinute()).not.toContain(MISSING);
    expect(runMinute()).toContain(MISSING);
  });

  test('does not end an alert that is firing already', () => {
    run(5, { absent: [3], events: [shutdown] });
    expect(listFiring(run(1, rebooting))).toContain(MISSING);
  });

  test.each([
    ['a failure of the lock holder', { events: [failure] }, MISSING],
    ['a second offline node', { nodes: 5, absent: [3, 4] }, ONE_VOTE],
    ['a loss of quorum', { absent: [2, 3] }, 'CorosyncNodeWithoutQuorum'],
    [
      'a loss of a service',
      { pacemaker: buildPacemaker([buildResource('web', [])]) },
      'PacemakerResourceDown',
    ],
  ])('does not defer %s', (_, options, id) => {
    expect(listFiring(run(5, { ...rebooting, ...options }))).toContain(id);
  });

  test.each([
    ['a frozen Corosync', { outage: 'frozen' }],
    ['a Corosync that refuses the exporter', { outage: 'refused' }],
  ] as const)('does not defer %s', (_, options) => {
    const stopped = { up: false, localId: 3, events: [shutdown], ...LOCK };
    expect(listFiring(run(5, { ...stopped, ...options }))).toEqual(['CorosyncDown']);
  });

  test('defers the consequences only as long as each absence', () => {
    const later = { ...shutdown, left: [{ id: 2, name: 'node2' }] };
    const options = { nodes: 5, absent: [2, 3], events: [later, shutdown], ...LOCK };
    for (const id of [2, 3]) {
      const rebootLockHolder = { id, name: `node${id}` };
      const { problems } = run(0, { ...options, rebootLockHolder });
      expect(problems.find(({ check }) => check.id === ONE_VOTE)).toMatchObject({
        deferredUntil: START + 300_000,
      });
    }
  });

  test('is over when an approved reboot has lost its lock', () => {
    const approved = { ...shutdown, evidence: { approvedUntil: START + 60_000 } };
    const stopped = { up: false, localId: 3, events: [approved] };
    expect(listFiring(run(1, stopped))).toEqual(['CorosyncDown']);
  });

  test('defers what follows from it under the name that Pacemaker has for the node', () => {
    const state = buildCluster({ ...rebooting, time: START });
    const nodes = [1, 2, 3].map((id) => ({ id, name: `pcmk${id}` }));
    const [missing] = state.problems as [Problem];
    const check = { ...missing.check, id: 'Other', followsAbsenceOf: 'node' } as const;
    const problems = nodes.map(({ name }) => ({
      ...missing,
      check,
      labels: { node: name },
      deferredUntil: undefined,
    }));
    expect(
      attributeToAbsentNodes([missing, ...problems], state, {
        services: [],
        nodes,
      }).map(({ deferredUntil }) => deferredUntil !== undefined),
    ).toEqual([true, false, false, true]);
  });

  test("does not outlast the operator's own delay", () => {
    const overrides = [{ key: '', selector: { checkId: MISSING }, forSeconds: 60 }];
    expect(listFiring(run(1, { ...rebooting, settings: { overrides } }))).toEqual([
      MISSING,
    ]);
  });

  test('does not defer another component that is unresponsive', () => {
    const state = buildCluster({
      up: false,
      localId: 3,
      events: [shutdown],
      time: START,
    });
    const problem = createProblem(
      ProxmoxHaDown.unresponsive,
      { node: 'node3' },
      { command: '' },
    );
    expect(attributeToAbsentNodes([problem], state, state.manager)).toEqual([problem]);
  });

  test('is ended by starting Corosync', () => {
    const { problems } = run(0, { up: false, localId: 3, events: [shutdown] });
    expect(problems[0]?.command).toMatch(
      /^systemctl start corosync .*corosync-qdevice/,
    );
  });

  test('defers CorosyncDown for five minutes after a clean stop', () => {
    const stopped = { up: false, localId: 3, events: [shutdown] };
    expect(listFiring(run(4, stopped))).toEqual([]);
    expect(listFiring(run(1, stopped))).toEqual(['CorosyncDown']);
  });
});

describe('a node that stops cleanly again and again', () => {
  /** Lists what fires during each stop of node3. Both durations are in minutes. */
  function stopRepeatedly(
    count: number,
    away: number,
    back: number,
    approved: boolean,
  ) {
    let events: ClusterEvent[] = [];
    return Array.from({ length: count }, () => {
      const time = Date.now();
      const expiresAt = time + 600_000;
      const evidence = approved ? { approvedUntil: expiresAt } : {};
      const stop = { ...shutdown, time, evidence };
      const lock = approved ? { ...LOCK, rebootLockExpiresAt: expiresAt } : {};
      const options = { nodes: 5, absent: [3], events: [stop, ...events], ...lock };
      const firing = listFiring(run(away, options));
      const joined = [{ id: 3, name: 'node3' }];
      events = [
        { time: Date.now(), kind: 'membership', joined, left: [] },
        { ...stop, until: Date.now() },
        ...events,
      ];
      run(0, { nodes: 5, events });
      vi.advanceTimersByTime(60_000 * back);
      return firing;
    });
  }

  test.each([
    [4, 0.5, false],
    [4, 0.2, false],
    [1, 10, false],
    [9, 1, true],
  ])(
    'is reported from its fourth stop (away for %d min, back for %d min, approved: %s)',
    (away, back, approved) => {
      expect(stopRepeatedly(5, away, back, approved)).toEqual([
        [],
        [],
        [],
        [MISSING],
        [MISSING],
      ]);
    },
  );

  test('is planned work while at most three stops fall within an hour', () => {
    expect(stopRepeatedly(6, 4, 17, false).flat()).toEqual([]);
  });

  const stops = [0, 1, 2, 3].map((age) => ({
    ...shutdown,
    time: START - 120_000 * age,
    ...(age > 0 && { until: START - 120_000 * age + 60_000 }),
  }));

  test('raises no critical alert on the node itself', () => {
    expect(listFiring(run(4, { up: false, localId: 3, events: stops }))).toEqual([]);
  });

  test('is not confused with a reboot of each node in turn', () => {
    const events = stops.map((stop, i) => ({
      ...stop,
      left: [{ id: 3 + i, name: `node${3 + i}` }],
    }));
    expect(listFiring(run(4, { nodes: 6, absent: [3], events }))).toEqual([]);
  });
});

describe('a node that has booted without Corosync', () => {
  const booted = (evidence: Partial<OfflineNode>) => ({
    up: false,
    localId: undefined,
    configuration: undefined,
    offlineNode: { ...node3, hasRebooted: true, ...evidence },
  });
  const approved = { shutDownAt: START, approvedUntil: START + 600_000 };

  test.each([
    ['a plain reboot', 5, { shutDownAt: START }],
    ['an approved reboot', 10, approved],
    ['a crash under the lock', 1, { ...approved, shutDownAt: undefined }],
    ['a failed start under the lock', 1, { ...approved, ranUnobservedAt: START }],
    [
      'a reboot that a wrong clock has dated ahead',
      1,
      { shutDownAt: START + 3_600_000, approvedUntil: START + 4_200_000 },
    ],
    ['the loss of corosync.conf', 1, { ...approved, lacksConfigFile: true }],
  ])('after %s, raises CorosyncDown in minute %i', (_, minutes, evidence) => {
    expect(listFiring(run(minutes - 1, booted(evidence)))).toEqual([]);
    expect(listFiring(run(1, booted(evidence)))).toEqual(['CorosyncDown']);
  });

  test('has its name, and says how to start the cluster', () => {
    const { node, health, checks } = serializeStatusV1(
      run(0, { ...booted({}), events: [shutdown] }),
    );
    expect([node, health.summary]).toEqual([
      'node3',
      'Corosync on node3 is not responding',
    ]);
    expect(checks[0]?.cause).toMatch(/failed to start.*systemctl status corosync/);
    expect(checks[0]?.command).toMatch(/^systemctl start /);
  });
});

test.each([
  ['crashes', []],
  [
    'exits right after joining',
    [shutdown, { ...shutdown, time: START - 60_000, until: START - 500 }],
  ],
])('a Corosync that %s under the lock is a fault that does not wait', (_, events) => {
  expect(listFiring(run(1, { up: false, localId: 3, events, ...LOCK }))).toEqual([
    'CorosyncDown',
  ]);
});

describe('the end of an alert', () => {
  test('CorosyncDown ends when Corosync responds, and the lack of quorum has its own delay', () => {
    expect(listFiring(run(1, { up: false }))).toEqual(['CorosyncDown']);
    expect(listFiring(run(0, { absent: [2, 3] }))).toEqual([]);
  });

  test('a node that is still missing when quorum returns fires at once', () => {
    expect(listFiring(run(1, { absent: [2, 3] }))).toEqual([
      'CorosyncNodeWithoutQuorum',
    ]);
    // Corosync reports quorum, the members and the links of the new member one after another.
    run(0, { absent: [3], members: undefined });
    const { links } = buildCluster({ absent: [2, 3] });
    expect(listFiring(run(0, { absent: [3], links }))).toEqual([MISSING]);
    expect(listFiring(run(1, { absent: [3] }))).toEqual([MISSING]);
    expect(listFiring(run(0, {}))).toEqual([]);
  });

  test.each([1, 90])(
    'a node that was gone for %i min is reported until a poller has seen its return',
    (minutes) => {
      const failedAgo = (ageMinutes: number) => ({
        membershipStats: [
          {
            node: node3,
            joins: 0,
            leaves: 1,
            lastFailureAt: START,
            failureAgeSeconds: 60 * ageMinutes,
          },
        ],
      });
      const away = { absent: [3], events: [failure], ...failedAgo(minutes) };
      expect(listFiring(run(minutes, away))).toContain(VANISHED);
      // Without the reports of its peers, a new failure would get a longer delay.
      const back = { events: [{ ...failure, until: Date.now() }], peerReports: {} };
      const state = run(0, { ...back, ...failedAgo(minutes) });
      expect(listFiring(state)).toEqual([VANISHED]);
      const { health, pastChecks } = serializeStatusV1(state);
      expect(health.level).toBe('warning');
      expect(pastChecks[0]?.cause).toMatch(/^node3 is back\. /);
      expect(listFiring(run(6, { ...back, ...failedAgo(minutes + 6) }))).toEqual([
        VANISHED,
      ]);
      expect(listFiring(run(1, { ...back, ...failedAgo(minutes + 7) }))).toEqual([]);
    },
  );
});

describe('after a node failure', () => {
  const fenced: ClusterEvent = {
    kind: 'fenced',
    time: START,
    node: 'node3',
    by: 'node2',
  };
  const buildFailure = (nodes: readonly string[]) => ({
    absent: [3],
    events: [
      fenced,
      { kind: 'started', time: 0, resource: 'web', node: 'node3' } as const,
      failure,
    ],
    pacemaker: buildPacemaker([buildResource('web', nodes)]),
    notReady: { 1: ['web'] },
  });

  test('the page and status show one cause, with its consequences and one next step', () => {
    const state = run(1, buildFailure(['node1']));
    const json = serializeStatusV1(state);
    expect(json.health.summary).toBe('node3 left unexpectedly');
    expect(json.health.detail).toContain('No managed service is down.');
    expect(json.lastFencing).toMatchObject({ node: 'node3', by: 'node2' });
    expect(json.checks.find(({ id }) => id === ONE_VOTE)).toMatchObject({
      causedBy: { id: MISSING, node: 'node3' },
      command: json.checks[0]?.command,
    });
    const text = formatStatusText(json, { columns: 200, listsAll: false } as never);
    expect(text).toContain(
      `[${MISSING}, since 12:00 UTC, alert pending, fires at 12:05 UTC]`,
    );
    expect(text).toMatch(/Consequences:\n +- web cannot fail over/);
    expect(text.match(/Next step/g)).toHaveLength(1);
    expect(renderPage(state)).toMatch(/class="consequences">.*web cannot fail over/);
  });

  test('status shows since when an alert is firing', () => {
    const json = serializeStatusV1(run(400, buildFailure(['node1'])));
    expect(
      formatStatusText(json, { columns: 200, listsAll: false } as never),
    ).toContain(`[${MISSING}, since 12:00 UTC, alert firing]`);
  });

  test('a service that stays down is the headline, with its last node', () => {
    const { health, services } = serializeStatusV1(run(1, buildFailure([])));
    expect(health.summary).toBe('web is not running on any online node');
    expect(health.detail).toMatch(
      /^node3 left unexpectedly\. Possibly unavailable: web\./,
    );
    expect(services[0]?.lastNode).toBe('node3');
  });

  test('a node whose own interface is down says so before it blames its peer', () => {
    const fault = {
      link: 0,
      cause: 'node1 has no carrier on eth1',
      command: 'ip link',
    };
    const { problems } = run(0, {
      absent: [3],
      events: [failure],
      membershipStats: [
        {
          node: node3,
          joins: 0,
          leaves: 1,
          lastFailureAt: START,
          failureAgeSeconds: 9,
        },
      ],
      links: [],
      localLinkFaults: [fault],
    });
    for (const id of [MISSING, VANISHED])
      expect(problems.find(({ check }) => check.id === id)).toMatchObject({
        cause: expect.stringMatching(/^node1 has no carrier on eth1; /),
        command: 'ip link',
      });
  });

  test('a problem that is older than the failure is not its consequence', () => {
    run(5, { ...buildFailure(['node1']), absent: [], events: [] });
    const { checks } = serializeStatusV1(run(1, buildFailure(['node1'])));
    expect(checks.find(({ id }) => id === 'PacemakerFailoverNotReady')).toHaveProperty(
      'causedBy',
      undefined,
    );
  });
});

describe('a node that is usually off', () => {
  const spare = { absent: [3], settings: { overrides: [], usuallyOff: ['node3'] } };
  const listBlockers = (state: ClusterState) =>
    findBlockingProblems(['node1'], state).map(({ check }) => check.id);

  test.each([
    [3, [ONE_VOTE]],
    [5, []],
  ])(
    'of %i raises nothing, and blocks only a reboot that loses quorum',
    (nodes, blockers) => {
      const state = run(20, { ...spare, nodes });
      expect([listFiring(state), listBlockers(state)]).toEqual([[], blockers]);
    },
  );

  test('and each of its consequences are listed once by status', () => {
    const text = formatStatusText(serializeStatusV1(run(20, spare)), {
      columns: 200,
      listsAll: false,
    } as never);
    expect(text.match(/(?<=\[)Corosync\w+/g)?.sort()).toEqual([MISSING, ONE_VOTE]);
  });

  test('is not waited for if a reboot needs its vote', () => {
    const [blocker] = findBlockingProblems(['node1'], run(0, spare));
    expect(blocker?.rebootRefusal).toMatchObject({
      permanent: true,
      nextStep: expect.stringContaining('Start node3'),
    });
  });

  test.each([
    ['usually off', spare],
    ['shut down', { events: [{ ...shutdown, time: START - 3_600_000 }] }],
  ])('is not the next step while a failed node is missing too (%s)', (_, options) => {
    const { problems } = run(0, { ...options, nodes: 5, absent: [3, 4] });
    expect(problems.find(({ check }) => check.id === ONE_VOTE)?.command).toBe(
      'ping -c 3 node4',
    );
  });

  test('hides neither a second offline node nor a service that cannot fail over', () => {
    expect(listFiring(run(5, { ...spare, nodes: 5, absent: [3, 4] }))).toEqual([
      MISSING,
      ONE_VOTE,
    ]);
    const pacemaker = buildPacemaker([buildResource('web', ['node1'])]);
    expect(
      listFiring(run(20, { ...spare, pacemaker, notReady: { 1: ['web'] } })),
    ).toEqual(['PacemakerFailoverNotReady']);
  });

  describe('in a cluster of two without fencing', () => {
    const node2 = { id: 2, name: 'node2' };
    const stop = { ...shutdown, left: [node2] };
    // After its own restart, the local node cannot know whether node2 has started meanwhile.
    const restart = {
      ...shutdown,
      time: START + 1,
      until: START + 2,
      left: [{ id: 1, name: 'node1' }],
    };
    const SPLIT = ['CorosyncSplitBrainRisk'];

    test.each([
      ['has shut down', 'node2', [restart, stop], []],
      ['has failed', 'node2', [{ ...failure, node: node2 }], SPLIT],
      ['has left without a record', 'node2', [], SPLIT],
      [
        'is not the one that has shut down',
        'node1',
        [restart, stop],
        [MISSING, ONE_VOTE, ...SPLIT],
      ],
    ])(
      'is a possible split brain unless it has shut down: it %s',
      (_, name, events, firing) => {
        const state = run(20, {
          nodes: 2,
          absent: [2],
          needed: 1,
          flags: VotequorumFlag.VOTEQUORUM_INFO_TWONODE,
          pacemaker: buildPacemaker(
            [buildResource('web', ['node1'])],
            { fencingEnabled: false },
            2,
          ),
          notReady: { 1: ['web'] },
          settings: { overrides: [], usuallyOff: [name] },
          events,
        });
        expect(listFiring(state).filter((id) => !/^PacemakerFencing/.test(id))).toEqual(
          firing,
        );
      },
    );
  });

  test.each([
    ['the spare', 'node3', 'node', [3, 4], true],
    ['another node', 'node4', 'node', [3, 4], false],
    ['all nodes together', 'node3', 'anyNode', [3, 4], false],
  ] as const)(
    'mutes only its own consequences, not those of %s',
    (_, node, followsAbsenceOf, absent, isMuted) => {
      const state = buildCluster({ ...spare, nodes: 7, absent });
      const causedBy = state.problems.find(
        ({ labels }) => labels.node === node,
      ) as Problem;
      const check = { ...causedBy.check, id: 'Other', followsAbsenceOf };
      const consequence = { ...causedBy, check, causedBy, forSeconds: 60 };
      const [result] = acceptUsuallyOffNodes([consequence, ...state.problems], state);
      expect(result?.forSeconds).toBe(isMuted ? Infinity : 60);
    },
  );

  test('has its own old crash forgotten, and nothing else', () => {
    const node4 = { id: 4, name: 'node4' };
    const { problems } = run(0, {
      nodes: 7,
      absent: [3, 4],
      settings: { overrides: [], usuallyOff: ['node3', 'node4'] },
      events: [failure, { ...failure, node: node4 }],
      membershipStats: [node3, node4].map((node) => ({
        node,
        joins: 0,
        leaves: 1,
        lastFailureAt: START,
        failureAgeSeconds: node === node3 ? 3600 : 60,
      })),
    });
    expect(problems.map(({ check, labels }) => `${check.id} ${labels.node}`)).toEqual([
      `${VANISHED} node4`,
      `${MISSING} node3`,
      `${MISSING} node4`,
    ]);
  });

  test.each([
    [60, [VANISHED]],
    [3600, []],
  ])('is reported for an hour after a crash (%i s)', (failureAgeSeconds, firing) => {
    const membershipStats = [
      { node: node3, joins: 0, leaves: 1, lastFailureAt: START, failureAgeSeconds },
    ];
    expect(
      listFiring(run(1, { ...spare, events: [failure], membershipStats })),
    ).toEqual(firing);
  });

  test.each([
    ['usually-off', spare.settings, []],
    [
      'a mute',
      {
        overrides: [{ key: '', selector: { checkId: MISSING }, forSeconds: Infinity }],
      },
      [],
    ],
    ['no setting', { overrides: [] }, ['on 2025-12-02 at 12:00 UTC']],
  ])(
    'with %s, a crash of 30 days ago does not read as new at its return',
    (_, settings, moments) => {
      const failureAgeSeconds = 30 * 86_400;
      const time = START - 1000 * failureAgeSeconds;
      const { problems } = run(1, {
        settings,
        events: [{ ...failure, time, until: START }],
        membershipStats: [
          { node: node3, joins: 1, leaves: 1, lastFailureAt: time, failureAgeSeconds },
        ],
      });
      expect(
        problems.filter(({ check }) => check.id === VANISHED).map(({ cause }) => cause),
      ).toEqual(moments.map((each) => expect.stringContaining(each)));
    },
  );

  test('does not shorten the wait for the approved reboot of another node', () => {
    const settings = { overrides: [], usuallyOff: ['node2'] };
    const rebooting = { nodes: 5, absent: [2, 3], events: [shutdown], settings };
    expect(listFiring(run(9, { ...rebooting, ...LOCK }))).toEqual([]);
    run(1, { ...rebooting, ...LOCK });
    const { alerts } = run(0, rebooting);
    expect(alerts.find(({ check }) => check.id === ONE_VOTE)).toMatchObject({
      state: 'firing',
      causedBy: { labels: { node: 'node3' } },
    });
  });

  test('is pointed out if its name is misspelled', () => {
    const { problems } = run(0, {
      settings: { overrides: [], usuallyOff: ['node2', 'Node3'] },
    });
    expect(problems.map(({ labels }) => labels)).toEqual([
      { setting: 'usually-off: Node3' },
    ]);
  });
});

test.each([
  ['has not sent its report', { 1: 1, 2: 1, 3: 1 }, true],
  ['is not running', { 1: 1, 2: 1, 3: 0 }, false],
])(
  'the status names a missing report only if one is expected: the exporter %s',
  (_, members, isNamed) => {
    const state = buildCluster({
      groups: [{ name: 'corosync-exporter', members }],
      peerGroupStats: { confchg: {}, deliveries: 0 },
      peerReports: { 1: { quorate: true }, 2: { quorate: true } },
    });
    const { detail } = serializeStatusV1(state).health;
    expect(/No report has arrived from the exporter on node3,/.test(detail)).toBe(
      isNamed,
    );
  },
);
