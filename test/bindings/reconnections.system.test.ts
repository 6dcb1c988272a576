// @module-tag soak/endurance

import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { expect, onTestFinished, test } from 'vitest';
import { Lab } from '../lab/lab.ts';
import type { ClientUsage } from './reconnecting-client.ts';

const CLIENT = fileURLToPath(new URL('reconnecting-client.ts', import.meta.url));
const RECONNECTIONS = 1_000;
/** V8 compiles the code, and each thread of the pool gets its buffers, during the first ones. */
const WARM_UP_RECONNECTIONS = 200;

test('a client does not grow while it reconnects after a thousand crashes of Corosync', {
  timeout: 30 * 60_000,
}, async () => {
  const lab = await Lab.up({ nodes: 1 });
  onTestFinished(() => lab.down());
  const { stdout } = lab.spawn(1, process.execPath, ['--expose-gc', CLIENT], {
    stdio: ['ignore', 'pipe', 'inherit'],
    // src/README.md recommends this, because glibc would keep some of libqb's freed buffers.
    env: { ...process.env, MALLOC_MMAP_THRESHOLD_: '524288' },
  });
  const usages: ClientUsage[] = [];
  for await (const line of createInterface(stdout as NodeJS.ReadableStream)) {
    if (usages.push(JSON.parse(line)) > RECONNECTIONS) break;
    await lab.node(1).kill();
    await lab.node(1).start();
  }
  expect(usages).toHaveLength(RECONNECTIONS + 1);

  const findLowest = (key: keyof ClientUsage, start: number): number =>
    Math.min(...usages.slice(start, start + 50).map((usage) => usage[key]));
  const getGrowth = (key: keyof ClientUsage): number =>
    findLowest(key, RECONNECTIONS - 50) - findLowest(key, WARM_UP_RECONNECTIONS);
  console.log(usages[WARM_UP_RECONNECTIONS], usages.at(-1));
  expect(getGrowth('descriptors')).toBe(0);
  expect(getGrowth('sharedMappings')).toBe(0);
  expect(getGrowth('heapMb')).toBeLessThan(0.5);
  expect(getGrowth('residentMb')).toBeLessThan(5);
});
