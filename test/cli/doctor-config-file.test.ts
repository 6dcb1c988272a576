import { chmodSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, test, vi } from 'vitest';
import { explainUnknownConfigFile } from '../../exporter/cli/doctor/config-file.ts';
import { ConfigPathFinder } from '../../exporter/collectors/corosync/config/config-path.ts';
import { tempDir } from '../support/temp-dir.ts';

afterEach(() => vi.restoreAllMocks());

const file = join(tempDir, 'corosync.conf');
writeFileSync(file, '');
chmodSync(file, 0);

async function suggestCommand(path: string | undefined): Promise<string | undefined> {
  vi.spyOn(ConfigPathFinder.prototype, 'find').mockResolvedValue(path);
  return (await explainUnknownConfigFile()).details?.at(-1);
}

test.each([
  ['has an unknown path', undefined, 'pgrep -a corosync'],
  ['is missing', join(tempDir, 'missing'), '--volume=/etc/corosync:/etc/corosync:ro'],
  ['has an unusable directory', join(file, 'corosync.conf'), 'namei -l'],
  ['is a directory', tempDir, `ls -l ${tempDir}`],
])('doctor has a next step for a corosync.conf that %s', async (_, path, command) => {
  expect(await suggestCommand(path)).toContain(command);
});

// Root can read every file. doctor.system.test.ts runs the command for the default path.
test.skipIf(process.getuid?.() === 0)(
  'doctor prints no command that opens up a file of another name',
  async () => {
    expect(await suggestCommand(file)).toBe(
      `Next step: ls -l ${file}   # if this is Corosync's file, let group ${process.getgid?.()} read it`,
    );
  },
);
