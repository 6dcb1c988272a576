import { syncBuiltinESMExports } from 'node:module';
import timers from 'node:timers/promises';
import { array, assert, asyncProperty, constantFrom, nat, tuple } from 'fast-check';
import { afterAll, beforeAll, beforeEach, expect, test, vi } from 'vitest';
import { RebootLock } from '../../exporter/peers/reboot-lock.ts';

// Three exporters and what Corosync does for them: messages arrive in the same order, but
// each exporter takes them when it has time.

const MINUTE = 60_000;
const ids = [1, 2, 3];
const nodeOf = (id: number) => ({ id, name: `node${id}` });

let messages: { readonly nodeid: number; readonly text: string }[];
let boots: Record<number, string>;
/** Why nobody may reboot now, by the id of the node that says so. */
let objections: Record<number, string>;
let exporters: Record<number, Exporter>;

class Exporter {
  readonly reservations: RebootLock;
  readonly receive: () => void;
  isFrozen = false;

  constructor(nodeid: number) {
    // It hears nothing of what was said before.
    let heard = messages.length;
    this.receive = () => {
      while (!this.isFrozen && heard < messages.length) {
        const { nodeid, text } = messages[heard++] as (typeof messages)[number];
        const message = Buffer.from(text);
        const rest = { kind: 'deliver', group: 'corosync-exporter', pid: 1 } as const;
        this.reservations.handle({ ...rest, nodeid, message });
      }
    };
    this.reservations = new RebootLock({
      send: async (text) => messages.push({ nodeid, text }) > 0,
      receive: this.receive,
      nodeOf,
      viewOf: (id) => ({ quorate: true, boot: boots[id], stays: [] }),
      objectionTo: async () => objections[nodeid] ?? '',
    });
  }
}

const exporter = (id: number) => exporters[id] as Exporter;
const restart = (id: number) => {
  exporters[id] = new Exporter(id);
};
/** Why the node may not reboot, says the exporter on another one, or there. */
const ask = (node: number, by = node) => exporter(by).reservations.reserve(node, ids);

async function pass(milliseconds: number): Promise<void> {
  for (let left = milliseconds; left > 0; left -= 500) {
    await vi.advanceTimersByTimeAsync(Math.min(left, 500));
    for (const id of ids) exporter(id).receive();
  }
}

async function answerTo(question: Promise<string | undefined>): Promise<string> {
  let answer: string | undefined;
  void question.then((reason) => {
    answer = reason ?? 'yes';
  });
  while (answer === undefined) await pass(100);
  return answer;
}

beforeAll(() => {
  vi.useFakeTimers();
  timers.setTimeout = (delay, value) =>
    new Promise((resolve) => setTimeout(resolve, delay, value as never));
  syncBuiltinESMExports();
});
afterAll(() => vi.useRealTimers());
const begin = () => {
  messages = [];
  boots = { 1: 'a', 2: 'b', 3: 'c' };
  objections = {};
  exporters = {};
  for (const id of ids) restart(id);
};
beforeEach(begin);

test('one of them gets a yes, again if it asks again, until it has rebooted', async () => {
  const answers = await Promise.all(ids.map((id) => answerTo(ask(id))));
  expect(answers).toEqual([
    'yes',
    'node1 is about to reboot.',
    'node1 is about to reboot.',
  ]);
  await pass(9 * MINUTE);
  expect(await answerTo(ask(1, 3))).toBe('yes');
  await pass(9 * MINUTE);
  expect(await answerTo(ask(2))).toBe('node1 is about to reboot.');
  boots[1] = 'd';
  expect(await answerTo(ask(2))).toBe('yes');
});

test('a node that does not reboot gives way after ten minutes', async () => {
  expect(await answerTo(ask(1))).toBe('yes');
  await pass(10 * MINUTE);
  expect(await answerTo(ask(2))).toBe('yes');
});

test('as long as one exporter runs, it remembers for those that have just started', async () => {
  expect(await answerTo(ask(1))).toBe('yes');
  restart(1);
  restart(2);
  expect(await answerTo(ask(2))).toBe('node1 is about to reboot.');
  expect(await answerTo(ask(1))).toBe('yes');
});

test('a no keeps nobody waiting, and takes no yes back', async () => {
  objections[3] = 'db needs node1.';
  expect(await answerTo(ask(1))).toBe('db needs node1.');
  objections = {};
  expect(await answerTo(ask(2))).toBe('yes');
  objections[3] = 'db needs node2.';
  expect(await answerTo(ask(2))).toBe('db needs node2.');
  expect(await answerTo(ask(1))).toBe('node2 is about to reboot.');
});

test('of several questions about one node, each no ends only its own', async () => {
  const askTwice = () => Promise.all([answerTo(ask(1)), answerTo(ask(1, 2))]);
  objections[3] = 'db needs node1.';
  await askTwice();
  objections = {};
  expect(await answerTo(ask(2))).toBe('yes');
  boots[2] = 'd';
  expect(await answerTo(ask(1))).toBe('yes');
  objections[3] = 'db needs node1.';
  await askTwice();
  objections = {};
  expect(await answerTo(ask(2))).toBe('node1 is about to reboot.');
});

test('an exporter that does not answer has not said yes', async () => {
  exporter(3).isFrozen = true;
  expect(await answerTo(ask(1))).toMatch(/^The exporter on node3 does not answer/);
  exporter(3).isFrozen = false;
  expect(await answerTo(ask(2))).toBe('yes');
});

test('whatever happens, two nodes never have a yes at the same time', async () => {
  const event = tuple(
    constantFrom('ask', 'ask', 'ask', 'restart', 'reboot', 'object', 'pass'),
    constantFrom(...ids),
    constantFrom(...ids),
    nat(2 * MINUTE),
  );
  let count = 0;
  await assert(
    asyncProperty(array(event, { maxLength: 30 }), async (events) => {
      begin();
      /** When each node heard yes, until it has rebooted. */
      const allowed = new Map<number, number>();
      const together: number[][] = [];
      const hear = (id: number, reason: string | undefined) => {
        if (reason !== undefined) return;
        allowed.set(id, performance.now());
        const recent = [...allowed].filter(
          ([, at]) => performance.now() - at < 9.8 * MINUTE,
        );
        together.push(recent.map(([node]) => node));
      };
      for (const [what, id, other, time] of events) {
        if (what === 'ask') void ask(id, other).then((reason) => hear(id, reason));
        if (what === 'object') objections[id] = objections[id] ? '' : 'no';
        if (what === 'reboot') {
          boots[id] = `${messages.length} ${time}`;
          allowed.delete(id);
        }
        // The third one remembers.
        if (/^re/.test(what) && id !== 3) restart(id);
        await pass(what === 'pass' ? time : time % 300);
      }
      await pass(8_000);
      count += together.length;
      expect(together.filter((each) => each.length > 1)).toEqual([]);
    }),
    { seed: 1, numRuns: 300 },
  );
  expect(count).toBeGreaterThan(100);
});
