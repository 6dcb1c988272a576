// @module-tag soak/integrations

import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Lab } from '../../lab/lab.ts';
import { WITH_PACKAGE } from './rebootable-nodes.ts';

const document = readFileSync('docs/monitoring.md', 'utf8');

/** Returns the code block that follows the name of a file in docs/monitoring.md. */
function readDocumentedFile(path: string): string {
  const rest = document.slice(document.indexOf(`\`${path}\``));
  const [block = ''] = /(?<=\n\n)( {4}.*\n)+/.exec(rest) ?? [];
  return block.replace(/^ {4}/gm, '');
}

const files = ['/etc/sudoers.d/corosync-exporter', '/etc/nagios/nrpe.d/corosync.cfg'];

let lab: Lab;
beforeAll(async () => {
  lab = await Lab.up({ nodes: 3 });
  for (const { nodeid, runDir } of lab.nodes) {
    for (const file of files) {
      mkdirSync(dirname(join(runDir, file)), { recursive: true });
      writeFileSync(join(runDir, file), readDocumentedFile(file));
    }
    await lab.exec(nodeid, 'corosync-cmapctl', ['-s', 'uidgid.gid.65534', 'u8', '1']);
    const agent = 'mkdir -p /run/nagios && exec nrpe -f -c /etc/nagios/nrpe.cfg';
    lab.spawn(nodeid, 'bash', [...WITH_PACKAGE, 'sh', '-c', agent], {
      stdio: 'ignore',
    });
  }
});
afterAll(() => lab?.down());

/** Runs the check through the NRPE agent of a node, as a monitoring server does. */
async function queryAgent(nodeid: number) {
  const startedAt = performance.now();
  const plugin = '/usr/lib/nagios/plugins/check_nrpe';
  const args = ['-H', '127.0.0.1', '-c', 'check_corosync'];
  const { code, stdout } = await lab.exec(nodeid, plugin, args);
  const [title] = stdout.split(' |');
  return { code, title, isLate: performance.now() - startedAt > 5_000 };
}

/** Matches a timely result with this exit status that reports the check. */
const reporting = (code: number, checkId: string) => ({
  code,
  title: expect.stringContaining(`[${checkId}]`),
  isLate: false,
});

test('an NRPE agent runs the check as docs/monitoring.md configures it', async () => {
  for (const { nodeid } of lab.nodes) {
    const ok = {
      code: 0,
      title: 'OK - no firing alerts (evaluated without the service)',
      isLate: false,
    };
    await expect.poll(() => queryAgent(nodeid)).toEqual(ok);
  }

  lab.partition([1, 2], [3]);
  await expect.poll(() => queryAgent(1)).toEqual(reporting(1, 'CorosyncNodeMissing'));
  await expect
    .poll(() => queryAgent(3))
    .toEqual(reporting(2, 'CorosyncNodeWithoutQuorum'));

  lab.node(1).freeze();
  // On a busy machine, some responses are late.
  await expect.poll(() => queryAgent(1)).toEqual(reporting(2, 'CorosyncDown'));
  await lab.node(2).kill();
  await expect.poll(() => queryAgent(2)).toEqual(reporting(2, 'CorosyncDown'));
});

test('the sudoers rule allows no other command', async () => {
  const sudo = 'sudo -n -u corosync-exporter corosync-exporter';
  const command = `cd / && exec setpriv --reuid=nagios --regid=nagios --clear-groups ${sudo}`;
  const readStderr = async (args: string) =>
    (await lab.exec(3, 'bash', [...WITH_PACKAGE, 'sh', '-c', `${command} ${args}`]))
      .stderr;
  expect(await readStderr('check')).toBe('');
  for (const args of ['check --demo', 'may-reboot', '--once'])
    expect(await readStderr(args)).toContain('password');
});
