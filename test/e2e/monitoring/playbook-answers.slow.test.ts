// @module-tag soak/integrations

import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { formatStopGuestCommand } from '../../../exporter/collectors/proxmox/commands.ts';
import { tempDir } from '../../support/temp-dir.ts';

/** Runs the tasks that read the first answer of `may-reboot`, with mocks that log their arguments. */
function runTasks(answer: { yes: boolean }) {
  const directory = mkdtempSync(join(tempDir, 'playbook-'));
  const log = join(directory, 'log');
  writeFileSync(join(directory, 'answer'), JSON.stringify(answer));
  const mock = (name: string, body = '') =>
    writeFileSync(
      join(directory, name),
      `#!/bin/sh\necho ${name} "$@" >>${log}\n${body}`,
      { mode: 0o755 },
    );
  mock('corosync-exporter', `cat ${directory}/answer; exit ${answer.yes ? 0 : 1}`);
  mock('ha-manager');
  const { vars, tasks } = parse(readFileSync('config/update-cluster.yml', 'utf8')).at(
    -1,
  );
  const selected = tasks
    .filter((task) =>
      /approval|decision|pinned_guests|release is/.test(stringify(task)),
    )
    .map((task) => (task.retries ? { ...task, retries: 1, delay: 0 } : task));
  const playbook = join(directory, 'playbook.yml');
  writeFileSync(
    playbook,
    stringify([{ hosts: 'all', gather_facts: false, vars, tasks: selected }]),
  );
  const { status, stdout } = spawnSync(
    'ansible-playbook',
    ['--inventory=node1,', '--connection=local', playbook],
    {
      encoding: 'utf8',
      env: { ...process.env, PATH: `${directory}:${process.env.PATH}` },
    },
  );
  return { status, stdout, commands: readFileSync(log, 'utf8').trim().split('\n') };
}

const ASK = 'corosync-exporter may-reboot --json';

test('the playbook stops the pinned guests and starts them again, and runs no text of the answer', () => {
  const services = [
    { name: 'vm:101', effect: 'down', stopCommand: 'ha-manager other' },
    { name: '--help', effect: 'down', stopCommand: formatStopGuestCommand('--help') },
    { name: 'ha-manager {{ 1 / 0 }}', effect: 'moves', node: 'node2' },
  ];
  const { status, stdout, commands } = runTasks({
    yes: true,
    reason: '{{ 1 / 0 }}',
    services,
  });
  expect(status, stdout).toBe(0);
  expect(commands).toEqual([
    ASK,
    'ha-manager set vm:101 --state stopped',
    'ha-manager set vm:101 --state started',
  ]);
});

test('the playbook releases the lock and stops, if a former primary would not rejoin', () => {
  const { status, stdout, commands } = runTasks({
    yes: true,
    reason: '',
    notRejoining: ['db\u009b'],
  });
  expect(status).not.toBe(0);
  expect(stdout).toContain('Does not rejoin: db?.');
  expect(commands).toEqual([ASK, 'corosync-exporter may-reboot --release']);
});

test('the playbook shows the reason and the next step of a refusal', () => {
  const refusal = {
    yes: false,
    reason: 'Do not reboot node1.\u009b2J',
    nextStep: 'crm_mon --one-shot',
    unproven: ['whether db can do without node1'],
  };
  const { status, stdout, commands } = runTasks(refusal);
  expect(status).not.toBe(0);
  expect(stdout).toContain('Do not reboot node1.?2J');
  expect(stdout).toContain(`Next step: ${refusal.nextStep}`);
  expect(stdout).toContain(`Not proven: ${refusal.unproven[0]}`);
  expect(new Set(commands)).toEqual(new Set([ASK]));
});
