import { COROSYNC_CONF, exchangesReports, withCluster } from './cluster.ts';
import type { Machine } from './machine.ts';
import { findPackage } from './releases.ts';
import { assertMatch, step } from './steps.ts';

const CONFIG_FILE = '/etc/corosync/corosync.conf';

const addToTotem = (line: string): string =>
  COROSYNC_CONF.replace('version: 2', `$&\n  ${line}`);

/** Saves the next step of `CorosyncDown` as a script, once that check reports a failed start. */
function saveNextStep(node: Machine): void {
  const [problem = ''] =
    /^corosync_health_check_info\{check="CorosyncDown".*/m.exec(node.get('/metrics')) ??
    [];
  assertMatch(problem, /has exited/);
  const [, command = ''] = /command="(.*)"/.exec(problem) ?? [];
  node.write('/root/next-step', command);
}

/** Checks that the next step after a failed start of Corosync shows the cause, in a real journal. */
export async function testFailedStarts(): Promise<void> {
  console.log('Failed starts of Corosync');
  await withCluster('bookworm', async (cluster) => {
    const [one, two] = cluster;
    for (const node of cluster) {
      node.copy(findPackage('deb'), '/root/exporter.deb');
      node.sh('apt-get install --yes /root/exporter.deb');
    }
    await step('the exporters exchange reports', () => exchangesReports(cluster));

    // With udpu, a name that resolves to the loopback keeps Corosync from its first membership.
    two.sh('systemctl stop pacemaker corosync');
    two.write('/etc/hosts', '127.0.0.1 localhost\n10.0.0.1 node1\n127.0.1.1 node2\n');
    // No interface has that address, so Corosync finds its node by the name of the machine.
    two.write(
      CONFIG_FILE,
      addToTotem('transport: udpu')
        .replace('name: node2', `name: ${two.sh('uname -n').trim()}`)
        .replace('10.0.0.2', 'node2'),
    );
    two.sh('systemctl start corosync || true');
    await step('the failed start is reported', () => saveNextStep(two));
    await step('its step shows the wrong address, and no refusal', () => {
      const log = two.sh('bash /root/next-step');
      assertMatch(log, /adding new UDPU member \{127\.0\.1\.1\}/);
      assertMatch(two.sh('journalctl -u corosync -n 30'), /Denied connection/);
      return !log.includes('Denied connection');
    });

    one.write(CONFIG_FILE, addToTotem('config_version: 2'));
    one.sh('corosync-cfgtool -R');
    two.write(CONFIG_FILE, addToTotem('config_version: 1'));
    two.sh('systemctl start corosync || true');
    await step('the same step shows an outdated config_version', () =>
      assertMatch(two.sh('bash /root/next-step'), /Received config version \(2\)/),
    );
  });
}
