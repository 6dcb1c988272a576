import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { tempDir } from '../../support/temp-dir.ts';

// With --dry-run, drbdadm prints what it would run, so the kernel module is not needed.

const configuration = join(tempDir, 'drbd.conf');
writeFileSync(
  configuration,
  `resource db {
  device minor 0; disk /dev/sdb1; meta-disk internal;
  on ${hostname()} { address 192.0.2.1:7789; node-id 0; }
  on other { address 192.0.2.2:7789; node-id 1; }
  connection-mesh { hosts ${hostname()} other; }
}`,
);

const text = ['docs/runbooks.md', 'exporter/collectors/drbd/reference.md'].map((file) =>
  readFileSync(file, 'utf8'),
);
const found = text.join().matchAll(/drbdadm ([a-z][^`#\n]* RESOURCE)/g);
const commands = new Set(Array.from(found, ([, command = '']) => command));

test('drbdadm accepts every command in the runbooks and the alert reference', () => {
  expect(commands.size).toBeGreaterThanOrEqual(11);
  for (const command of commands) {
    const args = command.replace('RESOURCE', 'db').split(' ');
    const dryRun = [`--config-file=${configuration}`, '--dry-run'];
    const { status, stdout } = spawnSync('drbdadm', [...dryRun, ...args]);
    expect(status, command).toBe(0);
    expect(`${stdout}`, command).toMatch(/^(drbdsetup|drbdmeta|resource) /m);
  }
});
