import { afterAll, beforeAll, expect, test } from 'vitest';
import { Lab } from '../lab/lab.ts';
import { runOnNode, waitUntilReady } from '../lab/run-on-node.ts';

let lab: Lab;
beforeAll(async () => {
  lab = await Lab.up({ nodes: 2 });
});
afterAll(() => lab?.down());

test('getMany() returns what get() does, for every type and any number of keys', async () => {
  const types = [
    'i8',
    'u8',
    'i16',
    'u16',
    'i32',
    'u32',
    'i64',
    'u64',
    'flt',
    'dbl',
    'str',
  ];
  for (const [i, type] of types.entries()) {
    const value =
      type === 'str'
        ? 'x'.repeat(2_000)
        : `${type.startsWith('u') ? '' : '-'}${100 + i}`;
    await lab.exec(1, 'corosync-cmapctl', ['-s', '--', `test.${type}`, type, value]);
  }
  const seen = await runOnNode(lab, 1, async ({ Cmap }) => {
    const cmap = await Cmap.connect();
    const names = await cmap.keys('test.');
    const keys = Array.from({ length: 30 }, () => [
      ...names,
      'missing',
      'totem.cluster_name',
    ]).flat();
    const describe = (value: unknown) => `${typeof value} ${value}`;
    const single: string[] = [];
    for (const key of keys) single.push(describe(await cmap.get(key)));
    return {
      count: names.length,
      single,
      many: (await cmap.getMany(keys)).map(describe),
    };
  });
  expect(seen.count).toBe(types.length);
  expect(seen.many).toEqual(seen.single);
});

test('getMany() fails soon if Corosync dies while it runs, and returns no earlier values', async () => {
  const result = runOnNode(lab, 2, async ({ Cmap, CmapMap }) => {
    const stats = await Cmap.connect(CmapMap.CMAP_MAP_STATS);
    const keys = Array.from({ length: 128 }, () => 'stats.ipcs.global.active');
    await stats.getMany(keys);
    ready();
    try {
      for (;;) await stats.getMany(keys);
    } catch (error) {
      return (error as Error).message;
    }
  });
  await waitUntilReady(lab, 2);
  lab.node(2).freeze();
  await lab.node(2).kill();
  const killedAt = performance.now();
  expect(await result).toBe('cmap_get returned CS_ERR_LIBRARY (2)');
  // The exporter exits if a call on a dead connection takes five seconds.
  expect(performance.now() - killedAt).toBeLessThan(4_000);
});
