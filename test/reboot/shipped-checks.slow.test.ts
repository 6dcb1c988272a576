import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { tempDir } from '../support/temp-dir.ts';

// Tests the checks in config/reboot-checks on bad input. test/databases runs them on real databases.

/** Runs a check in Bash, which is /bin/sh on RHEL and SUSE. `mocks` defines functions that replace its programs. */
function runCheck(name: string, mocks: string, clustercheck = '') {
  const directory = mkdtempSync(join(tempDir, 'check-'));
  writeFileSync(join(directory, 'clustercheck'), clustercheck);
  const script = readFileSync(`config/reboot-checks/${name}`, 'utf8').replaceAll(
    '/etc/default',
    directory,
  );
  const { status, stdout } = spawnSync(
    'bash',
    ['-c', `crm_resource() { false; }\n${mocks}\n${script}`, name, 'db'],
    {
      cwd: directory,
      encoding: 'utf8',
      env: { PATH: process.env.PATH, NODE: 'node1', PEERS: 'node2', PRIMARY: 'node2' },
    },
  );
  return { status, stdout, hasMarker: existsSync(join(directory, 'marker')) };
}

test.each([
  ['0/3000060', 0],
  ['0/0+PATH[$(>marker)]', 3],
])('pgsqlms takes the position %s of a server only as a number', (position, status) => {
  const mocks = `getent() { echo 192.0.2.2; }\ntimeout() { echo '1 ${position}'; }`;
  expect(runCheck('pgsqlms', mocks)).toMatchObject({ status, hasMarker: false });
});

test('redis sends no password to an instance behind a tunnel', () => {
  const mocks =
    'crm_resource() { [ "$4" = tunnel_port_map ] && echo node2:6000; }\ntimeout() { >marker; }';
  expect(runCheck('redis', mocks)).toMatchObject({ status: 3, hasMarker: false });
});

test.each([
  'MYSQL_USERNAME=check MYSQL_PASSWORD=secret',
  'MYSQL_USERNAME=check;MYSQL_PASSWORD=secret',
  'MYSQL_USERNAME="check" MYSQL_PASSWORD="secret"',
  "MYSQL_USERNAME='check'",
])('galera reads only the user from the line %s', (line) => {
  const { stdout } = runCheck('galera', 'timeout() { false; }', `${line}\n`);
  expect(stdout).toBe('cannot log in to node2 as the check_user check\n');
});

test.each(['galera', 'mariadb'])(
  '%s lets a server ask for no file and no plugin',
  (name) => {
    const mocks =
      'timeout() { case "$*" in *"--local-infile=0 --plugin-dir=/nonexistent "*) false ;; *) >marker ;; esac; }';
    expect(runCheck(name, mocks)).toMatchObject({ status: 3, hasMarker: false });
  },
);
