import { copyFileSync } from 'node:fs';
import { join } from 'node:path';
import { Machine } from './machine.ts';
import { buildRelease, findNewestFile } from './releases.ts';
import { step } from './steps.ts';

const HISTORY_FILE = join('/var/lib/corosync-exporter', 'story');

const isUp = (machine: Machine) =>
  machine.sh('curl -s localhost:15405/metrics').includes('\ncorosync_up 1\n');

/** The shell commands that install, upgrade and remove a package. */
type PackageCommands = Readonly<Record<'install' | 'upgrade' | 'remove', string>>;

async function testUpgrades(
  machine: Machine,
  { install, upgrade, remove }: PackageCommands,
): Promise<void> {
  const readPid = () =>
    machine.sh('systemctl show --property=MainPID corosync-exporter');
  machine.sh(install);
  await step('the exporter is connected before the upgrade', () => isUp(machine));
  const oldPid = readPid();
  machine.sh(upgrade);
  await step(
    'the upgrade restarts the exporter',
    () => isUp(machine) && readPid() !== oldPid,
  );
  machine.sh('systemctl is-enabled corosync-exporter-pacemaker');
  machine.sh("grep 'gid: [0-9]' /etc/corosync/uidgid.d/corosync-exporter");

  machine.sh(`${remove}; ${install}`);
  const settings = '/etc/corosync-exporter/exporter.yml';
  machine.sh(
    `cp ${settings} /root; echo 'nonsense: 1' >>${settings}; systemctl restart corosync-exporter`,
  );
  await step(
    'an invalid setting stops the exporter',
    () => machine.sh('systemctl is-failed corosync-exporter || true') === 'failed\n',
  );
  machine.sh(`cp /root/exporter.yml ${settings}; ${upgrade}`);
  await step('the upgrade starts a failed exporter again', () => isUp(machine));

  machine.sh(`${remove}; ${install}`);
  const files = `${settings} /etc/corosync/uidgid.d/corosync-exporter`;
  machine.sh(`echo '# mine' | tee ${files}; systemctl disable --now corosync-exporter`);
  machine.sh(upgrade);
  await step(
    'the upgrade keeps the settings and the uidgid file, and leaves a disabled service disabled',
    () => {
      const state = machine.sh(
        `cat ${files}; systemctl is-enabled corosync-exporter; systemctl is-active corosync-exporter || true`,
      );
      return state === '# mine\n# mine\ndisabled\ninactive\n';
    },
  );
  machine.sh(remove);
}

async function testRemoval(machine: Machine, remove: string): Promise<void> {
  machine.sh(`${remove}; systemctl restart corosync`);
  const gid = machine.sh('getent group corosync-exporter').split(':')[2];
  await step(
    'after the removal, Corosync starts and no longer grants access to the group',
    () => {
      return !new RegExp(`^uidgid.*gid.${gid} `, 'm').test(
        machine.sh('corosync-cmapctl'),
      );
    },
  );
}

/** Installs, upgrades and removes the deb, and the rpm if `extraPackages` includes rpm. */
export async function testPackages(
  suite: string,
  earlierCommit: string,
  extraPackages: string,
): Promise<void> {
  console.log(`Packages on ${suite}`);
  const machine = new Machine(suite, extraPackages);
  try {
    copyFileSync(
      findNewestFile('corosync-exporter_*.deb'),
      join(machine.root, 'root/exporter.deb'),
    );
    copyFileSync(
      findNewestFile('corosync-exporter-*.rpm'),
      join(machine.root, 'root/exporter.rpm'),
    );
    copyFileSync(
      findNewestFile(`${buildRelease(earlierCommit)}/corosync-exporter_*.deb`),
      join(machine.root, 'root/earlier.deb'),
    );
    await machine.boot();
    // The earlier unit needs this override to start in an unprivileged container.
    const override = '/run/systemd/system/corosync-exporter.service.d';
    machine.sh(
      `mkdir -p ${override}; printf '[Service]\\nPrivateUsers=no\\n' > ${override}/override.conf`,
    );
    const install = 'apt-get install --yes /root/exporter.deb';
    const remove = 'apt-get remove --yes corosync-exporter';
    await testUpgrades(machine, {
      install: 'apt-get install --yes /root/earlier.deb',
      upgrade: install,
      remove,
    });
    machine.sh('apt-get purge --yes corosync-exporter');
    await step(
      'a purge leaves nothing in /etc',
      () => machine.sh('find /etc -name "corosync-exporter*"') === '',
    );

    machine.sh(`rm -r ${override}`);
    machine.forbidUserNamespaces();
    // Unpacks twice, as happens when a dependency was missing at the first attempt.
    machine.sh(
      'dpkg --unpack /root/exporter.deb; dpkg --unpack /root/exporter.deb; dpkg --configure corosync-exporter',
    );
    await step('the exporter connects without user namespaces', () => isUp(machine));
    const pacemaker = extraPackages.includes('pacemaker');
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

    if (!extraPackages.includes('rpm')) return;
    // The rpm uses the same systemd and Corosync, so only its dependencies remain untested.
    const rpm = 'rpm --nodeps --install /root/exporter.rpm';
    await testUpgrades(machine, {
      install: rpm,
      upgrade: 'rpm --nodeps --upgrade --replacepkgs /root/exporter.rpm',
      remove: 'rpm --erase corosync-exporter',
    });
    machine.sh(rpm);
    await step('the exporter from the rpm is connected', () => isUp(machine));
    await step(
      'rpm finds all files unchanged',
      () => machine.sh('rpm --verify --nodeps corosync-exporter') === '',
    );
    await testRemoval(machine, 'rpm --erase corosync-exporter');
  } finally {
    await machine.destroy();
  }
}
