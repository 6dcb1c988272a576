import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { FormerNodeDetector } from '../../exporter/corosync/former-nodes.ts';
import { formatHistoryFile } from '../../exporter/formats/history-file.ts';
import { journalBootId } from '../../exporter/history/clocks/clock.ts';
import { EventHistory } from '../../exporter/history/history.ts';
import { groupEventsIntoIncidents } from '../../exporter/history/incidents/incidents.ts';
import { HistoryStore } from '../../exporter/history/storing/store.ts';
import { describeEvent } from '../../exporter/model/event-text.ts';
import { log } from '../../exporter/util/log.ts';
import { buildEntry, buildPeerRecord, buildSync, exchange } from './builders.ts';

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['Date', 'performance'], now: 1_800_000_000_000 });
});
afterEach(() => vi.useRealTimers());

/** The history of one machine, driven as the monitor drives it. */
class Machine {
  nodes = [];
  lastNames = [];
  log = [];

  constructor(names, localId) {
    this.startExporter(new HistoryStore());
    this.configure(names, localId);
  }

  startExporter(store = new HistoryStore(formatHistoryFile(this.store))) {
    this.store = store;
    this.history = new EventHistory({
      store,
      resolveNode: (id) => ({ id, name: this.lastNames[id - 1] ?? `${id}` }),
      onEvent: (event) => this.log.push(describeEvent(event)[0]),
    });
    this.detector = new FormerNodeDetector(this.history.recordedNames);
  }

  /** `names` has one letter for each node, in the order of their IDs. */
  configure(names, localId = this.localId) {
    this.localId = localId;
    Object.assign(this.lastNames, [...names]);
    this.nodes = [...names].map((name, i) => ({ id: i + 1, name, links: [] }));
    const formerIds = this.detector.update({
      nodes: this.nodes,
      hasNodeList: true,
      hash: 1,
    });
    this.history.confirmNodes(localId, this.nodes, formerIds);
    this.history.recordHeartbeat();
  }

  enter(sequence, members, more = {}) {
    vi.advanceTimersByTime(20_000);
    this.history.recordMembership({ ...buildEntry(sequence, members), ...more });
    this.history.recordHeartbeat();
    this.history.reportDerivedEvents();
  }

  stopCorosync() {
    this.history.record({ time: Date.now(), kind: 'down', problem: 'stopped' });
    this.history.recordCorosyncStopped();
  }

  /** The first ring of a Corosync is reported before its ID and nodelist are read. */
  startCorosync(names, localId, sequence, members = [localId]) {
    this.enter(sequence, members, {
      representative: Math.min(...members),
      quorate: members.length > 1,
      predatesConnection: true,
      followsRestart: true,
    });
    this.configure(names, localId);
  }

  receive(...records) {
    exchange(this.history, { 9: buildSync(records) }, Date.now());
  }

  get shared() {
    return this.history.getSharedHistory();
  }

  get departures() {
    return this.history.timeline
      .map((event) => describeEvent(event)[0])
      .filter((title) => /left|crashed|stopped|isolated|was fenced/.test(title))
      .reverse();
  }

  get incidents() {
    const state = { time: Date.now(), events: this.history.timeline };
    return groupEventsIntoIncidents(
      { ...state, configuration: { nodes: this.nodes } },
      { services: [] },
    );
  }
}

/** Returns machine a of the cluster a, b, c, in which c has failed and returned. */
function createUsedMachine() {
  const machine = new Machine('abc', 1);
  machine.enter(9, [1, 2, 3]);
  machine.receive(
    buildPeerRecord(2, 9, [1, 2, 3], 'b'),
    buildPeerRecord(3, 9, [1, 2, 3], 'c'),
  );
  machine.enter(13, [1, 2], { departures: { 3: {} } });
  machine.enter(17, [1, 2, 3]);
  return machine;
}

const EARLIER = ['c left unexpectedly', 'Corosync stopped on a'];

