import { mkdirSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { readUptimeSeconds } from '../../exporter/peers/duplicate-node.ts';
import { listProblems } from '../support/evaluate.ts';
import { corosync, pass, read } from '../support/simulation.ts';
import { tempDir } from '../support/temp-dir.ts';

const encodeReport = (bootId: string, uptimeSeconds: number) =>
  JSON.stringify({
    quorate: true,
    down: {},
    notReady: [],
    boot: bootId,
    age: uptimeSeconds,
  });

const listDuplicateNodes = async () =>
  listProblems(await read())
    .filter(({ check }) => check.id === 'CorosyncDuplicateNode')
    .map(
      ({ labels, forSeconds }) =>
        `${labels.node} ${forSeconds === Infinity ? 'suspected' : 'confirmed'}`,
    );

test.each([
  [
    'a machine that booted while its node was still a member may be a replacement',
    60,
    ['node2 suspected'],
  ],
  ['a node that booted during its absence is not a duplicate', 20, []],
])('%s', async (_, uptimeSeconds, expected) => {
  corosync.deliver(2, encodeReport('first', 5_000));
  await read();
  await pass(5);
  await read();
  corosync.join([1, 3, 4, 5]);
  await pass(30);
  corosync.join([1, 2, 3, 4, 5]);
  corosync.deliver(2, encodeReport('second', uptimeSeconds));
  await pass(1);
  expect(await listDuplicateNodes()).toEqual(expected);
});

test('a node that was alone, and may have been paused, reports no duplicate', async () => {
  corosync.deliver(2, encodeReport('first', 5_000));
  await read();
  corosync.join([1]);
  corosync.join([1, 2, 3, 4, 5]);
  corosync.deliver(2, encodeReport('second', 600));
  await pass(1);
  expect(await listDuplicateNodes()).toEqual([]);
});

test("the uptime of a container counts from its boot ID, not from its host's boot", () => {
  const bootIdFile = join(tempDir, 'sys/kernel/random/boot_id');
  mkdirSync(join(bootIdFile, '..'), { recursive: true });
  writeFileSync(join(tempDir, 'stat'), 'cpu 1\nbtime 1000\n');
  const readUptimeWithBootId = (content: string): number => {
    writeFileSync(bootIdFile, content);
    utimesSync(bootIdFile, 6_000, 6_000);
    return readUptimeSeconds(tempDir);
  };
  expect(readUptimeWithBootId('') - readUptimeWithBootId('6f1c')).toBe(5_000);
});

test('a copy that looked like a quick reboot is recognized when the original returns', async () => {
  for (const [bootId, uptimeSeconds, expected] of [
    ['original', 5_000, []],
    ['copy', 2, []],
    ['original', 5_010, ['node2 confirmed']],
  ] as const) {
    corosync.deliver(2, encodeReport(bootId, uptimeSeconds));
    await pass(5);
    expect(await listDuplicateNodes()).toEqual(expected);
  }
});

test('a suspicion refuses the reboot of other nodes, and the return of the original confirms it', async () => {
  for (const bootId of ['original', 'copy']) {
    corosync.deliver(2, encodeReport(bootId, 5_000));
    await pass(1);
    await read();
  }
  expect(listProblems(await read())).toMatchObject([
    { severity: 'info', blocksRebootOf: 'others' },
  ]);
  corosync.deliver(2, encodeReport('original', 5_000));
  await pass(1);
  expect(await listDuplicateNodes()).toEqual(['node2 confirmed']);
});
