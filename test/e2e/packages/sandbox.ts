// Tests the features that depend on what the hardened systemd units allow.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { HistoryStore } from '../../../exporter/history/storing/store.ts';
import { type Cluster, exchangesReports } from './cluster.ts';
import type { Machine } from './machine.ts';
import { assertMatch, step } from './steps.ts';

const HELPER = 'corosync-exporter-pacemaker';

/**
 * Logs the limits and the output of each call of corosync-cmapctl. The helper
 * ignores a failure of both the call and prlimit(2), so its results would not show one.
 */
const CMAPCTL_WRAPPER = `#!/bin/sh
{ id -un; cat /proc/self/limits; /usr/sbin/corosync-cmapctl "$@" 2>&1; } | logger --tag cmapctl-wrapper
exec /usr/sbin/corosync-cmapctl "$@"
`;

/** Checks that the helper on node1 predicts within its resource limits, and reads the nodelist. */
export async function testPrediction(machine: Machine): Promise<void> {
  // This directory comes first in the PATH of a service.
  const wrapper = '/usr/local/sbin/corosync-cmapctl';
  machine.write(wrapper, CMAPCTL_WRAPPER);
  machine.sh(`chmod 755 ${wrapper}`);
  const isReady = (value: number) =>
    new RegExp(`^pacemaker_failover_ready\\{.*resource="web".*\\} ${value}$`, 'm');
  machine.sh('crm_resource --resource web --ban --node node2');
  await step('the helper predicts that a banned resource cannot fail over', () =>
    assertMatch(machine.get('/metrics'), isReady(0)),
  );
  machine.sh('crm_resource --resource web --clear');
  await step('the helper predicts that it can fail over without the ban', () =>
    assertMatch(machine.get('/metrics'), isReady(1)),
  );
  await step('the status page shows the prediction', () =>
    assertMatch(machine.get('/'), />web<\/th>\s*<td.*>can fail over<\/td>/),
  );
  machine.sh(`rm ${wrapper}`);

  const readCalls = () =>
    machine.sh('journalctl --output=cat --identifier=cmapctl-wrapper');
  await step('the helper reads the nodelist with corosync-cmapctl', () =>
    assertMatch(
      readCalls(),
      /^hacluster$.*nodeid \(u32\) = 1$.*nodeid \(u32\) = 2$.*nodelist.node.2.ring0_addr\. Error CS_ERR_NOT_EXIST$/ms,
    ),
  );
  await step('a prediction has limits on CPU time, memory and core dumps', () =>
    assertMatch(
      readCalls(),
      /Max cpu time +\d+ +\d+ .*Max data size +536870912 +536870912 .*Max core file size +0 +0 /s,
    ),
  );
  await step('the helper itself has a memory limit', () =>
    assertMatch(
      machine.sh(
        `cat /proc/$(systemctl show --value --property=MainPID ${HELPER})/limits`,
      ),
      /Max data size +1073741824 +1073741824 /,
    ),
  );
}

/** Checks that the running Pacemaker helper has logged nothing, and has never crashed. */
export async function testHelperJournal(machine: Machine): Promise<void> {
  const show = (property: string) =>
    machine.sh(`systemctl show --value --property=${property} ${HELPER}`).trim();
  await step('the journal of the helper has no errors', () => {
    const output = `_SYSTEMD_INVOCATION_ID=${show('InvocationID')} _TRANSPORT=stdout`;
    assertMatch(machine.sh(`journalctl --quiet --output=cat ${output}`), /^$/);
    assertMatch(`${show('ActiveState')} ${show('NRestarts')}`, /^active 0$/);
  });
}

/** The commands need the sockets of the exporter and of pacemaker-status to work in the systemd sandboxes. */
export async function testCommands(cluster: Cluster): Promise<void> {
  const [one, two] = cluster;
  const runWithStatus = (machine: Machine, command: string): string =>
    machine.sh(`${command}; echo "status $?"`);
  await step('the exporter serves the alert reference and the runbooks', () => {
    assertMatch(one.get('/docs/alerts'), /id="corosyncquorumlost"/);
    assertMatch(one.get('/docs/metrics'), /id="dispatch-error-codes"/);
    assertMatch(one.get('/docs/runbooks'), /id="end-maintenance"/);
  });
  // Only the running exporter has the event history that this alert needs.
  for (const user of ['root', 'corosync-exporter'])
    await step(`check as ${user} queries the running exporter`, () =>
      assertMatch(
        runWithStatus(one, `runuser -u ${user} -- corosync-exporter check`),
        /^WARNING - [^\n]*\[CorosyncNodeVanished\].*status 1/s,
      ),
    );

  const mayReboot = (machine: Machine) =>
    runWithStatus(machine, 'corosync-exporter may-reboot');
  await step('one node may reboot', () =>
    assertMatch(mayReboot(two), /node2 may reboot.*status 0/s),
  );
  await step('the other node has to wait for the lock', () =>
    assertMatch(mayReboot(one), /node2 holds the reboot lock.*status 1/s),
  );
  one.sh('systemctl kill --signal=STOP corosync-exporter-pacemaker');
  await step('an approval needs a fresh status from pacemaker-status', () =>
    assertMatch(mayReboot(two), /Pacemaker did not respond in time.*status 1/s),
  );
  one.sh('systemctl kill --signal=CONT corosync-exporter-pacemaker');
  // CorosyncDown does not fire for a node that holds the lock.
  await step('the lock is released', () =>
    two.sh('corosync-exporter may-reboot --release'),
  );
}

/** At SIGTERM, the exporter asks systemd whether the whole node is shutting down. */
export async function testShutdownDetection(cluster: Cluster): Promise<void> {
  const [one, two] = cluster;
  const file = join(two.root, 'var/lib/corosync-exporter', 'story');
  const wasNodeShutdown = () =>
    new HistoryStore(readFileSync(file, 'utf8')).localRecords.at(-1)?.exitedForShutdown;
  two.sh('systemctl stop corosync-exporter');
  await step(
    'the exporter records that only its service stopped',
    () => wasNodeShutdown() === false,
  );
  two.sh('systemctl start corosync-exporter');
  await step('the exporters exchange reports again', () => exchangesReports(cluster));
  await two.shutDown();
  await step(
    'the exporter records that its node is shutting down',
    () => wasNodeShutdown() === true,
  );
  await step('the other node reports a clean shutdown', () =>
    assertMatch(one.get('/'), /Corosync stopped on node2/),
  );
}