test.each([
  ['the same ID and continued ring numbers', 'acb', 1, 21, false],
  ['another ID and continued ring numbers', 'cab', 2, 21, false],
  ['another ID and new ring numbers', 'cab', 2, 5, false],
  ['the same ID, while the exporter is stopped', 'acb', 1, 21, true],
  ['another ID, while the exporter is stopped', 'cab', 2, 5, true],
])(
  'a cluster that is set up in another order with %s keeps its events, and gets no crash',
  (_, names, id, sequence, restartsExporter) => {
    const machine = createUsedMachine();
    machine.stopCorosync();
    if (restartsExporter) machine.startExporter();
    machine.startCorosync(names, id, sequence);
    machine.enter(sequence + 4, [1, 2, 3]);
    machine.receive(
      ...[...'bc'].map((name) =>
        buildPeerRecord(names.indexOf(name) + 1, sequence + 4, [1, 2, 3], name),
      ),
    );
    expect(machine.departures).toEqual(EARLIER);
    expect(machine.history.getFailureStats(3)).toEqual({ failures: 0 });
  },
);

test('a first ring with peers is recorded under the new ID, so that it witnesses a shutdown', () => {
  const machine = new Machine('x', 1);
  machine.enter(5, [1]);
  machine.stopCorosync();
  machine.startCorosync('abc', 2, 9, [1, 2, 3]);
  expect(machine.history.currentMembership.members).toEqual([1, 2, 3]);
  machine.enter(13, [2, 3], { departures: { 1: { shutdownSignal: 'corosync' } } });
  expect(machine.departures).toEqual([
    'Corosync stopped on x',
    'Corosync stopped on a',
  ]);
});

test.each([
  ['a lower number', 9],
  ['the same number', 17],
])(
  'if an equal cluster begins with %s, a failure is new although its ring is not',
  (_, first) => {
    const machine = createUsedMachine();
    machine.stopCorosync();
    machine.startCorosync('abc', 1, first, [1, 2, 3]);
    machine.enter(first + 4, [1, 2], { departures: { 3: {} } });
    expect(machine.departures).toEqual([...EARLIER, 'c left unexpectedly']);
    expect(machine.history.getFailureStats(3).failures).toBe(2);
    expect(machine.log.filter((title) => title === 'c left unexpectedly')).toHaveLength(
      2,
    );
  },
);

test('a node that alone has lost its ring number keeps its records in order', () => {
  const machine = createUsedMachine();
  machine.stopCorosync();
  machine.startCorosync('abc', 1, 5);
  machine.enter(25, [1, 2, 3]);
  expect(machine.departures).toEqual(EARLIER);
  expect(machine.shared.records.map(({ position }) => Math.floor(position))).toEqual([
    25, 17, 17, 13, 9, 9, 9,
  ]);
});

test('a node that has moved tells its new cluster nothing of the old one', () => {
  const machine = createUsedMachine();
  const node = { id: 2, name: 'b' };
  const time = Date.now();
  machine.history.record({
    time,
    kind: 'links',
    node,
    others: [],
    numbers: [0],
    connected: false,
  });
  machine.history.record({ time, kind: 'operator', action: 'maintenanceOn' });
  machine.stopCorosync();
  machine.startCorosync('xyz', 3, 21);
  machine.enter(25, [1, 2, 3]);
  for (const _ of ['at once', 'after a restart']) {
    expect(machine.shared.events).toEqual([]);
    expect(machine.shared.records.map(({ position }) => position)).toEqual([25, 21]);
    expect(
      machine.history.timeline.find(({ kind }) => kind === 'links').from.name,
    ).toBe('a');
    machine.startExporter();
  }
});

test.each([false, true])(
  'closed records that an older peer sends again are ignored (after a restart: %s)',
  (restartsExporter) => {
    const machine = createUsedMachine();
    const old = machine.store.records.filter(({ nodeId }) => nodeId !== 1);
    machine.enter(21, [1, 2], { departures: { 3: { shutdownSignal: 'corosync' } } });
    machine.configure('ab');
    machine.configure('abc');
    machine.enter(25, [1, 2, 3]);
    if (restartsExporter) machine.startExporter();
    machine.receive(...old, buildPeerRecord(3, 25, [1, 2, 3], 'new'));
    expect(machine.departures).toEqual([
      'c left unexpectedly',
      'Corosync stopped on c',
    ]);
  },
);

