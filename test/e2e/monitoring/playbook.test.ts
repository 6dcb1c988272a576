import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { parse } from 'yaml';

const plays: { tasks: { shell?: string }[] }[] = parse(
  readFileSync('config/update-cluster.yml', 'utf8'),
);
const scripts = plays.flatMap(({ tasks }) => tasks.flatMap(({ shell }) => shell ?? []));

/** Runs the script of a task. `mocks` defines shell functions that replace its commands. */
const runTask = (script: string, mocks: string) =>
  spawnSync('bash', ['-c', `${mocks}\n${script}`], { encoding: 'utf8' });

test.each([
  { active: 'corosync pacemaker', enabled: 'corosync pacemaker', status: 0 },
  // crmsh enables only pacemaker.service, which requires corosync.service.
  { active: 'corosync pacemaker', enabled: 'pacemaker', status: 0 },
  { active: 'corosync pacemaker', enabled: 'corosync', status: 1 },
  { active: 'corosync pacemaker', enabled: '', status: 1 },
  { active: 'corosync', enabled: 'corosync', status: 0 },
  { active: 'corosync', enabled: '', status: 1 },
])(
  'the boot check exits with $status if $active is active and $enabled is enabled',
  ({ active, enabled, status }) => {
    const systemctl = `systemctl() {
      case "$*" in *is-active*) units='${active}' ;; *) units='${enabled}' ;; esac
      [[ $units == *"\${@: -1}"* ]]
    }`;
    expect(runTask(scripts[0] ?? '', systemctl).status).toBe(status);
  },
);

/** Mocks a Proxmox VE node whose host name includes its domain. */
const mockProxmox = (status: string): string => `
  hostname() { if [ "$1" = -s ]; then echo node1; else echo node1.example.org; fi; }
  crm_standby() { echo off; }
  ha-manager() { if [ "$1" = status ]; then echo '${status}'; else echo "$@"; fi; }`;

const findScript = (text: string): string =>
  scripts.find((script) => script.includes(text)) ?? expect.fail(`no task has ${text}`);

test.each(['enable', 'disable'])(
  'node-maintenance %s gets the short host name',
  (verb) => {
    const { stdout } = runTask(findScript(`node-maintenance ${verb}`), mockProxmox(''));
    expect(stdout).toBe(`crm-command node-maintenance ${verb} node1\n`);
  },
);

test('maintenance mode and remaining guests are found by the short host name', () => {
  const inMaintenance = mockProxmox('lrm node1 (maintenance mode, Sat Dec 26 2026)');
  expect(runTask(findScript('(maintenance'), inMaintenance).status).toBe(0);
  const waitForGuests = (node: string) =>
    runTask(findScript('relocate'), mockProxmox(`service vm:100 (${node}, started)`));
  expect(waitForGuests('node1').status).toBe(1);
  expect(waitForGuests('node2').status).toBe(0);
});
