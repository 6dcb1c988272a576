import { execFileSync } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Exporter, withStateDir } from '../lab/exporter.ts';
import type { Lab } from '../lab/lab.ts';
import { Pacemaker } from '../lab/pacemaker.ts';
import { startQdevice } from '../lab/qdevice.ts';
import { Sbd } from '../lab/sbd.ts';
import { boot, cutPower, type Equipment, type Site } from '../lab/site.ts';

export interface Fault extends Equipment {
  readonly name: string;
  /** Also with one scrape a minute. */
  readonly slowly?: boolean;
  /** Its exporters wait for two minutes, and for up to hours otherwise. */
  readonly hurried?: boolean;
  /**
   * The problems and other alerts that have to fire, and within how many seconds. Without any, none may
   * fire.
   */
  readonly alerts: readonly string[];
  readonly within?: number;
  /** Alerts that report what happened, after the repair. */
  readonly follow?: readonly string[];
  /** A problem that the cluster of this fault has all the time. */
  readonly meant?: string;
  prepare?(site: Site): unknown;
  /** Breaks a healthy cluster of three nodes, or of two with a quorum device. */
  inject(site: Site): unknown;
  repair?(site: Site): unknown;
}

/** Replaces a text in corosync.conf on these nodes, and reloads it. */
async function reload(
  { lab, run }: Site,
  nodeids: readonly number[],
  from: string,
  to: string,
): Promise<void> {
  for (const nodeid of nodeids)
    lab.node(nodeid).configure((text) => text.replace(from, to));
  await run(nodeids[0] as number, 'corosync-cfgtool -R');
}

async function startExporters({ lab, exporters }: Site): Promise<void> {
  exporters.splice(0, exporters.length, ...(await Exporter.onAll(lab, withStateDir)));
}

async function updateExporters(site: Site): Promise<void> {
  for (const exporter of site.exporters) await exporter.end('SIGTERM');
  await startExporters(site);
}

/** Where its Corosync writes. */
const stateOf = (lab: Lab, nodeid: number) =>
  join(lab.folder, `node${nodeid}`, 'state');

/** Drops packets that match. */
const drop = (hook: 'input' | 'output', match: string) =>
  `nft 'add table ip lab; add chain ip lab faulty { type filter hook ${hook} priority 0; }; add rule ip lab faulty ${match} drop'`;
const dropNothing = 'nft delete table ip lab';

const HOUR = 3_600_000;
const others = ['node2', 'node3'];

/** It stays for an hour. */
const vanished = 'node3 vanished';
const allVanished = [1, 2, 3].map((nodeid) => `node${nodeid} vanished`);
const noQuorum = [1, 2, 3].map((nodeid) => `node${nodeid} has no quorum`);

