import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { HistoryStore } from '../../../exporter/history/store.ts';
import { Lab } from '../../lab/lab.ts';
import { Machine } from './machine.ts';
import { buildRelease, findNewestFile } from './releases.ts';
import { assertMatch, run, step } from './steps.ts';

/** The fields of an event in /api/v1/state that these tests use. */
interface ApiEvent {
  readonly kind: string;
  readonly time: number;
  readonly node?: { readonly id: number };
  readonly joined?: readonly { readonly id: number }[];
}

/** Upgrades a two-node Pacemaker cluster from an earlier release, one node at a time. */
export async function testCluster(suite: string, earlierCommit: string): Promise<void> {
  console.log(`A cluster on ${suite}`);
  const earlier = findNewestFile(
    `${buildRelease(earlierCommit)}/corosync-exporter_*.deb`,
  );
  const one = new Machine(suite, 'pacemaker,pacemaker-cli-utils,iproute2');
  copyFileSync(earlier, join(one.root, 'root/earlier.deb'));
  copyFileSync(
    findNewestFile('corosync-exporter_*.deb'),
    join(one.root, 'root/exporter.deb'),
  );
  writeFileSync(join(one.root, 'etc/corosync/corosync.conf'), COROSYNC_CONF);
  run('systemctl', `--root=${one.root}`, 'disable', 'corosync', 'pacemaker');
  const two = new Machine(one);
  try {
    for (const node of [one, two]) await node.boot();
    one.connect(two);
    for (const node of [one, two])
      node.sh('systemctl start pacemaker; apt-get install --yes /root/earlier.deb');
    await createResource(one);
    await testRollingUpgrade(one, two);
    await testCommands(one, two);
    await testShutdownDetection(one, two);
  } finally {
    for (const node of [one, two]) await node.destroy();
  }
}

const COROSYNC_CONF = `totem {
  version: 2
  cluster_name: lab
}
quorum {
  provider: corosync_votequorum
  two_node: 1
}
logging {
  to_syslog: yes
}
nodelist {
${[1, 2].map((id) => `  node {\n    nodeid: ${id}\n    name: node${id}\n    ring0_addr: 10.0.0.${id}\n  }`).join('\n')}
}
`;

const get = (machine: Machine, path: string): string =>
  machine.sh(`curl -s localhost:15405${path}`);

function hasBothReports(machine: Machine): boolean {
  const { views, pacemakerUp } = JSON.parse(get(machine, '/api/v1/state'));
  return Boolean(views[1]?.quorate && views[2]?.quorate && pacemakerUp);
}

/** Returns the failure of node2 from the event history of a machine, and all events. */
function readHistory(machine: Machine): {
  failure: ApiEvent | undefined;
  events: readonly ApiEvent[];
} {
  const events: readonly ApiEvent[] = JSON.parse(get(machine, '/api/v1/state')).changes;
  const failure = events.find(({ kind, node }) => kind === 'loss' && node?.id === 2);
  return { failure, events };
}

function hasFailureAndRejoin(machine: Machine): boolean {
  const { failure, events } = readHistory(machine);
  return events.some(
    ({ time, joined }) =>
      failure && time >= failure.time && joined?.some(({ id }) => id === 2),
  );
}

async function testRollingUpgrade(one: Machine, two: Machine): Promise<void> {
  const exchangeReports = () => hasBothReports(one) && hasBothReports(two);
  await step('the earlier exporters exchange reports', exchangeReports);
  two.sh('systemctl stop pacemaker; systemctl kill --signal=KILL corosync');
  await step('node1 records the failure of node2', () =>
    Boolean(readHistory(one).failure),
  );
  two.sh('systemctl start pacemaker');
  await step('they exchange reports again after node2 has rejoined', exchangeReports);
  await step('node1 records the rejoin', () => hasFailureAndRejoin(one));

  one.sh('apt-get install --yes /root/exporter.deb');
  await step('both versions exchange reports', exchangeReports);
  await step('the new exporter has the old history', () => hasFailureAndRejoin(one));
  await step('the new exporter predicts that the resource can fail over', () =>
    assertMatch(get(one, '/'), /<b>web<.*can fail over/s),
  );
  two.sh('apt-get install --yes /root/exporter.deb');
  await step('the new exporters exchange reports', exchangeReports);
  for (const node of [one, two])
    await step('the history has survived the upgrade', () => hasFailureAndRejoin(node));
}

/** The commands need the sockets of the exporter and of pacemaker-status to work in the systemd sandboxes. */
async function testCommands(one: Machine, two: Machine): Promise<void> {
  const runWithStatus = (machine: Machine, command: string): string =>
    machine.sh(`${command}; echo "status $?"`);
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
}

/** At SIGTERM, the exporter asks systemd whether the whole node is shutting down. */
async function testShutdownDetection(one: Machine, two: Machine): Promise<void> {
  const file = join(two.root, 'var/lib/corosync-exporter', 'story');
  const wasNodeShutdown = () =>
    new HistoryStore(readFileSync(file, 'utf8')).localRecords.at(-1)?.exitedForShutdown;
  two.sh('systemctl stop corosync-exporter');
  await step(
    'the exporter records that only its service stopped',
    () => wasNodeShutdown() === false,
  );
  two.sh('systemctl start corosync-exporter');
  await step(
    'the exporters exchange reports again',
    () => hasBothReports(one) && hasBothReports(two),
  );
  await two.shutDown();
  await step(
    'the exporter records that its node is shutting down',
    () => wasNodeShutdown() === true,
  );
  await step('the other node reports a clean shutdown', () =>
    assertMatch(get(one, '/'), /node2 was shut down/),
  );
}

async function createResource(machine: Machine): Promise<void> {
  const operations =
    '<operations><op id="check" name="monitor" interval="2s"/></operations>';
  const web = `<primitive id="web" class="ocf" provider="pacemaker" type="Dummy">${operations}</primitive>`;
  await step('Pacemaker runs a resource', () => {
    machine.sh('crm_attribute --name stonith-enabled --update false');
    machine.sh(
      `cibadmin --modify --allow-create --scope resources --xml-text '${web}'`,
    );
    return machine.sh('crm_mon --one-shot').includes('Started');
  });
}

/** Checks that an earlier exporter and this one exchange peer reports. */
export async function testMixedVersions(earlierCommit: string): Promise<void> {
  console.log('An earlier exporter beside this one');
  const lab = await Lab.up({ nodes: 2 });
  try {
    const programs = [
      `${buildRelease(earlierCommit)}/dist/exporter/main.js`,
      resolve('dist/exporter/main.js'),
    ];
    for (const [index, program] of programs.entries())
      lab.spawn(index + 1, program, [], { stdio: 'ignore' });
    for (const { nodeid } of lab.nodes) {
      await step(`node ${nodeid} has the reports of both nodes`, async () => {
        const { stdout } = await lab.exec(nodeid, 'curl', [
          '-s',
          'localhost:15405/api/v1/state',
        ]);
        const { views } = JSON.parse(stdout);
        return views[1]?.quorate && views[2]?.quorate;
      });
    }
  } finally {
    await lab.down();
  }
}
