import { expect, test, vi } from 'vitest';
import { EventHistory } from '../../exporter/history/history.ts';
import type { ClusterEvent } from '../../exporter/model/event.ts';
import { describeEvent, logEvent } from '../../exporter/model/event.ts';
import { log } from '../../exporter/util/log.ts';

const link = (time: number, id: number): ClusterEvent => {
  return {
    time,
    kind: 'links',
    node: { id, name: `${id}` },
    others: [],
    numbers: [0],
    connected: false,
  };
};
const pause = (time: number): ClusterEvent => ({ time, kind: 'pause', seconds: 1 });

test('the last 200 changes are kept, and what matters most longer', () => {
  const story = new EventHistory();
  story.events.add({ time: 0, kind: 'quorum', quorate: false });
  for (let i = 1; i < 300; i += 1) story.events.add(pause(i));
  expect(story.list).toHaveLength(200);
  expect(story.list.at(-1)?.kind).toBe('quorum');
});

test('links that fail an hour apart are two changes', () => {
  const story = new EventHistory();
  story.events.add(link(0, 2));
  story.events.add(link(3_600_000, 3));
  expect(story.list).toHaveLength(2);
});

test('what Pacemaker tells again is not new', () => {
  const story = new EventHistory();
  const failed = {
    time: 1,
    kind: 'failed',
    resource: 'a',
    node: 'b',
    reason: '',
  } as const;
  story.events.remember([failed]);
  story.events.remember([{ ...failed }]);
  expect(story.list).toHaveLength(1);
});

const arrivalOf = (ring: number, members: readonly number[]) => ({
  ...{ ring, former: 1, members, quorate: true, from: Date.now() },
});

test('a loss counts once, whoever tells of it first', () => {
  const [first, second] = [new EventHistory(), new EventHistory()];
  for (const [i, story] of [first, second].entries()) {
    story.identify(i + 1);
    story.enter(arrivalOf(8, [1, 2, 3]));
  }
  first.enter(arrivalOf(12, [1, 2]));
  second.exchange({ 1: first.exchange({}, 0) }, 0);
  second.enter(arrivalOf(12, [1, 2]));
  second.notice();
  expect([1, 2, 3].map((id) => second.lossesOf(id).losses)).toEqual([0, 0, 1]);
  expect(second.list).toMatchObject([{ kind: 'loss', node: { id: 3 } }]);
});

test('a quorum device takes and gives quorum, while all nodes stay', () => {
  const story = new EventHistory();
  story.identify(1);
  for (const quorate of [true, true, false, false, true])
    story.enter({ ...arrivalOf(8, [1, 2]), quorate });
  expect(story.list.map((change) => describeEvent(change)[0])).toEqual([
    'Quorum gained',
    'Quorum lost',
  ]);
});

test('an exporter of version 0.5.0 tells that its node died, and hears of other deaths', () => {
  const story = new EventHistory();
  const texts = () => story.list.map((change) => describeEvent(change)[0]);
  story.identify(1);
  story.enter(arrivalOf(8, [1, 2, 3]));
  const stay = { ring: 8, former: 1, members: [1, 2, 3], quorate: true, by: 2 };
  const told = { ...stay, boot: 'a', from: Date.now(), lasted: 0 };
  story.exchange({ 2: { stays: [told] } }, 0);
  story.enter(arrivalOf(12, [1]));
  expect(texts()).toEqual(['3 left unexpectedly', '2 left unexpectedly']);
  story.enter(arrivalOf(16, [1, 2, 3]));
  const again = { ...told, ring: 16, boot: 'b', from: Date.now() };
  story.exchange({ 2: { stays: [again] } }, 0);
  const node = { id: 3, name: 'node3', boot: 'c' };
  const time = Date.now() - 40_000;
  const death = { kind: 'loss', time, node, resources: [], died: true } as const;
  const { news } = story.exchange({ 3: { news: [death] } }, 0);
  expect(texts()).toEqual(['2 and 3 joined', '3 crashed', '2 crashed']);
  expect(story.exchange({}, 0).news).toBeUndefined();
  expect(news).toContainEqual(
    expect.objectContaining({ id: 'loss a', kind: 'loss', died: true }),
  );
});

test('journald writes to the disk when quorum is lost', () => {
  const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  vi.stubEnv('JOURNAL_STREAM', '8:1');
  logEvent({ time: 0, kind: 'quorum', quorate: false });
  expect(write).toHaveBeenCalledWith(
    expect.stringMatching(/^<2>time=.* msg="Quorum lost"\n$/),
  );
  logEvent({
    time: 0,
    kind: 'quorum',
    quorate: false,
    from: { id: 2, name: 'node2', time: 0 },
  });
  expect(write).toHaveBeenLastCalledWith(expect.stringMatching(/^time=/));
  vi.unstubAllEnvs();
  write.mockRestore();
});

test('a loss of quorum is a warning, and its return is none', () => {
  const [warn, info] = [
    vi.spyOn(log, 'critical').mockReturnValue(),
    vi.spyOn(log, 'info').mockReturnValue(),
  ];
  logEvent({ time: 0, kind: 'quorum', quorate: false });
  logEvent({ time: 0, kind: 'quorum', quorate: true });
  expect([warn.mock.calls.length, info.mock.calls.length]).toEqual([1, 1]);
});

test('what an older version has written, and stays tell too, is there once', () => {
  const story = new EventHistory();
  const joined = [{ id: 3, name: '3' }];
  story.events.add({ time: Date.now() - 4_000, kind: 'membership', joined, left: [] });
  story.identify(1);
  story.enter(arrivalOf(8, [1, 2]));
  story.enter(arrivalOf(12, [1, 2, 3]));
  expect(story.list.map((change) => describeEvent(change)[0])).toEqual(['3 joined']);
});

test('a start that two exporters have seen one after the other is one, and the next start another', () => {
  const [own, other] = [new EventHistory(), new EventHistory()];
  const event = (kind: 'started' | 'stopped', age: number) =>
    ({ kind, time: Date.now() - age, resource: 'vm:103', node: 'pve1' }) as const;
  for (const story of [own, other]) story.events.remember([event('stopped', 60_000)]);
  own.events.remember([event('started', 20_000)]);
  other.events.remember([event('started', 10_000)]);
  own.exchange({ 2: other.exchange({}, 0) }, 0);
  own.events.remember([event('stopped', 2_000), event('started', 1_000)]);
  expect(own.list.map(({ kind }) => kind).join(' ')).toBe(
    'started stopped started stopped',
  );
});

test('a stop that fails right after a monitor is a failure of its own', () => {
  const story = new EventHistory();
  const failure = (reason: string, time: number) =>
    ({ kind: 'failed', time, resource: 'web', node: 'node1', reason }) as const;
  story.events.remember([
    failure('monitor: not running', 1_000),
    failure('stop: error', 3_000),
  ]);
  expect(story.list).toHaveLength(2);
});
