import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Lab } from '../../lab/lab.ts';
import { installed } from './nodes.ts';

const document = readFileSync('docs/monitoring.md', 'utf8');

/** A file as the document shows it: what follows its name. */
function contentOf(path: string): string {
  const rest = document.slice(document.indexOf(`\`${path}\``));
  const [block = ''] = /(?<=\n\n)( {4}.*\n)+/.exec(rest) ?? [];
  return block.replace(/^ {4}/gm, '');
}

const files = ['/etc/sudoers.d/corosync-exporter', '/etc/nagios/nrpe.d/corosync.cfg'];

let lab: Lab;
beforeAll(async () => {
  const packages = ['nagios-nrpe-server', 'nagios-nrpe-plugin', 'sudo'];
  execFileSync('bash', ['test/setup', ...packages]);
  lab = await Lab.up({ nodes: 3 });
  for (const { nodeid, runDir } of lab.nodes) {
    for (const file of files) {
      mkdirSync(dirname(join(runDir, file)), { recursive: true });
      writeFileSync(join(runDir, file), contentOf(file));
    }
    await lab.exec(nodeid, 'corosync-cmapctl', ['-s', 'uidgid.gid.65534', 'u8', '1']);
    const agent = 'mkdir -p /run/nagios && exec nrpe -f -c /etc/nagios/nrpe.cfg';
    lab.spawn(nodeid, 'bash', [...installed, 'sh', '-c', agent], { stdio: 'ignore' });
  }
});
afterAll(() => lab?.down());

/** What a monitoring server gets from the agent of a node, and after how long. */
async function ask(nodeid: number) {
  const began = performance.now();
  const plugin = '/usr/lib/nagios/plugins/check_nrpe';
  const args = ['-H', '127.0.0.1', '-c', 'check_corosync'];
  const { code, stdout } = await lab.exec(nodeid, plugin, args);
  const [title] = stdout.split(' |');
  return { code, title, isLate: performance.now() - began > 5_000 };
}

test('an agent runs the check as docs/monitoring.md configures it', async () => {
  for (const { nodeid, name } of lab.nodes) {
    const ok = { code: 0, title: `OK - ${name} sees no problems`, isLate: false };
    await expect.poll(() => ask(nodeid)).toEqual(ok);
  }

  lab.partition([1, 2], [3]);
  const missing = { code: 1, title: expect.stringContaining('node3 is missing') };
  await expect.poll(() => ask(1)).toMatchObject({ ...missing, isLate: false });
  const alone = { code: 2, title: 'CRITICAL - node3 has no quorum', isLate: false };
  await expect.poll(() => ask(3)).toEqual(alone);

  const silent = 'CRITICAL - Corosync on this node does not answer';
  lab.node(1).freeze();
  // On a busy machine, some answers are late.
  await expect.poll(() => ask(1)).toEqual({ code: 2, title: silent, isLate: false });
  await lab.node(2).kill();
  await expect.poll(() => ask(2)).toEqual({ code: 2, title: silent, isLate: false });
});

test('the line for sudo allows nothing else', async () => {
  const sudo = 'sudo -n -u corosync-exporter corosync-exporter';
  const command = `cd / && exec setpriv --reuid=nagios --regid=nagios --clear-groups ${sudo}`;
  const errors = async (args: string) =>
    (await lab.exec(3, 'bash', [...installed, 'sh', '-c', `${command} ${args}`]))
      .stderr;
  expect(await errors('check')).toBe('');
  for (const args of ['check --demo', 'may-reboot', '--once'])
    expect(await errors(args)).toContain('password');
});
