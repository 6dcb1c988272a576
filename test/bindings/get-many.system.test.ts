import { afterAll, beforeAll, expect, test } from 'vitest';
import { Lab } from '../lab/lab.ts';
import { runOnNode, waitUntilReady } from '../lab/run-on-node.ts';

let lab: Lab;
beforeAll(async () => {
  lab = await Lab.up({ nodes: 2 });
});
afterAll(() => lab?.down());

test('getMany() and concurrent get() calls return what corosync-cmapctl has stored, for every type', async () => {
  const stored = {
    i8: -128,
    u8: 255,
    i16: -32_768,
    u16: 65_535,
    i32: -(2 ** 31),
    u32: 2 ** 32 - 1,
    i64: -(2n ** 63n) + 1n,
    u64: 2n ** 64n - 1n,
    flt: -1.5,
    dbl: 0.1,
    str: 'x'.repeat(2_000),
  };
  for (const [type, value] of Object.entries(stored))
    await lab.exec(1, 'corosync-cmapctl', [
      '-s',
      '--',
      `test.${type}`,
      type,
      `${value}`,
    ]);
  const entries = Array.from({ length: 30 }, () =>
    Object.entries({ ...stored, missing: undefined }),
  ).flat();
  const seen = await runOnNode(
    lab,
    1,
    async ({ Cmap }, keys) => {
      const cmap = await Cmap.connect();
      const single = Promise.all(keys.map((key) => cmap.get(key)));
      return Promise.all([single, cmap.getMany(keys), cmap.keys('test.')]);
    },
    entries.map(([type]) => `test.${type}`),
  );
  const [single, many, names] = seen;
  const values = entries.map(([, value]) => value);
  expect({ single, many }).toEqual({ single: values, many: values });
  expect(names.sort()).toEqual(
    Object.keys(stored)
      .map((type) => `test.${type}`)
      .sort(),
  );
});

/** Kills Corosync on node2 during `getMany()`. Returns the error, and how long it took. */
async function killDuringGetMany() {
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
  const message = await result;
  const durationMs = performance.now() - killedAt;
  await lab.node(2).start();
  await lab.waitForMembership(2, [1, 2]);
  return { message, durationMs };
}

test('getMany() fails if Corosync dies while it runs, and returns no earlier values', async () => {
  const { message } = await killDuringGetMany();
  expect(message).toBe('cmap_get returned CS_ERR_LIBRARY (2)');
});

test('getMany() fails soon after Corosync has died', {
  tags: 'soak/timing',
}, async () => {
  // The exporter exits if a call on a dead connection takes five seconds.
  expect((await killDuringGetMany()).durationMs).toBeLessThan(4_000);
});