test('old records with higher ring numbers are ignored too', () => {
  const machine = createUsedMachine();
  const old = machine.store.records.filter(({ nodeId }) => nodeId !== 1);
  machine.stopCorosync();
  machine.startCorosync('acb', 1, 5);
  machine.receive(...old);
  expect(machine.store.records).toHaveLength(1);
});

test('a fencing stays with its machine when ring numbers and names are used again', () => {
  const machine = new Machine('abc', 1);
  machine.enter(9, [1, 2, 3]);
  machine.enter(13, [1, 2], { departures: { 3: {} } });
  const time = Date.now() + 1_000;
  const seen = { ring: '13/1', afterMs: 1_000 };
  machine.store.putEvent({
    id: 'fencing',
    time: time + 5_000,
    kind: 'fenced',
    node: 'c',
    by: 'a',
    seen,
  });
  machine.stopCorosync();
  machine.startCorosync('acb', 1, 9, [1, 2, 3]);
  machine.enter(13, [1, 2], { departures: { 3: {} } });
  expect(machine.history.timeline.find(({ kind }) => kind === 'fenced').time).toBe(
    time,
  );
  machine.store.putEvent({ time: Date.now(), kind: 'fenced', node: 'c', by: 'a' });
  expect(machine.departures).toEqual([
    'c was fenced by a',
    'Corosync stopped on a',
    'b left unexpectedly',
  ]);
});

test.each([
  [
    'a node is added',
    (machine) => {
      machine.configure('abc');
      machine.enter(29, [1, 2, 3]);
    },
  ],
  ['a node is renamed', (machine) => machine.configure('ax')],
  [
    'it is set up again with more nodes',
    (machine) => {
      machine.stopCorosync();
      machine.startCorosync('bac', 2, 9, [1, 2, 3]);
    },
  ],
])('the stop of a whole cluster keeps its title when %s', (_, change) => {
  const machine = new Machine('ab', 1);
  machine.enter(9, [1, 2]);
  machine.receive({ ...buildPeerRecord(2, 9, [1, 2], 'b'), corosyncStopped: true });
  machine.enter(13, [1], {
    quorate: false,
    departures: { 2: { shutdownSignal: 'corosync' } },
  });
  machine.stopCorosync();
  machine.startCorosync('ab', 1, 17);
  machine.enter(21, [1, 2]);
  machine.receive({ ...buildPeerRecord(2, 21, [1, 2], 'b'), corosyncRestarted: true });
  vi.advanceTimersByTime(3_600_000);
  machine.enter(25, [1, 2]);
  expect(machine.incidents.at(-1).title).toBe('The cluster was stopped');
  change(machine);
  expect(machine.incidents.at(-1).title).toBe('The cluster was stopped');
});

test('the stop of a whole cluster does not hide an earlier loss of quorum', () => {
  const machine = new Machine('ab', 1);
  machine.enter(9, [1, 2]);
  machine.enter(13, [1], { quorate: false, departures: { 2: {} } });
  machine.enter(17, [1, 2]);
  machine.enter(21, [1], {
    quorate: false,
    departures: { 2: { shutdownSignal: 'corosync' } },
  });
  machine.stopCorosync();
  expect(machine.incidents.map(({ title }) => title)).toEqual([
    expect.stringMatching(/^Quorum lost/),
  ]);
});

test('a cloned disk keeps its events, and its records end', () => {
  const machine = createUsedMachine();
  machine.startExporter();
  machine.startCorosync('abc', 2, 21, [1, 2, 3]);
  expect(machine.departures).toEqual(['c left unexpectedly']);
  expect(machine.shared.records).toMatchObject([{ position: 21, nodeId: 2 }]);
});

test.each([
  ['is restarted in the same ring', 17, [1, 2, 3], {}, 6],
  ['finds the same ring number after a reboot', 17, [1, 2, 3], { bootId: 'old' }, 1],
  ['finds the same ring number with other members', 17, [1, 2], {}, 1],
  ['finds the same members with a lower number', 13, [1, 2, 3], {}, 1],
])(
  'if the exporter %s, %i and %j leave the right records',
  (_, sequence, members, change, count) => {
    const machine = createUsedMachine();
    machine.receive(buildPeerRecord(2, 17, [1, 2, 3], 'b'));
    const records = machine.store.records.map((record) =>
      record.nodeId === 1 ? { ...record, ...change } : record,
    );
    machine.startExporter(
      new HistoryStore(formatHistoryFile({ since: 1, events: [], records })),
    );
    machine.startCorosync('abc', 1, sequence, members);
    expect(machine.store.records).toHaveLength(count);
  },
);

