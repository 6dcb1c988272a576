import { splitIntoDatagrams } from '../../../exporter/formats/datagrams.ts';
import { CsError, VotequorumFlag } from '../../../src/index.ts';
import { PAST_RELEASES } from '../../support/releases.ts';
import type { ClusterOptions, TestCluster } from './cluster.ts';
import { LOCK_GROUP, REPORT_GROUP } from './fake-corosync.ts';
import { helperFiles } from './helper-files.ts';
import {
  getUpgradeScenarioName,
  readRecordedList,
  readRecordedStateFiles,
  UPGRADE_SOURCE,
} from './recordings.ts';

/** A sequence of inputs. The exporter's output is captured when `run` has finished. */
export interface Scenario extends ClusterOptions {
  run(cluster: TestCluster): Promise<void>;
}

/** The scenario with whose metrics the golden files of the others are compared. */
export const BASELINE = 'baseline';

/** Long enough for every problem with a default delay to become a firing alert. */
const ALERT_SECONDS = 340;

/** Lets the helpers write these situations, and starts their daemons. */
function useHelpers(cluster: TestCluster, ...situations: string[]) {
  cluster.helperFiles = {};
  for (const situation of situations) {
    const files = helperFiles[situation];
    if (!files) throw new Error(`No helper output for ${situation}`);
    cluster.helperFiles = { ...cluster.helperFiles, ...files };
    const { groups } = cluster.corosync;
    if (situation.startsWith('proxmox/')) groups.set('pve_dcdb_v1', cluster.ids);
    if (situation.startsWith('pacemaker/'))
      for (const group of ['crmd\0', 'stonith-ng\0']) groups.set(group, cluster.ids);
  }
}

function enableTwoNode({ corosync }: TestCluster): void {
  const flags = VotequorumFlag.VOTEQUORUM_INFO_TWONODE;
  corosync.votes = { expected: 2, quorum: 1, flags, qdevice: 0 };
}

/** Starts with the given helper output, injects a fault, and waits for the alerts. */
function withFault(
  inject: (cluster: TestCluster) => unknown,
  ...situations: string[]
): Scenario {
  return {
    async run(cluster) {
      useHelpers(cluster, ...situations);
      await cluster.start();
      await inject(cluster);
      await cluster.wait(ALERT_SECONDS);
    },
  };
}

