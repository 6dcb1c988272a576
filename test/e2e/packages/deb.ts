import { deepStrictEqual } from 'node:assert/strict';
import { join } from 'node:path';
import { findDeadLinks } from '../../support/links.ts';
import type { PastRelease } from '../../support/releases.ts';
import { isUp, testRefusedUpgrade, testRemoval, testUpgrades } from './lifecycle.ts';
import { Machine } from './machine.ts';
import { canUpgradeFrom, findPackage } from './releases.ts';
import { assertMatch, step } from './steps.ts';
import type { Suite, Variant } from './systems.ts';

const HISTORY_FILE = join('/var/lib/corosync-exporter', 'story');

/** Installs, upgrades and removes the deb on a single node. */
export async function testDeb(
  suite: Suite,
  variant: Variant,
  release: PastRelease,
): Promise<void> {
  console.log(`The deb on ${suite}`);
  const machine = new Machine(suite, variant, { keepsDebianNodejs: true });
  try {
    machine.copy(findPackage('deb'), '/root/exporter.deb');
    await machine.boot();
    const install = 'apt-get install --yes /root/exporter.deb';
    const remove = 'apt-get remove --yes corosync-exporter';
    await testNodejsDependency(machine, install);
    if (canUpgradeFrom(release)) {
      machine.sh('apt-get purge --yes corosync-exporter');
      machine.copy(findPackage('deb', release), '/root/earlier.deb');
      const commands = {
        install: 'apt-get install --yes /root/earlier.deb',
        upgrade: install,
        remove,
      };
      await testRefusedUpgrade(machine, commands, {
        breakNodejs: 'mv /usr/bin/node /root',
        repairNodejs: 'mv /root/node /usr/bin',
        reason: /needs Node.js 26 or later/,
      });
      await testUpgrades(machine, commands);
    }
    machine.sh('apt-get purge --yes corosync-exporter');
    await step(
      'a purge leaves nothing in /etc',
      () => machine.sh('find /etc -name "corosync-exporter*"') === '',
    );

    machine.forbidUserNamespaces();
    // Unpacks twice, as happens when a dependency was missing at the first attempt.
    machine.sh(
      'dpkg --unpack /root/exporter.deb; dpkg --unpack /root/exporter.deb; dpkg --configure corosync-exporter',
    );
    await step('the exporter connects without user namespaces', () => isUp(machine));
    await step('the installed manual has no dead links', () =>
      deepStrictEqual(
        findDeadLinks(join(machine.root, 'usr/share/doc/corosync-exporter')),
        [],
      ),
    );
    await step(
      "the package omits the developers' pages",
      () => !machine.sh('dpkg --listfiles corosync-exporter').includes('development'),
    );
    const pacemaker = variant === 'full';
    await step(
      pacemaker ? 'Pacemaker is responding' : 'the Pacemaker helper is inactive',
      () => {
        const isResponding = machine
          .sh('curl -s localhost:15405/metrics')
          .includes('\npacemaker_up 1\n');
        const service = machine
          .sh('systemctl is-active corosync-exporter-pacemaker || true')
          .trim();
        return (
          isResponding === pacemaker && service === (pacemaker ? 'active' : 'inactive')
        );
      },
    );
    await step('doctor finds no fault', () =>
      machine.sh('corosync-exporter doctor').includes('can work on this node'),
    );
    await testCopiedAccessFile(machine);
    await step(
      'the installation did not reload Corosync',
      () => !machine.sh('journalctl -u corosync').includes('reload requested'),
    );
    machine.sh('systemctl restart corosync');
    await step('the exporter reconnects after a restart of Corosync', () =>
      isUp(machine),
    );
    machine.sh('systemctl kill -s KILL corosync-exporter');
    await step('systemd restarts the exporter after a crash', () => isUp(machine));
    await step('the history file records the outage of Corosync', () => {
      return machine.sh(`cat ${HISTORY_FILE}`).includes('"kind":"down"');
    });
    await step('the Proxmox VE helper is inactive without Proxmox VE', () => {
      return (
        machine.sh('systemctl is-active corosync-exporter-proxmox || true') ===
        'inactive\n'
      );
    });
    machine.sh(
      'echo "nonsense: 1" >> /etc/corosync-exporter/exporter.yml; systemctl restart corosync-exporter; sleep 3',
    );
    await step(
      'systemd does not restart the exporter after a configuration error',
      () => {
        const { groups } =
          /NRestarts=(?<restarts>\d+).*ExecMainStatus=(?<status>\d+)/s.exec(
            machine.sh(
              'systemctl show corosync-exporter -p NRestarts -p ExecMainStatus',
            ),
          ) as RegExpExecArray;
        return (
          groups?.status === '2' &&
          machine.sh('systemctl is-active corosync-exporter || true').includes('failed')
        );
      },
    );
    await testRemoval(machine, remove);
    machine.sh('apt-get purge --yes corosync-exporter');
  } finally {
    await machine.destroy();
  }
}

/** Installs the package on a node that has Debian's Node.js at first. */
async function testNodejsDependency(machine: Machine, install: string): Promise<void> {
  await step("apt refuses the package with Debian's Node.js", () =>
    assertMatch(machine.sh(`! ${install} 2>&1`), /Depends: nodejs \(>= 26\)/),
  );
  await step('dpkg refuses it before it unpacks a file', () =>
    machine.sh(
      '! dpkg --install /root/exporter.deb && ! test -e /usr/bin/corosync-exporter',
    ),
  );
  machine.sh(`${install} /root/nodejs.deb`);
  await step('the installation succeeds together with that of Node.js', () =>
    machine.get('/metrics').includes(`node_version="${process.versions.node}"`),
  );
}

/** Replaces the access file with that of a node whose group has another ID, and repairs it. */
async function testCopiedAccessFile(machine: Machine): Promise<void> {
  machine.sh("sed -i 's/gid: .*/gid: 100/' /etc/corosync/uidgid.d/corosync-exporter");
  const output = machine.sh('! corosync-exporter doctor');
  const [, remedy] =
    /^FAIL .* admits group 100 \(users\).*\n.*\n +Next step: (.*)/m.exec(output) ?? [];
  await step(
    'doctor reports an access file that admits another group',
    () => remedy !== undefined,
  );
  machine.sh(`${remedy}`);
  await step('its next step repairs the file', () =>
    machine.sh('corosync-exporter doctor'),
  );
}