test('all rings of a new Corosync wait for its nodelist, in their order', () => {
  const machine = createUsedMachine();
  machine.stopCorosync();
  machine.enter(21, [2], { quorate: false, predatesConnection: true });
  machine.enter(25, [1, 2]);
  machine.enter(29, [1, 2, 3]);
  expect(machine.history.currentMembership.members).toEqual([1, 2, 3]);
  machine.configure('xay', 2);
  expect(
    machine.store.records.map(({ position, nodeId }) => [position, nodeId]),
  ).toEqual([
    [21, 2],
    [25, 2],
    [29, 2],
  ]);
});

test('if the nodelist is read before the last ring of a removed node has ended, its absence ends too', () => {
  const machine = createUsedMachine();
  machine.configure('ab');
  machine.enter(21, [1, 2], { departures: { 3: {} } });
  machine.configure('ab');
  machine.configure('abc');
  expect(machine.history.getFailureStats(3)).toEqual({ failures: 0 });
  expect(machine.history.timeline[0]).toMatchObject({
    kind: 'loss',
    until: Date.now(),
  });
});

test('a closing keeps the running ring, and counts a failure that has just happened', () => {
  const machine = createUsedMachine();
  vi.advanceTimersByTime(20_000);
  machine.history.recordMembership({
    ...buildEntry(21, [1, 3]),
    departures: { 2: {} },
  });
  machine.store.putRecord(buildPeerRecord(3, 21, [1, 3], 'c'));
  machine.configure('abx');
  expect(machine.history.getFailureStats(2).failures).toBe(1);
  expect(machine.store.records).toMatchObject([
    { position: 21, nodeId: 1, journalBootId: expect.any(String) },
    { position: 21, nodeId: 3 },
  ]);
});

test("a closing keeps the journal's boot ID if the first record of the boot has been pruned", () => {
  const machine = createUsedMachine();
  const [first] = machine.store.localRecords;
  machine.enter(21, [1, 3], { departures: { 2: {} } });
  machine.store.deleteRecords(({ position }) => position === first.position);
  machine.configure('abx');
  expect(machine.store.localRecords).toMatchObject([{ position: 21, journalBootId }]);
});

test('a ring that an exporter is in again after a closing keeps the records of its peers', () => {
  const machine = createUsedMachine();
  const record = buildPeerRecord(2, 17, [1, 2, 3], 'b');
  machine.receive(record);
  machine.startExporter();
  machine.startCorosync('abx', 1, 17, [1, 2, 3]);
  machine.receive(record);
  expect(machine.store.records.map(({ nodeId }) => nodeId)).toEqual([1, 2]);
});

test('after a closing, quorum is gained once, and a ring without a new node lists no join', () => {
  const machine = createUsedMachine();
  machine.enter(21, [1], { quorate: false, departures: { 2: {}, 3: {} } });
  machine.configure('xb');
  const { length } = machine.history.timeline;
  for (const sequence of [25, 29]) machine.enter(sequence, [1, 2]);
  expect(
    machine.history.timeline.slice(0, -length).map((event) => describeEvent(event)[0]),
  ).toEqual(['Quorum gained', 'b joined']);
});

test('the clock of a removed node is not taken for that of its successor', () => {
  const machine = createUsedMachine();
  machine.enter(21, [1, 2], { departures: { 3: {} } });
  const message = { ...buildSync([]), sentAt: Date.now() + 60_000 };
  exchange(machine.history, { 2: message, 3: message }, Date.now());
  machine.configure('ab');
  expect(machine.history.clockLeads).toEqual({ 2: 60 });
});

