import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { sh } from '../../exporter/util/shell.ts';
import { tempDir } from './temp-dir.ts';

/** What the fake `ceph` does for one command. The default is to succeed silently. */
export interface FakeCephReply {
  readonly stdout?: string;
  readonly stderr?: string;
  readonly status?: number;
  /** Never exits, and ignores SIGTERM. */
  readonly hangs?: boolean;
}

/** An executable that imitates the `ceph` command. */
export interface FakeCeph {
  readonly program: string;
  /** Lists the commands that it has received, without their timeout flags. */
  listCommands(): string[];
}

/** Creates a fake `ceph`. It fails for other commands, and without both timeout flags. */
export function createFakeCeph(
  replies: Readonly<Record<string, FakeCephReply>>,
): FakeCeph {
  const directory = mkdtempSync(join(tempDir, 'ceph-'));
  const program = join(directory, 'ceph');
  const log = join(directory, 'commands');
  const cases = Object.entries(replies).map(
    ([command, { stdout, stderr, status = 0, hangs }]) =>
      hangs
        ? sh`${command}) trap '' TERM; exec sleep 600;;`
        : sh`${command}) printf %s ${stdout}; printf %s ${stderr} >&2; exit ${`${status}`};;`,
  );
  const script = [
    '#!/bin/bash',
    '[ "$1 $3" = "--connect-timeout --rados-mon-op-timeout" ] || exit 22',
    'shift 4',
    sh`echo "$*" >>${log}`,
    'case "$*" in',
    ...cases,
    'esac',
    'exit 22',
  ];
  writeFileSync(log, '');
  writeFileSync(program, `${script.join('\n')}\n`, { mode: 0o755 });
  return {
    program,
    listCommands: () => readFileSync(log, 'utf8').split('\n').slice(0, -1),
  };
}
