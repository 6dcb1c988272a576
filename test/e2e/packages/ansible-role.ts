import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { Machine } from './machine.ts';
import { findPackage } from './releases.ts';
import { assertMatch, step } from './steps.ts';
import type { Suite } from './systems.ts';

/** Runs the installation playbook on a machine, and returns its output, even if it fails. */
function runPlaybook(machine: Machine, variables: object, flags = ''): string {
  const all = { corosync_exporter_package: '/root/exporter.deb', ...variables };
  return machine.sh(
    `LC_ALL=C.UTF-8 HOME=/root ansible-playbook --inventory=localhost, --connection=local ${flags} --extra-vars='${JSON.stringify(all)}' /root/ansible/install.yml 2>&1 | cat`,
  );
}

/** Installs and configures the deb with the Ansible role, using Debian's Ansible. */
export async function testAnsibleRole(suite: Suite): Promise<void> {
  console.log(`The Ansible role on ${suite}`);
  const machine = new Machine(suite, 'full');
  const isUpAt = (port: number) =>
    machine.sh(`curl -s localhost:${port}/metrics`).includes('\ncorosync_up 1\n');
  const listenAt = (address: string) => ({
    corosync_exporter_settings: { web: { 'listen-address': address } },
  });
  try {
    machine.copy(findPackage('deb'), '/root/exporter.deb');
    cpSync('ansible', join(machine.root, 'root/ansible'), { recursive: true });
    await machine.boot();
    // A repository that fails must not stop the role. The machine has no network for others.
    machine.sh(
      'echo "deb file:/missing stable main" >/etc/apt/sources.list; ! apt-get update',
    );

    const withoutPackage = runPlaybook(machine, { corosync_exporter_package: '' });
    assertMatch(withoutPackage, /Set corosync_exporter_package.*failed=1/s);
    assertMatch(runPlaybook(machine, {}, '--check'), /changed=1 .*failed=0/);
    await step(
      'check mode installs nothing',
      () => machine.sh('ls /usr/bin').includes('corosync-exporter') === false,
    );

    assertMatch(runPlaybook(machine, {}), /failed=0/);
    await step('the role installs a working exporter', () => isUpAt(15405));
    assertMatch(runPlaybook(machine, listenAt(':15406')), /changed=2 .*failed=0/);
    await step('the role applies new settings', () => isUpAt(15406));
    for (const flags of ['', '--check'])
      assertMatch(
        runPlaybook(machine, listenAt(':15406'), flags),
        /changed=0 .*failed=0/,
      );

    assertMatch(
      runPlaybook(machine, listenAt('nonsense')),
      /listen-address.*failed=1/s,
    );
    machine.sh('systemctl restart corosync-exporter');
    await step('invalid settings do not replace the working ones', () => isUpAt(15406));
  } finally {
    await machine.destroy();
  }
}