test('a fencing is matched by the name that Pacemaker has for a node, also after its removal', () => {
  const machine = new Machine('abc', 1);
  const nodes = [2, 3].map((id) => ({ id, name: `pacemaker${id}` }));
  machine.enter(9, [1, 2, 3]);
  machine.history.setResourceManager({ nodes, services: [] });
  machine.enter(13, [1, 2], { departures: { 3: {} } });
  machine.store.putEvent({
    time: Date.now(),
    kind: 'fenced',
    node: 'pacemaker3',
    by: 'a',
  });
  machine.configure('ab');
  expect(machine.departures).toEqual(['c was fenced by a']);
});

test('a ring that forms right after a closing does not keep the name of the removed node', () => {
  const machine = createUsedMachine();
  machine.enter(21, [1, 2], { departures: { 3: {} } });
  machine.history.confirmNodes(1, machine.nodes.slice(0, 2), [2, 3]);
  machine.enter(25, [1, 2]);
  expect([...machine.history.recordedNames.keys()]).toEqual([1, 2]);
});

test.each(['removal', 'stop', 'second ring'])(
  'a node that was removed under an earlier release is no part of a later stop of the cluster (its name ends with the %s)',
  (nameEnd) => {
    const machine = new Machine('abc', 1);
    const shutdown = { shutdownSignal: 'corosync' };
    machine.enter(9, [1, 2, 3]);
    machine.enter(13, [1, 2], { departures: { 3: shutdown } });
    const last = buildPeerRecord(2, 13, [1, 2], 'b');
    // Version 1.0.1 only stopped recording the name.
    const dropName = () =>
      machine.history.confirmNodes(1, machine.nodes.slice(0, 2), []);
    if (nameEnd === 'removal') dropName();
    machine.history.recordHeartbeat();
    vi.advanceTimersByTime(86_400_000);
    machine.enter(17, [1], { quorate: false, departures: { 2: shutdown } });
    machine.stopCorosync();
    if (nameEnd === 'second ring') machine.history.confirmNodes(1, machine.nodes, []);
    else dropName();
    machine.enter(21, [1], {
      quorate: false,
      predatesConnection: true,
      followsRestart: true,
    });
    if (nameEnd === 'second ring') {
      machine.history.recordMembership({
        sequence: 25,
        representative: 1,
        members: [1, 2],
        quorate: true,
        startedAt: Date.now() + 2000,
        predatesConnection: false,
      });
      dropName();
      machine.history.recordHeartbeat();
    }
    machine.startExporter();
    machine.configure('ab');
    machine.enter(25, [1, 2]);
    machine.receive(
      { ...last, corosyncStopped: true },
      { ...buildPeerRecord(2, 25, [1, 2], 'b'), corosyncRestarted: true },
    );
    expect(machine.incidents.map(({ title }) => title)).toEqual([
      'The cluster was stopped',
      'Corosync stopped on c',
    ]);
  },
);

test.each([
  ['a new name', (machine) => machine.configure('abx')],
  [
    'a new ID',
    (machine) => {
      machine.stopCorosync();
      machine.startCorosync('cab', 2, 21);
    },
  ],
  [
    'ring numbers',
    (machine) => {
      machine.stopCorosync();
      machine.startCorosync('abc', 1, 9, [1, 2, 3]);
    },
  ],
  [
    'a reused ID',
    (machine) => {
      machine.enter(21, [1, 2], { departures: { 3: {} } });
      machine.configure('abx');
      machine.enter(25, [1, 2, 3]);
    },
  ],
  [
    'size limit',
    (machine) => {
      for (let ring = 21; ring < 1021; ring += 1)
        machine.store.putRecord(buildPeerRecord(2, ring, [1, 2, 3], 'b'));
      machine.enter(1025, [1, 2, 3]);
    },
  ],
])('deleting records is logged once, with the reason "%s"', (reason, change) => {
  const info = vi.spyOn(log, 'info').mockImplementation(() => {});
  onTestFinished(() => info.mockRestore());
  change(createUsedMachine());
  expect(info.mock.calls).toMatchObject([
    [
      expect.stringContaining('membership records'),
      { reason: expect.stringContaining(reason) },
    ],
  ]);
  expect(info.mock.calls[0][1].deleted).toBeGreaterThan(0);
});
