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
  const disk = `${machine.root}-disk`;
  const show = (property: string) =>
    machine.sh(`systemctl show corosync-exporter --value -p ${property}`).trim();
  const expectNoRestart = async (fault: string) => {
    const pid = show('MainPID');
    for (const end = Date.now() + FAULT_DURATION_MS; Date.now() < end;) {
      machine.get('/metrics');
      await sleep(5_000);
    }
    await step(`the exporter keeps running ${fault}`, () => show('MainPID') === pid);
  };
  try {
    machine.copy(findPackage('deb'), '/root/exporter.deb');
    mountNewDisk(disk, `${machine.root}/root/disk.img`);
    await machine.boot(`--bind=${disk}:${STATE_DIRECTORY}:idmap`);
    machine.sh('apt-get install --yes /root/exporter.deb');
    await step('the exporter connects', () => isUp(machine));
    machine.sh('systemctl daemon-reload');
    assertMatch(show('WatchdogUSec'), /^1min 30s$/);

    run('fsfreeze', '--freeze', disk);
    try {
      machine.sh('systemctl kill --signal=STOP corosync');
      // The hog shares one core with the exporter, so that the other cores remain free.
      machine.sh(`taskset --all-tasks --cpu-list --pid 0 ${show('MainPID')}`);
      machine.sh(
        'systemd-run --unit=hog --nice=5 taskset --cpu-list 0 sha1sum /dev/zero',
      );
      await expectNoRestart('with a frozen Corosync, a hanging disk and a busy core');
      // Both faults have reached the exporter: state D is a thread that waits for the disk.
      assertMatch(machine.get('/metrics'), /^corosync_up 0$/m);
      assertMatch(machine.sh(`cat /proc/${show('MainPID')}/task/*/stat`), /\) D /);
      machine.sh('systemctl stop hog; systemctl kill --signal=CONT corosync');
    } finally {
      run('fsfreeze', '--unfreeze', disk);
    }
    await step('the exporter recovers', () => isUp(machine));

    const pid = show('MainPID');
    // The restart takes longest if the exporter hangs just after a keep-alive.
    const readKeepAliveTime = () => show('WatchdogTimestampMonotonic');
    const lastKeepAlive = readKeepAliveTime();
    await step('a keep-alive arrives', () => readKeepAliveTime() !== lastKeepAlive);
    const suspendedAtMs = Date.now();
    machine.sh(`kill -STOP ${pid}`);
    const getSeconds = () => Math.round((Date.now() - suspendedAtMs) / 1000);
    while ([pid, '0'].includes(show('MainPID')) && getSeconds() < 120)
      await sleep(1_000);
    await step('the exporter connects again', () => isUp(machine));
    if (getSeconds() >= 120) throw new Error('The restart took two minutes or more');
    assertMatch(machine.sh('journalctl --unit=corosync-exporter'), /Watchdog timeout/);
    console.log(`  ok  a suspended exporter is back after ${getSeconds()} s`);
  } finally {
    await machine.shutDown();
    run('sh', '-c', 'umount "$0"; rmdir "$0" || true', disk);
    await machine.destroy();
  }
}

/**
 * Mounts a new file system that can be frozen. It must be outside the machine's root, because
 * systemd-nspawn cannot map the user IDs of a root with a mount below it.
 */
function mountNewDisk(directory: string, image: string): void {
  run('mkfs.ext4', '-q', image, '16M');
  run('mount', '--mkdir', '-o', 'loop', image, directory);
}
