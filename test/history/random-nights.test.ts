import fc from 'fast-check';
import { afterEach, expect, test, vi } from 'vitest';
import { isNodeFailure } from '../../exporter/model/event.ts';
import { hours, minutes, Night, seconds } from './played-cluster.ts';

afterEach(() => vi.useRealTimers());

/** What can happen to nodes that are on, or to those that are off. */
const events = {
  crash: (night: Night, on: number[]) => night.crash(...on),
  boot: (night: Night, _: number[], off: number[]) => night.boot(...off),
  shutDown: (night: Night, on: number[]) => night.shutDown(...on),
  update: (night: Night, on: number[]) => night.update(...on),
  /** The first of them loses power while the others have no exporter. */
  async crashInUpdate(night: Night, on: number[]) {
    for (const id of on) await night.unwatch(id, 'updated');
    await night.crash(...on.slice(0, 1));
    for (const id of on.slice(1)) await night.watch(id);
    await night.look();
  },
  async restartCorosync(night: Night, on: number[]) {
    const sides = on.map((id) => night.machine(id).side);
    for (const id of on) await night.stopCorosync(id);
    await night.pass(minutes);
    for (const [i, id] of on.entries()) await night.startAgain(id, sides[i]);
  },
  async split(night: Night, on: number[]) {
    const others = night.machines.map(({ id }) => id).filter((id) => !on.includes(id));
    await night.partition(on, others);
  },
  heal: (night: Night) => night.heal(),
  /** The battery of a clock is empty, or it is set to another zone. */
  async loseClock(night: Night, _: number[], off: number[]) {
    const errors = [-hours, 2 * hours, 20 * seconds - night.now];
    for (const id of off) night.machine(id).wrong = errors[id % 3] ?? 0;
  },
  async correctClock(night: Night, on: number[]) {
    for (const id of on) await night.setClock(id);
  },
};

const event = fc.record({
  what: fc.constantFrom(...(Object.keys(events) as (keyof typeof events)[])),
  ids: fc.subarray([1, 2, 3, 4, 5], { minLength: 1 }),
  after: fc.constantFrom(20 * seconds, minutes, 3 * minutes, 20 * minutes),
});
const nights = fc.record({
  size: fc.constantFrom(2, 3, 3, 3, 4, 5),
  story: fc.array(event, { minLength: 2, maxLength: 7 }),
});

/** What the pages get wrong. */
async function play({
  size,
  story,
}: typeof nights extends fc.Arbitrary<infer T> ? T : never) {
  const night = await Night.begin(size);
  const everybody = night.machines.map(({ id }) => id);
  const isOn = (id: number) => night.machine(id).isOn;
  const deaths: { readonly id: number; readonly time: number }[] = [];
  const steps: string[] = [];
  for (const { what, ids, after } of story) {
    await night.pass(after);
    const [on, off] = [true, false].map((is) =>
      ids.filter((id) => everybody.includes(id) && isOn(id) === is),
    ) as [number[], number[]];
    const time = night.now;
    await events[what](night, on, off);
    const dead = what === 'crash' ? on : what === 'crashInUpdate' ? on.slice(0, 1) : [];
    deaths.push(...dead.map((id) => ({ id, time })));
    steps.push(
      `${new Date(time).toISOString().slice(11, 19)} ${what} ${what === 'boot' || what === 'loseClock' ? off : on}`,
    );
  }
  await night.heal();
  await night.boot(...everybody.filter((id) => !isOn(id)));
  await events.correctClock(night, everybody);
  await night.look();

  const found: string[] = [];
  const pages = [];
  for (const id of everybody) {
    const { changes } = await night.state(id);
    const told = changes.filter(isNodeFailure).filter(({ died }) => died);
    for (const each of everybody) {
      const [real, said] = [
        deaths.filter((death) => death.id === each).map(({ time }) => time),
        told.filter(({ node }) => node.id === each).map(({ time }) => time),
      ];
      const isRight =
        real.length === said.length &&
        real.every((time) => said.some((date) => Math.abs(date - time) < 3 * minutes));
      const texts = [real, said].map((times) =>
        times.map((time) => new Date(time).toISOString().slice(11, 19)),
      );
      if (!isRight)
        found.push(
          `node${id} says that node${each} crashed ${texts[1]}, not ${texts[0]}`,
        );
    }
    pages.push((await night.page(id)).join('; '));
  }
  if (new Set(pages).size > 1) found.push(...pages);
  return found.length > 0 ? [`${size} nodes: ${steps.join(', ')}`, ...found] : [];
}

test('whatever happens in a night, every page tells each death once, at about its time', async () => {
  const numRuns = Number(process.env.RUNS ?? 20);
  const seed = Number(process.env.SEED ?? 47);
  const wrong: string[] = [];
  for (const night of fc.sample(nights, { numRuns, seed })) {
    const found = await play(night);
    if (found.length > 0) wrong.push(found.join('\n'));
  }
  expect(wrong.join('\n\n')).toBe('');
}, 3_600_000);