const corosyncScenarios: Record<string, Scenario> = {
  'corosync/healthy': {
    run: (cluster) => cluster.start('--collector.stats=^stats.srp'),
  },
  'corosync/without CPG': { run: (cluster) => cluster.start('--cpg.join=false') },
  'corosync/link down': withFault((cluster) => cluster.setLink(2, 1, false)),
  'corosync/link down between peers': withFault(({ peerReports }) => {
    peerReports.set(2, { down: { 3: [0] } }).set(3, { down: { 2: [0] } });
  }),
  'corosync/node fails': withFault((cluster) => cluster.setMembers([1, 2])),
  'corosync/node is stopped': withFault((cluster) => {
    cluster.corosync.setKeys({ 'runtime.services.cfg.2.rx': 1n });
    cluster.setMembers([1, 2]);
  }),
  'corosync/node fails and reboots': withFault(async (cluster) => {
    cluster.setMembers([1, 2]);
    await cluster.wait(60);
    cluster.peerReports.set(3, { boot: 'b0000003', age: 20 });
    cluster.setMembers([1, 2, 3]);
  }),
  'corosync/quorum lost': withFault((cluster) => cluster.setMembers([1])),
  'corosync/stopped': withFault(({ corosync }) => corosync.setCondition('stopped')),
  'corosync/frozen': withFault(({ corosync }) => corosync.setCondition('frozen')),
  'corosync/access denied': {
    async run(cluster) {
      cluster.corosync.setCondition('denied');
      await cluster.start();
      await cluster.wait(ALERT_SECONDS);
    },
  },
  'corosync/scheduling delay': {
    async run(cluster) {
      await cluster.start();
      cluster.machine.write('/proc/pressure/cpu', 'some avg10=85.00 avg60=9.00\n');
      cluster.corosync.setKeys({
        'stats.schedmiss.0.timestamp': BigInt(Date.now()),
        'stats.schedmiss.0.delay': 2600,
      });
      await cluster.wait(40);
    },
  },
  'corosync/reload failed': withFault(({ corosync }) =>
    corosync.reload(CsError.CS_ERR_LIBRARY),
  ),
  'corosync/faults of peers': withFault(({ peerReports }) => {
    peerReports.set(2, { canWrite: false, hash: 1 });
    peerReports.set(3, { unread: ['token', 'certificates', 'drbd'] });
  }),
  'corosync/read-only disk': withFault(({ machine }) =>
    machine.write('/proc/self/mountinfo', '1 0 8:1 / / rw - ext4 /dev/sda1 ro\n'),
  ),
  'corosync/daemon missing on a node': withFault(
    ({ corosync }) => corosync.groups.set('stonith-ng\0', [1, 2]),
    'pacemaker/healthy',
  ),
  'corosync/no encryption': {
    async run(cluster) {
      cluster.corosync.setKeys({
        'totem.crypto_cipher': 'none',
        'totem.crypto_hash': 'none',
      });
      await cluster.start();
    },
  },
  'corosync/quorum device stops voting': {
    size: 2,
    async run(cluster) {
      const { corosync } = cluster;
      const registered = VotequorumFlag.VOTEQUORUM_INFO_QDEVICE_REGISTERED;
      const voting =
        VotequorumFlag.VOTEQUORUM_INFO_QDEVICE_ALIVE |
        VotequorumFlag.VOTEQUORUM_INFO_QDEVICE_CAST_VOTE;
      corosync.setKeys({
        'quorum.device.model': 'net',
        'quorum.device.net.host': '192.0.2.99',
      });
      corosync.votes = {
        expected: 3,
        quorum: 2,
        flags: registered | voting,
        qdevice: 1,
      };
      await cluster.start();
      corosync.votes.flags = registered;
      await cluster.wait(ALERT_SECONDS);
    },
  },
  'corosync/restarted': withFault(async (cluster) => {
    cluster.corosync.setCondition('stopped');
    await cluster.wait(20);
    cluster.corosync.setMembers(cluster.ids);
    cluster.corosync.setCondition('running');
  }),
  'corosync/member not in the node list': withFault(({ corosync }) => {
    corosync.setKeys({ 'runtime.members.4.ip': 'r(0) ip(192.0.2.4) ' });
    corosync.setMembers([1, 2, 3, 4]);
  }),
  'corosync/too few expected votes': withFault(({ corosync }) => {
    corosync.votes = { expected: 1, quorum: 1, flags: 0, qdevice: 0 };
  }),
  'corosync/two nodes without fencing': {
    size: 2,
    async run(cluster) {
      enableTwoNode(cluster);
      await cluster.start();
      cluster.setMembers([1]);
      await cluster.wait(ALERT_SECONDS);
    },
  },
  'corosync/faulty ring of Corosync 2': {
    async run(cluster) {
      cluster.corosync.hasStatisticsMap = false;
      cluster.corosync.setKeys({
        'runtime.config.totem.knet_pmtud_interval': undefined,
        'runtime.services.cfg.4.tx': undefined,
        'runtime.totem.pg.mrp.rrp.0.faulty': 0,
        'runtime.totem.pg.mrp.rrp.1.faulty': 1,
      });
      await cluster.start();
      await cluster.wait(ALERT_SECONDS);
    },
  },
  'corosync/overrides': {
    async run(cluster) {
      await startWithSettings(
        cluster,
        'checks:\n  CorosyncNodeVanished node3: never\n  CorosyncNodeMissing: 10s\n',
      );
      cluster.setMembers([1, 2]);
      await cluster.wait(60);
    },
  },
};

/** The helpers keep reporting one situation, on a cluster of the matching size. */
function withSituation(situation: string, settings?: string): Scenario {
  const status = helperFiles[situation]?.['/run/corosync-exporter/status.xml'];
  const hasTwoNodes =
    situation.startsWith('drbd/8.4') || status?.includes('"node3"') === false;
  return {
    size: hasTwoNodes ? 2 : 3,
    async run(cluster) {
      if (hasTwoNodes) enableTwoNode(cluster);
      useHelpers(cluster, situation);
      if (settings !== undefined) return startWithSettings(cluster, settings);
      await cluster.start('--pacemaker.attributes=^(site|master-|hana_)');
      await cluster.wait(ALERT_SECONDS);
    },
  };
}

