import { deepStrictEqual } from 'node:assert/strict';
import { Machine } from './machine.ts';
import { findPackage } from './releases.ts';
import { assertMatch, step } from './steps.ts';
import type { Suite } from './systems.ts';

const DIRECTORY = '/run/corosync-exporter';
const PACEMAKER_HELPER = 'corosync-exporter-pacemaker';
/** Each of these helpers has one file, with this name. */
const OTHER_HELPERS = ['drbd', 'proxmox'];

/** Like a container, the exporter gets a /run of its own, with the helpers' directory as a volume. */
const CONTAINER_MOUNTS = `[Service]
TemporaryFileSystem=/run
BindReadOnlyPaths=${DIRECTORY}
WatchdogSec=0
`;

/** Stops and starts the three helpers beside an exporter that has mounted their directory. */
export async function testHelperRestarts(suite: Suite): Promise<void> {
  console.log(`Restarts of the helpers on ${suite}`);
  const machine = new Machine(suite, 'full');
  try {
    machine.copy(findPackage('deb'), '/root/exporter.deb');
    await machine.boot();
    // The units of the other helpers start only if these programs exist.
    machine.sh('touch /usr/sbin/drbdsetup /usr/bin/pmxcfs');
    machine.sh('apt-get install --yes /root/exporter.deb');
    const dropIns = '/etc/systemd/system/corosync-exporter.service.d';
    machine.sh(`mkdir ${dropIns}`);
    machine.write(`${dropIns}/container.conf`, CONTAINER_MOUNTS);
    machine.sh('systemctl daemon-reload; systemctl restart corosync-exporter');
    await testStopsAndStarts(machine);
    await testCrashWithoutPacemaker(machine);
  } finally {
    await machine.destroy();
  }
}

async function testStopsAndStarts(machine: Machine): Promise<void> {
  const readsPacemaker = () => machine.get('/metrics').includes('\npacemaker_up 1\n');
  await step('the exporter reads Pacemaker through the mount', readsPacemaker);
  const pid = machine.sh('systemctl show --value --property=MainPID corosync-exporter');
  const mount = `/proc/${pid.trim()}/root${DIRECTORY}`;
  const listFiles = (): string[] => machine.sh(`ls -A ${mount}`).match(/.+/g) ?? [];

  for (const signal of ['TERM', 'KILL']) {
    machine.sh(`touch ${DIRECTORY}/private/shadow.cib`);
    machine.sh(`systemctl kill --signal=${signal} ${PACEMAKER_HELPER}`);
    machine.sh(`systemctl stop ${PACEMAKER_HELPER}`);
    await step(`after SIG${signal}, only the files of the other helpers remain`, () =>
      deepStrictEqual(listFiles(), OTHER_HELPERS),
    );
    await step('the exporter reports the missing helper', () =>
      assertMatch(machine.get('/metrics'), /pacemaker has published no status/),
    );
    machine.sh(`systemctl start ${PACEMAKER_HELPER}`);
    await step('the exporter reads Pacemaker again', readsPacemaker);
  }

  machine.sh("systemctl stop 'corosync-exporter-*'");
  await step('the three stopped helpers leave no file', () =>
    deepStrictEqual(listFiles(), []),
  );
  for (const name of OTHER_HELPERS) {
    machine.sh(`systemctl start corosync-exporter-${name}`);
    await step(`the file ${name} returns`, () => listFiles().includes(name));
  }
  machine.sh(`systemctl start ${PACEMAKER_HELPER}`);
  await step('the exporter reads Pacemaker again', readsPacemaker);
}

async function testCrashWithoutPacemaker(machine: Machine): Promise<void> {
  const assertDown = () => assertMatch(machine.get('/metrics'), /^pacemaker_up 0$/m);
  const hasStatus = () => machine.sh(`ls ${DIRECTORY}`).includes('status.xml');
  machine.sh('systemctl stop pacemaker');
  await step('a stopped Pacemaker is down', assertDown);
  machine.sh(`systemctl kill --signal=KILL ${PACEMAKER_HELPER}`);
  await step('a crash of the helper deletes the status', () => !hasStatus());
  const results = new Set<string | undefined>();
  await step('systemd restarts the helper', () => {
    results.add(/^pacemaker_up .*/m.exec(machine.get('/metrics'))?.[0]);
    return hasStatus();
  });
  deepStrictEqual([...results], ['pacemaker_up 0']);
}
