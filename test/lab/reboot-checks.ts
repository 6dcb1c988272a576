import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Lab } from './lab.ts';
import type { CommandResult } from './processes.ts';
import { buildRelease, type Release } from './releases.ts';

/** The check of an operator who trusts the promotion scores, as in docs/updates.md. */
export const TRUST_THE_SCORES = '#!/bin/sh\n# Trust the promotion scores.\nexit 0\n';

// The command gets a copy of /etc, because the mount point must not be created on this machine.
const MOUNT_AND_EXEC = `
  mkdir -p "$0" "$0-etc" && mount -t tmpfs tmpfs "$0-etc" && cp -a /etc/. "$0-etc" &&
  mkdir -p "$0-etc/corosync-exporter" && mount --bind "$0" "$0-etc/corosync-exporter" &&
  mount --rbind "$0-etc" /etc && exec env "$@"`;

const getSettingsDirectory = (lab: Lab): string => join(lab.directory, 'settings');

/** Gives all nodes a check of the operator, and returns its path on this machine. */
export function writeOwnCheck(lab: Lab, resource: string, script: string): string {
  const directory = join(getSettingsDirectory(lab), 'reboot-checks');
  mkdirSync(directory, { recursive: true, mode: 0o755 });
  writeFileSync(join(directory, resource), script, { mode: 0o755 });
  return join(directory, resource);
}

/** Runs `may-reboot` as root on a node, with the shipped checks and those of `writeOwnCheck`. */
export const runMayRebootWithChecks = (
  lab: Lab,
  nodeid: number,
  args: readonly string[],
  release: Release = 'current',
): Promise<CommandResult> =>
  lab.exec(nodeid, 'sh', [
    '-c',
    MOUNT_AND_EXEC,
    getSettingsDirectory(lab),
    `STATE_DIRECTORY=${lab.node(nodeid).stateDir}`,
    release === 'current' ? installAsRoot(lab) : buildRelease(release).exporter,
    'may-reboot',
    ...args,
  ]);

/** Copies the build, because the shipped checks do not run from a checkout of another user. */
function installAsRoot(lab: Lab): string {
  const [source, target] = [
    join(import.meta.dirname, '../..'),
    join(lab.directory, 'package'),
  ];
  if (!existsSync(target)) {
    mkdirSync(target);
    execFileSync('cp', ['-r', 'dist', 'config', 'package.json', target], {
      cwd: source,
    });
    execFileSync('chmod', ['-R', 'go-w', target]);
    symlinkSync(join(source, 'node_modules'), join(target, 'node_modules'));
  }
  return join(target, 'dist/exporter/main.js');
}
