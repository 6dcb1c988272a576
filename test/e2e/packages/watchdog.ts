import { setTimeout as sleep } from 'node:timers/promises';
import { isUp } from './lifecycle.ts';
import { Machine } from './machine.ts';
import { findPackage } from './releases.ts';
import { assertMatch, run, step } from './steps.ts';
import type { Suite } from './systems.ts';

const STATE_DIRECTORY = '/var/lib/corosync-exporter';
/** Longer than the watchdog's timeout of 90 s. */
const FAULT_DURATION_MS = 100_000;

/** Tests that systemd restarts a hung exporter, but not one whose surroundings hang. */
export async function testWatchdog(suite: Suite): Promise<void> {
  console.log(`The watchdog on ${suite}`);
  const machine = new Machine(suite, 'minimal');
  const show = (property: string) =>
    machine.sh(`systemctl show corosync-exporter --value -p ${property}`).trim();
  const expectNoRestart = async (fault: string) => {
    const pid = show('MainPID');
    for (const end = Date.now() + FAULT_DURATION_MS; Date.now() < end; ) {
      machine.get('/metrics');
      await sleep(5_000);
    }
    await step(`the exporter keeps running ${fault}`, () => show('MainPID') === pid);
  };
  try {
    machine.copy(findPackage('deb'), '/root/exporter.deb');
    const disk = mountOwnDisk(machine);
    await machine.boot();
    machine.sh('apt-get install --yes /root/exporter.deb');
    await step('the exporter connects', () => isUp(machine));
    machine.sh('systemctl daemon-reload');
    assertMatch(show('WatchdogUSec'), /^1min 30s$/);

    run('fsfreeze', '--freeze', disk);
    try {
      machine.sh('systemctl kill --signal=STOP corosync');
      machine.sh(
        `systemd-run --unit=hogs sh -c 'for i in $(seq $((8 * $(nproc)))); do sha1sum /dev/zero & done; wait'`,
      );
      await expectNoRestart('with a frozen Corosync, a hanging disk and CPU hogs');
      machine.sh('systemctl stop hogs; systemctl kill --signal=CONT corosync');
    } finally {
      run('fsfreeze', '--unfreeze', disk);
    }
    await step('the exporter recovers', () => isUp(machine));

    const pid = show('MainPID');
    const suspendedAtMs = Date.now();
    machine.sh(`kill -STOP ${pid}`);
    const getSeconds = () => Math.round((Date.now() - suspendedAtMs) / 1000);
    while ([pid, '0'].includes(show('MainPID')) && getSeconds() < 120)
      await sleep(1_000);
    await step('the exporter connects again', () => isUp(machine));
    if (getSeconds() >= 120) throw new Error('The restart took two minutes or more');
    console.log(`  ok  a suspended exporter is back after ${getSeconds()} s`);
  } finally {
    await machine.shutDown();
    run('sh', '-c', 'umount "$0" || true', machine.root + STATE_DIRECTORY);
    await machine.destroy();
  }
}

/** Puts the state directory on a file system that can be frozen, and returns its path on the host. */
function mountOwnDisk({ root }: Machine): string {
  const [image, directory] = [`${root}/root/state.img`, root + STATE_DIRECTORY];
  run('mkfs.ext4', '-q', image, '16M');
  run('mount', '--mkdir', '-o', 'loop', image, directory);
  return directory;
}
