import { execFileSync } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  writeFileSync,
} from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, test } from 'vitest';
import { tempDir } from '../support/temp-dir.ts';

const CONTAINER_GID = /^USER \d+:(\d+)$/m.exec(readFileSync('Dockerfile', 'utf8'))?.[1];

// Corosync and Pacemaker can be installed without systemd.
const testWithSysusers = test.runIf(existsSync('/bin/systemd-sysusers'));

/** Creates the package's user in a root with these groups, and returns its IDs. */
function createUser(groups: string): { uid: number; gid: string | undefined } {
  const root = mkdtempSync(join(tempDir, 'root-'));
  mkdirSync(join(root, 'etc'));
  writeFileSync(join(root, 'etc/group'), groups);
  execFileSync(
    'systemd-sysusers',
    [`--root=${root}`, resolve('packaging/sysusers.conf')],
    { stdio: 'ignore' },
  );
  const [, , uid, gid] = readFileSync(join(root, 'etc/passwd'), 'utf8').split(':');
  expect(readFileSync(join(root, 'etc/group'), 'utf8')).toContain(
    `corosync-exporter:x:${gid}:`,
  );
  return { uid: Number(uid), gid };
}

testWithSysusers(
  "a new installation gets the container's group ID, and a system user",
  () => {
    const { uid, gid } = createUser('');
    expect(gid).toBe(CONTAINER_GID);
    expect(uid).toBeLessThan(1000);
  },
);

testWithSysusers(
  'it gets another group ID if that one is taken, and an existing group keeps its own',
  () => {
    expect(createUser(`other:x:${CONTAINER_GID}:\n`).gid).not.toBe(CONTAINER_GID);
    expect(createUser('corosync-exporter:x:998:\n').gid).toBe('998');
  },
);