async function startWithSettings(cluster: TestCluster, yaml: string): Promise<void> {
  const file = '/etc/corosync-exporter/exporter.yml';
  cluster.machine.write(file, yaml);
  await cluster.start(`--config.file=${file}`);
  await cluster.wait(60);
}

const helperScenarios = Object.keys(helperFiles).map(
  (situation): [string, Scenario] => [situation, withSituation(situation)],
);

/** The checks that fire late or never, by helper situation. */
const SLOW_CHECKS: Record<string, readonly string[]> = {
  'pacemaker/maintenance': ['PacemakerUnattended', 'PacemakerFencingDisabled'],
  'pacemaker/node-maintenance': [
    'PacemakerUnattended',
    'PacemakerFenceRace',
    'PacemakerMonitorMissing',
  ],
  'pacemaker/blocked': ['PacemakerUnattended', 'PacemakerFailoverNotReady'],
  'pacemaker/promoting': ['PacemakerResourceStarting'],
  'proxmox/restricted': [
    'ProxmoxFailoverNotReady',
    'ProxmoxGuestQueued',
    'ProxmoxGuestLocked',
  ],
  'proxmox/broken': [
    'ProxmoxGuestDown',
    'ProxmoxMaintenance',
    'ProxmoxNodeShuttingDown',
  ],
  'drbd/8.4-syncing-part': ['DrbdCopyOld'],
};

/** The settings shorten the delays, so that the labels of those alerts appear too. */
const shortDelayScenarios = Object.entries(SLOW_CHECKS).map(
  ([situation, ids]): [string, Scenario] => {
    const settings = `checks:\n${ids.map((id) => `  ${id}: 10s\n`).join('')}`;
    return [`${situation} with short delays`, withSituation(situation, settings)];
  },
);

const changeHelpers =
  (...situations: string[]) =>
  (cluster: TestCluster) =>
    useHelpers(cluster, ...situations);

const allHelpers = ['pacemaker/rich', 'proxmox/healthy', 'drbd/9-connected'];

const transitionScenarios: Record<string, Scenario> = {
  'helpers/not installed': withFault(({ corosync, machine, ids }) => {
    corosync.groups.set('crmd\0', ids).set('pve_dcdb_v1', ids);
    machine.write('/proc/drbd', 'version: 9.2.17\n');
  }),
  'helpers/stopped': withFault(changeHelpers(), ...allHelpers),
  'pacemaker/on broken DRBD': withFault(
    changeHelpers('pacemaker/rich', 'drbd/9-diskless-secondary'),
    'pacemaker/rich',
    'drbd/9-connected',
  ),
  'proxmox/node is fenced': withFault(async (cluster) => {
    cluster.setMembers([1, 3]);
    useHelpers(cluster, 'proxmox/fencing');
    await cluster.wait(120);
    useHelpers(cluster, 'proxmox/recovered');
  }, 'proxmox/healthy'),
  'proxmox/guests break': withFault(changeHelpers('proxmox/broken'), 'proxmox/healthy'),
  'proxmox/quorum lost': withFault(
    (cluster) => cluster.setMembers([1]),
    'proxmox/healthy',
  ),
  'proxmox/pve-cluster has left': withFault(
    ({ corosync }) => corosync.groups.set('pve_dcdb_v1', [2, 3]),
    'proxmox/healthy',
  ),
  'drbd/replica fails and recovers': withFault(async (cluster) => {
    useHelpers(cluster, 'drbd/9-cut3');
    await cluster.wait(40);
    useHelpers(cluster, 'drbd/9-connected');
  }, 'drbd/9-connected'),
};