export const faults: readonly Fault[] = [
  {
    name: 'a node that crashes, and is back after 100 s',
    services: true,
    slowly: true,
    alerts: [vanished],
    within: 120,
    async inject(site) {
      await cutPower(site, 3);
      await sleep(100_000);
      await boot(site, 3);
    },
  },
  {
    name: 'all nodes lose power for three minutes',
    slowly: true,
    alerts: ['CorosyncSilent', ...allVanished],
    within: 300,
    follow: noQuorum,
    async inject(site) {
      await cutPower(site, 1, 2, 3);
      await sleep(180_000);
      await boot(site, 1, 2, 3);
    },
  },
  {
    name: 'all nodes lose power, and their clocks are wrong for a minute afterwards',
    clocks: true,
    alerts: allVanished,
    within: 240,
    follow: ['CorosyncSilent', ...noQuorum],
    async inject(site) {
      const { lab } = site;
      await cutPower(site, 1, 2, 3);
      await sleep(60_000);
      lab.node(1).setClock(-HOUR);
      lab.node(2).setClock(-Date.now());
      lab.node(3).setClock(2 * HOUR);
      await boot(site, 1, 2, 3);
      await sleep(60_000);
      for (const node of lab.nodes) node.setClock(0);
    },
  },
  {
    name: 'the switch dies for 90 s, and each node resets itself',
    alerts: [...noQuorum, ...allVanished],
    within: 240,
    follow: ['CorosyncSilent'],
    async inject(site) {
      site.lab.partition([1], [2], [3]);
      await sleep(60_000);
      await cutPower(site, 1, 2, 3);
      await sleep(30_000);
      site.lab.heal();
      await boot(site, 1, 2, 3);
    },
  },
  {
    name: 'two of three nodes crash at once, and are back after 100 s',
    alerts: ['node1 has no quorum', ...allVanished.slice(1)],
    follow: noQuorum,
    within: 240,
    async inject(site) {
      await cutPower(site, 2, 3);
      await sleep(100_000);
      await boot(site, 2, 3);
    },
  },
  {
    name: 'a node that crashes, and an update of all exporters afterwards',
    alerts: [vanished],
    within: 240,
    async inject(site) {
      await cutPower(site, 3);
      await sleep(60_000);
      await boot(site, 3);
      await sleep(60_000);
      await updateExporters(site);
    },
  },
  {
    name: 'a service that hangs in its start',
    services: true,
    hurried: true,
    alerts: ['slow is starting'],
    within: 240,
    async inject({ run }) {
      const delays = Object.entries({ startdelay: 900, mondelay: 0, stopdelay: 0 });
      const nvpairs = delays.map(
        ([name, value]) =>
          `<nvpair id="slow-${name}" name="${name}" value="${value}"/>`,
      );
      const delay = `<instance_attributes id="slow-1">${nvpairs.join('')}</instance_attributes>`;
      const patience =
        '<operations><op id="slow-3" name="start" interval="0" timeout="3600s"/></operations>';
      const slow = `<primitive id="slow" class="ocf" provider="heartbeat" type="Delay">${delay}${patience}</primitive>`;
      await run(1, `cibadmin --create --scope resources --xml-text '${slow}'`);
    },
    repair: ({ run }) =>
      run(1, 'cibadmin --delete --xpath \'//primitive[@id="slow"]\''),
  },
  {
    name: 'every node alone',
    slowly: true,
    alerts: noQuorum,
    inject: ({ lab }) => lab.partition([1], [2], [3]),
    repair: ({ lab }) => lab.heal(),
  },
  {
    name: 'one node cut off',
    slowly: true,
    alerts: ['node3 has no quorum', vanished],
    within: 120,
    inject: ({ lab }) => lab.partition([1, 2], [3]),
    repair: ({ lab }) => lab.heal(),
  },
  {
    name: 'Corosync frozen on one node',
    alerts: ['Corosync on node3 does not answer', vanished],
    within: 120,
    follow: ['node3 had no CPU time for Corosync'],
    inject: ({ lab }) => lab.node(3).freeze(),
    repair: ({ lab }) => lab.node(3).thaw(),
  },
  {
    name: 'Corosync killed on one node',
    alerts: ['Corosync on node3 does not answer', vanished],
    within: 120,
    inject: ({ lab }) => lab.node(3).kill(),
    repair: ({ lab }) => lab.node(3).start(),
  },
  {
    name: 'all exporters dead',
    alerts: ['CorosyncSilent'],
    inject: ({ exporters }) =>
      Promise.all(exporters.map((exporter) => exporter.end('SIGKILL'))),
    repair: startExporters,
  },
  {
    name: 'split brain',
    alerts: ['CorosyncSplitBrain', vanished],
    within: 120,
    async inject({ lab, run }) {
      lab.partition([1, 2], [3]);
      await lab.waitFor(3, [3], false);
      await run(3, 'corosync-quorumtool -e 1');
    },
    repair: ({ lab }) => lab.heal(),
  },
  {
    name: 'membership change held by a quorum device',
    qdevice: true,
    alerts: ['Corosync is changing its members'],
    within: 120,
    async inject({ lab, exporters, qdevices }) {
      await exporters[1]?.end('SIGKILL');
      await lab.node(2).kill();
      // Corosync does not wait for a device that it has not heard of for ten seconds
      // when the change begins.
      await sleep(3_000);
      qdevices[0]?.kill('SIGSTOP');
    },
    async repair(site) {
      site.qdevices[0]?.kill('SIGKILL');
      startQdevice(site.lab, 1);
      await boot(site, 2);
    },
  },
  {
    name: 'one link dead',
    alerts: ['Link 1 of node2 is down'],
    within: 360,
    inject: ({ lab }) => lab.setLink(2, 1, 'down'),
    repair: ({ lab }) => lab.setLink(2, 1, 'up'),
  },
  {
    name: 'one node without its qnetd server',
    qdevice: true,
    alerts: ['node2 has no vote from the quorum device'],
    // The server runs there.
    meant: 'node1 must not fail',
    within: 360,
    inject: ({ run }) => run(2, drop('output', 'tcp dport 5403')),
    repair: ({ run }) => run(2, dropNothing),
  },
  {
    name: 'a node that does not come back',
    alerts: [
      'node3 is missing',
      'node1 must not fail',
      'node2 must not fail',
      'CorosyncExporterDown node3',
      vanished,
    ],
    within: 440,
    async inject({ lab, exporters }) {
      await lab.node(3).kill();
      await exporters[2]?.end('SIGKILL');
    },
    repair: (site) => boot(site, 3),
  },
  {
    name: 'a reload that Corosync refuses',
    alerts: ['Corosync has failed to reload corosync.conf'],
    within: 360,
    inject: (site) => reload(site, [1, 2, 3], 'nodeid: 2', 'node_id: 2'),
    repair: (site) => reload(site, [1, 2, 3], 'node_id: 2', 'nodeid: 2'),
  },
  {
    name: 'a full disk under Corosync',
    alerts: ['node3 cannot write to disk'],
    within: 360,
    async inject(site) {
      const folder = stateOf(site.lab, 3);
      execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=4k', 'tmpfs', folder]);
      writeFileSync(join(folder, 'full'), Buffer.alloc(4096));
      // What runs already does not see a new mount.
      await updateExporters(site);
    },
    repair({ lab }) {
      const folder = stateOf(lab, 3);
      rmSync(join(folder, 'full'));
      execFileSync('umount', ['--lazy', folder]);
    },
  },
  {
    name: 'a network that loses a tenth of the packets',
    alerts: ['Corosync loses packets'],
    within: 240,
    follow: allVanished,
    inject: ({ run }) =>
      run(3, drop('input', 'udp dport 5405-5412 numgen random mod 100 < 10')),
    repair: ({ run }) => run(3, dropNothing),
  },
  {
    name: 'a ban that a moved service left behind',
    services: true,
    hurried: true,
    alerts: ['web cannot fail over'],
    within: 240,
    inject: ({ run }) =>
      run(
        1,
        ...others.map((node) => `crm_resource --ban --resource vip --node ${node}`),
      ),
    repair: ({ run }) => run(1, 'crm_resource --clear --resource vip'),
  },
  {
    name: 'a service that may not run anywhere',
    slowly: true,
    services: true,
    alerts: ['web is down'],
    within: 200,
    inject: ({ run }) =>
      run(
        1,
        ...['node1', ...others].map(
          (node) => `crm_resource --ban --resource vip --node ${node}`,
        ),
      ),
    repair: ({ run }) => run(1, 'crm_resource --clear --resource vip'),
  },
  {
    name: 'a service that fails twice',
    services: true,
    alerts: ['vip on node1 keeps failing'],
    within: 120,
    async inject({ run }) {
      const fail = 'crm_resource --fail --resource vip --node node1';
      await run(1, fail, 'sleep 5', fail);
    },
    repair: ({ run }) => run(1, 'crm_resource --cleanup --resource vip'),
  },
  {
    name: 'a service that somebody has started on another node, too, during maintenance',
    services: true,
    alerts: ['web runs twice'],
    within: 240,
    async inject({ lab, run }) {
      await run(1, 'crm_attribute --name maintenance-mode --update true');
      writeFileSync(join(lab.node(2).runDir, 'Dummy-vip.state'), '');
      await run(1, 'crm_resource --refresh --resource vip');
    },
    async repair({ lab, run }) {
      rmSync(join(lab.node(2).runDir, 'Dummy-vip.state'));
      await run(
        1,
        'crm_resource --refresh --resource vip',
        'crm_attribute --name maintenance-mode --delete',
      );
    },
  },
  {
    name: 'Pacemaker frozen on one node',
    services: true,
    alerts: ['Pacemaker on node3 does not answer'],
    within: 400,
    inject: ({ pacemakers }) => pacemakers[2]?.freeze(),
    repair: ({ pacemakers }) => pacemakers[2]?.thaw(),
  },
  {
    name: 'a dead node that cannot be fenced',
    services: true,
    alerts: ['node3 is not fenced', vanished],
    within: 200,
    follow: ['Corosync on node3 does not answer'],
    async inject({ pacemakers, run }) {
      await run(1, 'crm_attribute --name stonith-enabled --update true');
      await pacemakers[2]?.killNode();
    },
    async repair({ lab, run }) {
      await run(1, 'crm_attribute --name stonith-enabled --update false');
      await lab.node(3).start();
      new Pacemaker(lab, 3);
    },
  },
  {
    name: 'maintenance mode that somebody forgot, without fencing',
    services: true,
    hurried: true,
    alerts: ['Pacemaker is in maintenance mode', 'Pacemaker does not fence'],
    within: 300,
    inject: ({ run }) => run(1, 'crm_attribute --name maintenance-mode --update true'),
    repair: ({ run }) =>
      run(
        1,
        'crm_attribute --name maintenance-mode --delete',
        'crm_attribute --name stonith-enabled --update true',
      ),
  },
  {
    name: 'a node in standby for an update, and its restart',
    services: true,
    alerts: [],
    async inject(site) {
      const { lab, exporters, pacemakers, run } = site;
      await run(1, 'crm_standby --node node3 --update on');
      await sleep(30_000);
      await pacemakers[2]?.end();
      await lab.node(3).stop();
      await exporters[2]?.end('SIGTERM');
      await sleep(60_000);
      await boot(site, 3);
      await sleep(30_000);
      await run(1, 'crm_standby --node node3 --delete');
    },
  },
  {
    name: 'a service moved by hand, and back',
    services: true,
    alerts: [],
    async inject({ run }) {
      await run(1, 'crm_resource --move --resource web --node node2');
      await sleep(60_000);
      await run(1, 'crm_resource --clear --resource web');
    },
  },
  {
    name: 'a node without sbd',
    services: true,
    sbd: true,
    alerts: ['node3 ignores fencing'],
    within: 240,
    inject: ({ sbds }) => sbds[2]?.end(),
    repair({ lab, sbds }) {
      sbds[2] = new Sbd(lab, 3);
    },
  },
  {
    name: 'one of three SBD devices hangs',
    services: true,
    sbd: true,
    alerts: ['/dev/disk1 does not answer sbd'],
    within: 420,
    inject: ({ sbds }) => sbds[1]?.hang(1),
    repair: ({ sbds }) => sbds[1]?.answer(),
  },
  {
    name: 'two of three SBD devices hang',
    services: true,
    sbd: true,
    alerts: ['/dev/disk1 does not answer sbd', '/dev/disk2 does not answer sbd'],
    within: 200,
    inject: ({ sbds }) => sbds[1]?.hang(2),
    repair: ({ sbds }) => sbds[1]?.answer(),
  },
  {
    name: 'reboot of a node with SBD, 60 s',
    services: true,
    sbd: true,
    alerts: [],
    async inject(site) {
      const { lab, exporters, pacemakers, sbds } = site;
      await pacemakers[2]?.end();
      sbds[2]?.end();
      await lab.node(3).stop();
      await exporters[2]?.end('SIGTERM');
      await sleep(60_000);
      await boot(site, 3);
    },
  },
  {
    name: 'a guest of Proxmox VE in error',
    guests: true,
    alerts: ['vm:102 is in error'],
    within: 420,
    inject: ({ ha }) => ha.set('vm:102', { state: 'error' }),
    repair: ({ ha }) => ha.set('vm:102', { state: 'started', running: 1 }),
  },
  {
    name: 'a guest of Proxmox VE that is paused because its storage is full',
    guests: true,
    alerts: ['vm:102 is down'],
    within: 420,
    inject({ ha }) {
      Object.assign(ha.conditions, { 101: 'running', 102: 'io-error', 103: 'running' });
    },
    repair({ ha }) {
      ha.conditions[102] = 'running';
    },
  },
  {
    name: 'a guest of Proxmox VE with a PCI device of its node',
    guests: true,
    hurried: true,
    alerts: ['vm:102 cannot fail over'],
    within: 300,
    inject: ({ ha }) =>
      ha.write('nodes/node2/qemu-server/102.conf', 'hostpci0: 0000:01:00.0\n'),
    repair: ({ ha }) => ha.write('nodes/node2/qemu-server/102.conf', ''),
  },
  {
    name: 'the HA manager of Proxmox VE is dead',
    guests: true,
    hurried: true,
    alerts: ['HA recovers nothing'],
    within: 300,
    inject({ ha }) {
      ha.alive = false;
    },
    repair({ ha }) {
      ha.alive = true;
    },
  },
  {
    name: 'a node of Proxmox VE that somebody forgot in maintenance',
    guests: true,
    hurried: true,
    alerts: ['node3 is in maintenance'],
    within: 300,
    inject({ ha }) {
      ha.nodes.node3 = 'maintenance';
      ha.set('vm:103', { node: 'node1' });
    },
    repair({ ha }) {
      ha.nodes.node3 = 'online';
      ha.set('vm:103', { node: 'node3' });
    },
  },
  {
    name: 'a node of Proxmox VE crashes, and its guest runs elsewhere after two minutes',
    guests: true,
    alerts: [vanished],
    within: 120,
    async inject(site) {
      const { ha } = site;
      await cutPower(site, 3);
      ha.nodes.node3 = 'unknown';
      await sleep(60_000);
      ha.nodes.node3 = 'fence';
      ha.set('vm:103', { state: 'fence' });
      await sleep(60_000);
      ha.set('vm:103', { state: 'started', node: 'node1' });
      await sleep(30_000);
      await boot(site, 3);
      ha.nodes.node3 = 'online';
    },
  },
  {
    name: 'a node of Proxmox VE in maintenance for an update, and its restart',
    guests: true,
    alerts: [],
    async inject(site) {
      const { lab, exporters, ha } = site;
      ha.nodes.node3 = 'maintenance';
      ha.set('vm:103', { node: 'node1' });
      await sleep(30_000);
      await lab.node(3).stop();
      await exporters[2]?.end('SIGTERM');
      await sleep(60_000);
      await boot(site, 3);
      ha.nodes.node3 = 'online';
      await sleep(30_000);
      ha.set('vm:103', { node: 'node3' });
    },
  },
  {
    name: "one of Pacemaker's daemons missing on one node",
    alerts: ['node2 lacks a daemon'],
    meant: 'Pacemaker is not watched',
    within: 400,
    async prepare({ lab, pacemakers }) {
      pacemakers.push(...lab.nodes.map(({ nodeid }) => new Pacemaker(lab, nodeid)));
      while (
        pacemakers.some(
          (pacemaker) => pacemaker.daemon('pacemaker-attrd') === undefined,
        )
      )
        await sleep(500);
      // Exporters look for new groups once a minute, and Prometheus has to see the
      // daemon before it ends.
      await sleep(120_000);
    },
    inject: ({ pacemakers }) => pacemakers[1]?.killDaemon('pacemaker-attrd'),
    repair: ({ pacemakers }) => pacemakers[1]?.resume(),
  },
  {
    name: 'a configuration that differs on one node',
    alerts: ['node2 has another corosync.conf'],
    within: 400,
    inject: (site) => reload(site, [2], 'version: 2', 'version: 2\n  max_messages: 18'),
    repair: (site) => reload(site, [2], '\n  max_messages: 18', ''),
  },
  {
    name: 'planned restart of Corosync',
    alerts: [],
    async inject({ lab }) {
      await lab.node(3).stop();
      await sleep(5_000);
      await lab.node(3).start();
    },
  },
  {
    name: 'update of all exporters',
    alerts: [],
    inject: updateExporters,
  },
  {
    name: 'reboot of a node, 90 s',
    alerts: [],
    async inject(site) {
      await site.lab.node(3).stop();
      await site.exporters[2]?.end('SIGTERM');
      await sleep(90_000);
      await boot(site, 3);
    },
  },
  {
    name: 'rolling upgrade of all nodes',
    alerts: [],
    async inject(site) {
      for (const nodeid of [1, 2, 3]) {
        await site.lab.node(nodeid).stop();
        await site.exporters[nodeid - 1]?.end('SIGTERM');
        await sleep(15_000);
        await boot(site, nodeid);
        await site.lab.waitFor(nodeid, [1, 2, 3]);
      }
    },
  },
];
