import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { EXPORTER_PATH } from '../lab/exporter.ts';
import { tempDir } from '../support/temp-dir.ts';

test.runIf(process.getuid?.() === 0)(
  "the service user gets neither root's session nor its variables, and cannot control the terminal",
  () => {
    const directory = mkdtempSync(join(tempDir, 'doctor-'));
    const mock = (name: string, script: string) =>
      writeFileSync(join(directory, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
    mock('id', 'echo 405');
    mock(
      'runuser',
      `cut -d ' ' -f 6 /proc/$$/stat; printf '%s|%s|\\033[2J\\n' "$TOKEN" "$STATE_DIRECTORY"; echo log >&2; exit 1`,
    );
    const { status, stdout, stderr } = spawnSync(EXPORTER_PATH, ['doctor'], {
      encoding: 'utf8',
      env: {
        ...process.env,
        PATH: `${directory}:${process.env.PATH}`,
        STATE_DIRECTORY: directory,
        TOKEN: 'secret',
      },
    });
    const [session, line] = stdout.split('\n');
    expect([status, line, stderr]).toEqual([1, `|${directory}|\\u001b[2J`, 'log\n']);
    expect(session).not.toBe(readFileSync('/proc/self/stat', 'utf8').split(' ')[5]);
  },
);