const upgradeSource: Scenario = {
  localId: 2,
  async run(cluster) {
    useHelpers(cluster, 'pacemaker/failures');
    cluster.machine.write('/proc/pressure/io', 'some avg10=60.00 avg60=9.00\n');
    await cluster.start();
    cluster.setMembers([1, 2]);
    await cluster.wait(60);
    cluster.setMembers([1, 2, 3]);
    await cluster.wait(60);
    cluster.setLink(3, 1, false);
    await cluster.wait(ALERT_SECONDS);
  },
};

/** The exporter reads what a release has saved, and receives what it has sent. */
function createUpgradeScenarios(version: string): [string, Scenario][] {
  const readStateFiles: Scenario = {
    localId: 2,
    rebootedAfterSeconds: 600,
    async run(cluster) {
      for (const [name, text] of Object.entries(readRecordedStateFiles(version)))
        cluster.machine.write(`/var/lib/corosync-exporter/${name}`, text);
      // The ring number keeps growing across a reboot.
      for (const members of [[1, 3], [1, 3], [1, 3], cluster.ids])
        cluster.corosync.setMembers(members);
      // The fault persists.
      cluster.setLink(3, 1, false);
      await cluster.start();
      await cluster.wait(40);
    },
  };
  const receiveReport: Scenario = {
    rebootedAfterSeconds: 660,
    async run(cluster) {
      // After its reboot, node2 reports that it has crashed.
      const [report = '', ...historyMessages] = readRecordedList(
        version,
        'upgrade-messages',
      );
      cluster.peerReports.set(2, report);
      for (const members of [[2, 3], [2, 3], cluster.ids])
        cluster.corosync.setMembers(members);
      await cluster.start();
      for (const text of historyMessages.flatMap(splitIntoDatagrams))
        cluster.corosync.deliver(2, REPORT_GROUP, text);
      await cluster.wait(20);
    },
  };
  return [
    [getUpgradeScenarioName(version), readStateFiles],
    [`upgrade/report of ${version}`, receiveReport],
  ];
}

/** Lets the peers reply to lock requests. An empty reason means yes. */
function replyToLockRequests(
  { corosync }: TestCluster,
  reasons: Record<number, string>,
) {
  corosync.onMessage = (group, text) => {
    const { question, reboot } = JSON.parse(text);
    if (group !== LOCK_GROUP || reboot === undefined) return;
    for (const [id, reason] of Object.entries(reasons))
      corosync.deliver(Number(id), LOCK_GROUP, JSON.stringify({ question, reason }));
  };
}

const requestLock = (reasons: Record<number, string>): Scenario => ({
  async run(cluster) {
    replyToLockRequests(cluster, reasons);
    await cluster.start('--web.reboot-lock');
    await cluster.requestReboot('node1');
    await cluster.wait(140);
  },
});

/** Delivers lock messages, each with the ID of its sender. */
const receiveLockMessages = (...messages: [number, object][]): Scenario => ({
  async run(cluster) {
    await cluster.start();
    for (const [id, message] of messages) {
      cluster.corosync.deliver(id, LOCK_GROUP, JSON.stringify(message));
      await cluster.wait(2);
    }
  },
});

const lockScenarios: Record<string, Scenario> = {
  'lock/granted': requestLock({ 2: '', 3: '' }),
  'lock/refused by a peer': requestLock({ 2: '', 3: 'node3 needs node1.' }),
  'lock/peer does not reply': requestLock({ 2: '' }),
  'lock/held by a peer': receiveLockMessages(
    [2, { question: 'first', reboot: 2 }],
    [3, { question: 'second', reboot: 3 }],
    [3, { question: 'second', over: true }],
  ),
  'lock/released by a peer': receiveLockMessages(
    [2, { question: 'first', reboot: 2 }],
    [2, { question: 'first', over: true }],
    [3, { question: 'second', reboot: 3 }],
  ),
};

/** All scenarios by name. A scenario comes after those whose output it uses. */
export const scenarios: Readonly<Record<string, Scenario>> = Object.fromEntries([
  [BASELINE, withFault(() => {})],
  ...Object.entries(corosyncScenarios),
  ...helperScenarios,
  ...shortDelayScenarios,
  ...Object.entries(transitionScenarios),
  [UPGRADE_SOURCE, upgradeSource],
  ...PAST_RELEASES.flatMap(createUpgradeScenarios),
  ...Object.entries(lockScenarios),
]);
