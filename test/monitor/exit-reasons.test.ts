import { expect, test } from 'vitest';
import { removeExitReasonsFromXml } from '../../exporter/collectors/pacemaker/parse/exit-reasons.ts';
import { createDemoCorosync } from '../../exporter/demo/scenario.ts';
import { formatEventLine } from '../../exporter/formats/history-file.ts';
import {
  decodeLockGroupMessage,
  encodeLockGroupMessage,
} from '../../exporter/formats/lock-messages.ts';
import { HistoryRecorder } from '../../exporter/history/recorder.ts';
import { HistoryStore } from '../../exporter/history/storing/store.ts';
import type { ClusterEvent } from '../../exporter/model/event.ts';
import { removeQuotedExitReason } from '../../exporter/model/exit-reason.ts';
import { ClusterMonitor } from '../../exporter/monitor/cluster-monitor.ts';

test.each([
  ['db failed on a (start: error. x (y), and z)', 'db failed on a (start: error)'],
  [
    'db failed on a (monitor: promoted (failed). x)',
    'db failed on a (monitor: promoted (failed))',
  ],
  [
    'Do not reboot b. Cause: waiting for db (db failed on a (migrate_to: Timed Out. x). y)).',
    'Do not reboot b. Cause: waiting for db (db failed on a (migrate_to: Timed Out)).',
  ],
  [
    'db cannot run on a and b (probe: not installed. x)',
    'db cannot run on a and b (probe: not installed)',
  ],
  ['db cannot run on a.example.org (Login. x)', 'db cannot run on a.example.org'],
  [
    'Pacemaker cannot stop db (stop: error. x\ny)',
    'Pacemaker cannot stop db (stop: error)',
  ],
])("a peer's text ends before its exit reason: %j", (text, expected) => {
  expect(removeQuotedExitReason(text)).toBe(expected);
});

test.each([
  'db failed on a (start: error). Waiting will not help.',
  'db cannot run on a (probe: not installed), and b is in standby',
  'db cannot run on a, and all resources are disabled (stop-all-resources=true)',
  'Pacemaker cannot stop db (it is blocked). Ask again.',
])("a peer's text without an exit reason stays whole: %j", (text) => {
  expect(removeQuotedExitReason(text)).toBe(text);
});

test("of a helper's details, only that of a refused probe is an exit reason", () => {
  const format = (detail: string): string =>
    `<reason kind="rival" detail="web"><also${detail} kind="refused" /></reason>\n<reason kind="refused"${detail}><also kind="rival" detail="web" /></reason>`;
  expect(removeExitReasonsFromXml(format(' detail="a &gt; b"'))).toBe(format(''));
});

test.each([
  [false, 'db failed on node2 (start: error).'],
  [true, 'db failed on node2 (start: error. Secret).'],
])(
  "with showsExitReasons %s, a peer's refusal of a reboot reads %j",
  async (showsExitReasons, reason) => {
    const corosync = createDemoCorosync();
    corosync.onMulticast = (text, group) => {
      const request = decodeLockGroupMessage(text);
      if (request?.kind !== 'dryRun') return;
      const { requestId } = request;
      const refusal = 'db failed on node2 (start: error. Secret).';
      for (const id of [2, 3, 4, 5])
        corosync.deliver(
          id,
          encodeLockGroupMessage({ kind: 'reply', requestId, refusal }),
          group,
        );
    };
    const monitor = new ClusterMonitor({
      corosync,
      joinsGroups: true,
      showsExitReasons,
    });
    expect(await monitor.reboots.decide({ node: 'node2', dryRun: true })).toMatchObject(
      { yes: false, reason },
    );
  },
);

test.each([false, true])(
  'with showsExitReasons %s, the store keeps its exit reasons, and the rest follows the setting',
  (showsExitReasons) => {
    const now = Date.now();
    const createFailure = (resource: string): ClusterEvent => ({
      kind: 'failed',
      time: now,
      node: 'node2',
      resource,
      reason: `start: error. Secret of ${resource}`,
    });
    const store = new HistoryStore(
      `{"format":3,"since":1}\n${formatEventLine(createFailure('old'))}`,
    );
    const logged: ClusterEvent[] = [];
    const recorder = new HistoryRecorder({
      store,
      showsExitReasons,
      files: createDemoCorosync(),
      joinsGroups: true,
      readShutdownCount: async () => 0,
      getRebootLock: () => ({}),
      onEvent: (event) => logged.push(event),
      onError: (error) => expect.unreachable(`${error}`),
    });
    // The peer has dated the stored failure better, and so replaces it.
    const events = [createFailure('new'), { ...createFailure('old'), clock: 'boot2' }];
    const { shared } = recorder.exchange(
      { clocks: new Map(), messages: [[2, { events, records: [] }]] },
      now,
    );

    const listSecrets = (value: unknown): string[] =>
      (JSON.stringify(value).match(/(?<=Secret of )\w+/g) ?? []).sort();
    const all = ['new', 'old'];
    expect(recorder.events).toHaveLength(2);
    expect(listSecrets(store.events)).toEqual(showsExitReasons ? all : ['old']);
    expect(listSecrets(logged)).toEqual(showsExitReasons ? ['new'] : []);
    for (const output of [recorder.events, shared])
      expect(listSecrets(output)).toEqual(showsExitReasons ? all : []);
  },
);
