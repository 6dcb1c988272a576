import { expect, test } from 'vitest';
import { MetricRegistry } from '../../exporter/metrics/registry.ts';
import type { Sample } from '../../exporter/model/metric.ts';

/** Returns a function that renders one metric, without its HELP and TYPE lines. */
function createRenderer(type: 'gauge' | 'counter', labelNames: string[] = []) {
  const registry = new MetricRegistry();
  return async (...samples: Sample[]) =>
    `${await registry.render({ name: 'm', help: 'Help.', type, labelNames }, samples)}`
      .split('\n')
      .slice(2);
}

test.each(['gauge', 'counter'] as const)(
  'an unknown %s is omitted, not 0 or its last value',
  async (type) => {
    const render = createRenderer(type);
    expect(await render([{}, undefined])).toEqual([]);
    expect(await render([{}, 0])).toEqual(['m 0']);
    expect(await render([{}, 5])).toEqual(['m 5']);
    expect(await render([{}, undefined])).toEqual([]);
  },
);

test.each(['gauge', 'counter'] as const)(
  'a %s has only its current series, each one once',
  async (type) => {
    const render = createRenderer(type, ['node']);
    await render([{ node: 'a' }, 1], [{ node: 'b' }, 7]);
    expect(await render([{ node: 'b' }, 2], [{ node: 'b' }, 2])).toEqual([
      'm{node="b"} 2',
    ]);
  },
);

test('a change of only the labels is rendered', async () => {
  const render = createRenderer('gauge', ['node', 'link']);
  await render([{ node: 'a' }, 1]);
  expect(await render([{ node: 'a', link: 0 }, 1])).toEqual(['m{node="a",link="0"} 1']);
  expect(await render([{ node: 'a' }, 1])).toEqual(['m{node="a"} 1']);
  expect(await render([{ node: 'b' }, 1])).toEqual(['m{node="b"} 1']);
});

test('a label that was not declared is an error', async () => {
  await expect(createRenderer('gauge', ['node'])([{ link: 0 }, 1])).rejects.toThrow(
    /link/,
  );
});

test('new values of the same series give the text that a new registry gives', async () => {
  const render = createRenderer('gauge', ['node']);
  const nodes = ['a 1', 'b"} 2\n', 'a 1', 'c'];
  for (const values of [
    [1, 2, undefined, 3],
    [0.5, 1e21, undefined, true],
    [1e-7, 0, undefined, false],
    [Number.NaN, -1, undefined, Infinity],
    [1, 2, undefined, 3],
    [undefined, 2, 1, 3],
    [4, 2, 1, 3],
    [5, 2, 6, 3],
  ]) {
    const samples = nodes.map((node, i): Sample => [{ node }, values[i]]);
    expect(await render(...samples)).toEqual(
      await createRenderer('gauge', ['node'])(...samples),
    );
  }
});
