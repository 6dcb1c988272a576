import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { parseCommandLine } from '../../exporter/cli/arguments.ts';
import { formatRebootAnswer } from '../../exporter/cli/may-reboot/command.ts';
import { getReleasedFilePath, PAST_RELEASES } from '../support/releases.ts';

const STOP_COMMAND = 'ha-manager set vm:101 --state stopped   # stops the guest';

const RELEASED_PLAYBOOKS = PAST_RELEASES.map((release) =>
  getReleasedFilePath(release, 'update-cluster.yml'),
);

test.each(RELEASED_PLAYBOOKS)(
  '%s takes the lock, and runs only the stop commands of an approval',
  (path) => {
    const plays: { tasks: { command?: string; loop?: string; when?: string }[] }[] =
      parse(readFileSync(path, 'utf8'));
    const tasks = plays.flatMap((play) => play.tasks);
    const requests = tasks
      .filter(({ when }) => when === undefined)
      .flatMap(({ command }) => command ?? [])
      .map((command) => parseCommandLine(command.split(' ').slice(1)))
      .filter(({ action }) => action === 'may-reboot');
    expect(requests[0]).toMatchObject({ json: false });
    for (const request of requests)
      expect(request).toMatchObject({ dryRun: false, release: false });

    const lines = formatRebootAnswer({
      yes: true,
      reason: `node1 may reboot. vm:101 will be down until it returns.\n${STOP_COMMAND}`,
      lockExpiresAt: '2026-12-26T10:52:07.412Z',
      unmanagedGuests: 2,
      services: [{ name: 'ha-manager', effect: 'moves', node: '\nha-manager' }],
      assumptions: ['ha-manager'],
      unproven: ['ha-manager'],
      notChecked: ['ha-manager', 'a name with\nha-manager in it'],
    }).split('\n');
    expect(lines).toContain('2 guests outside HA will stop if the node reboots.');
    // Apart from these loops, the released playbooks read only the exit status.
    for (const loop of tasks.flatMap((task) => task.loop ?? [])) {
      const [, pattern] = /stdout_lines \| select\('match', '(.+)'\)/.exec(loop) ?? [];
      expect(lines.filter((line) => new RegExp(`^${pattern}`).test(line))).toEqual([
        STOP_COMMAND,
      ]);
    }
  },
);

test.each(RELEASED_PLAYBOOKS)(
  '%s recognizes an approval after which a former primary does not rejoin',
  (path) => {
    const playbook = readFileSync(path, 'utf8');
    const [, pattern] =
      /when: approval.stdout_lines \| select\('match', '(.+?)'\)/.exec(playbook) ?? [];
    const isRecognized = (notRejoining: readonly string[]): boolean =>
      new RegExp(`^${pattern}`, 'm').test(
        formatRebootAnswer({ yes: true, reason: '', notRejoining }),
      );
    expect([isRecognized(['db']), isRecognized([])]).toEqual([true, false]);
  },
);
