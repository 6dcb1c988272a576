import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ClusterStack } from '../lab/cluster-stack.ts';
import { Pacemaker } from '../lab/pacemaker.ts';
import { pollUntil } from '../lab/processes.ts';
import { Sbd } from '../lab/sbd.ts';
import { rebootCleanly } from './actions.ts';
import type { Fault } from './fault.ts';

const banVip = ({ run }: ClusterStack, ...nodes: readonly string[]): Promise<void> =>
  run(1, ...nodes.map((node) => `crm_resource --ban --resource vip --node ${node}`));

const clearVipBans = ({ run }: ClusterStack): Promise<void> =>
  run(1, 'crm_resource --clear --resource vip');

const createResource = ({ run }: ClusterStack, xml: string): Promise<void> =>
  run(1, `cibadmin --create --scope resources --xml-text '${xml}'`);

const SLOW_RESOURCE = `
  <primitive id="slow" class="ocf" provider="heartbeat" type="Delay">
    <instance_attributes id="slow-attributes">
      <nvpair id="slow-startdelay" name="startdelay" value="900"/>
      <nvpair id="slow-mondelay" name="mondelay" value="0"/>
      <nvpair id="slow-stopdelay" name="stopdelay" value="0"/>
    </instance_attributes>
    <operations><op id="slow-start" name="start" interval="0" timeout="3600s"/></operations>
  </primitive>`;

const MONITORED_RESOURCE = `
  <primitive id="app" class="ocf" provider="pacemaker" type="Dummy">
    <operations><op id="app-monitor" name="monitor" interval="5s" timeout="20s"/></operations>
  </primitive>`;

/** A Dummy resource counts as running while its state file exists. */
const CRASH_LOOP = `touch /run/crash-loop
  while [ -e /run/crash-loop ]; do rm -f /run/Dummy-app.state; sleep 10; done`;

/** Faults of Pacemaker, its resources and SBD, and planned work on such clusters. */
export const pacemakerFaults = {
  startHangs: {
    name: 'the start of a resource hangs',
    pacemaker: true,
    overrides: { PacemakerResourceStarting: '2m' },
    requiredAlerts: ['PacemakerResourceStarting slow'],
    firesWithinSeconds: 240,
    inject: (site) => createResource(site, SLOW_RESOURCE),
    repair: ({ run }) => run(1, `cibadmin --delete --xpath '//primitive[@id="slow"]'`),
  },
  leftoverBans: {
    name: 'bans leave a resource without a failover target',
    pacemaker: true,
    overrides: { PacemakerFailoverNotReady: '2m' },
    requiredAlerts: ['PacemakerFailoverNotReady web'],
    firesWithinSeconds: 240,
    inject: (site) => banVip(site, 'node2', 'node3'),
    repair: clearVipBans,
  },
  bannedEverywhere: {
    name: 'a resource is banned from all nodes',
    pacemaker: true,
    repeatWithSlowScrapes: true,
    requiredAlerts: ['PacemakerResourceDown web'],
    firesWithinSeconds: 200,
    inject: (site) => banVip(site, 'node1', 'node2', 'node3'),
    repair: clearVipBans,
  },
  failsTwice: {
    name: 'a resource fails twice',
    pacemaker: true,
    requiredAlerts: ['PacemakerResourceFailing vip'],
    firesWithinSeconds: 120,
    async inject({ run }) {
      const fail = 'crm_resource --fail --resource vip --node node1';
      await run(1, fail, 'sleep 5', fail);
    },
    repair: ({ run }) => run(1, 'crm_resource --cleanup --resource vip'),
  },
  crashLoop: {
    name: 'a resource crashes every 10 s, and Pacemaker restarts it',
    pacemaker: true,
    requiredAlerts: ['PacemakerResourceFailing app'],
    allowedAlerts: ['PacemakerResourceDown app'],
    firesWithinSeconds: 90,
    prepare: (site) => createResource(site, MONITORED_RESOURCE),
    inject({ lab }) {
      for (const { nodeid } of lab.nodes)
        lab.spawn(nodeid, 'sh', ['-c', CRASH_LOOP], { stdio: 'ignore' });
    },
    async repair({ lab, run }) {
      for (const { runDir } of lab.nodes) rmSync(join(runDir, 'crash-loop'));
      // The monitor has to detect the last crash before the cleanup.
      await run(1, 'sleep 10', 'crm_resource --cleanup --resource app');
    },
  },
  startedTwice: {
    name: 'an operator starts a resource on a second node during maintenance',
    pacemaker: true,
    requiredAlerts: ['PacemakerResourceDuplicate web'],
    requiredAfterRepair: ['PacemakerResourceRanTwice web'],
    firesWithinSeconds: 240,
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
  pacemakerFrozen: {
    name: 'Pacemaker is frozen on one node',
    pacemaker: true,
    requiredAlerts: ['PacemakerDown node3'],
    firesWithinSeconds: 400,
    inject: ({ pacemakers }) => pacemakers[2]?.freeze(),
    repair: ({ pacemakers }) => pacemakers[2]?.thaw(),
  },
  daemonMissing: {
    name: "one of Pacemaker's daemons is missing on one node",
    requiredAlerts: ['CorosyncCpgGroupIncomplete node2'],
    // Pacemaker runs without the helper here.
    overrides: { CorosyncExporterHelperMissing: 'never' },
    firesWithinSeconds: 400,
    async prepare({ lab, pacemakers, exporters }) {
      pacemakers.push(...lab.nodes.map(({ nodeid }) => new Pacemaker(lab, nodeid)));
      await pollUntil(
        () =>
          pacemakers.every(
            (each) => each.findDaemonPid('pacemaker-attrd') !== undefined,
          ),
        60_000,
        500,
      );
      // Exporters look for new groups once a minute, and must see the daemon before it exits.
      const attrdOnNode2 =
        /^corosync_cpg_group_members\{group="attrd",node_id="2".* 1$/m;
      for (const exporter of exporters)
        await exporter.scrapeUntil(({ body }) => attrdOnNode2.test(body));
    },
    inject: ({ pacemakers }) => pacemakers[1]?.killDaemon('pacemaker-attrd'),
    repair: ({ pacemakers }) => pacemakers[1]?.resume(),
  },
  fencingFails: {
    name: 'a failed node cannot be fenced',
    pacemaker: true,
    requiredAlerts: ['PacemakerNodeUnclean node3', 'CorosyncNodeVanished node3'],
    allowedAlerts: ['CorosyncDown node3'],
    firesWithinSeconds: 200,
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
  forgottenMaintenance: {
    name: 'maintenance mode is left on, and fencing is disabled',
    pacemaker: true,
    overrides: { PacemakerUnattended: '2m', PacemakerFencingDisabled: '2m' },
    requiredAlerts: ['PacemakerUnattended', 'PacemakerFencingDisabled'],
    firesWithinSeconds: 300,
    inject: ({ run }) => run(1, 'crm_attribute --name maintenance-mode --update true'),
    repair: ({ run }) =>
      run(
        1,
        'crm_attribute --name maintenance-mode --delete',
        'crm_attribute --name stonith-enabled --update true',
      ),
  },
  sbdKilled: {
    name: 'sbd is killed on one node',
    pacemaker: true,
    sbd: true,
    requiredAlerts: ['PacemakerSbdDown node3'],
    firesWithinSeconds: 240,
    inject: ({ sbds }) => sbds[2]?.kill(),
    repair({ lab, sbds }) {
      sbds[2] = new Sbd(lab, 3);
    },
  },
  oneSbdDeviceHangs: {
    name: 'one of three SBD devices hangs',
    pacemaker: true,
    sbd: true,
    requiredAlerts: ['PacemakerSbdDeviceDown /dev/disk1'],
    firesWithinSeconds: 420,
    inject: ({ sbds }) => sbds[1]?.hangDevices(1),
    repair: ({ sbds }) => sbds[1]?.resumeDevices(),
  },
  twoSbdDevicesHang: {
    name: 'two of three SBD devices hang',
    pacemaker: true,
    sbd: true,
    requiredAlerts: [
      'PacemakerSbdCannotFence /dev/disk1',
      'PacemakerSbdCannotFence /dev/disk2',
    ],
    firesWithinSeconds: 200,
    inject: ({ sbds }) => sbds[1]?.hangDevices(2),
    repair: ({ sbds }) => sbds[1]?.resumeDevices(),
  },
  plannedStandby: {
    name: 'planned: a node is put in standby and rebooted',
    pacemaker: true,
    requiredAlerts: [],
    async inject(site) {
      await site.run(1, 'crm_standby --node node3 --update on');
      await sleep(30_000);
      await rebootCleanly(site, 3, 60);
      await sleep(30_000);
      await site.run(1, 'crm_standby --node node3 --delete');
    },
  },
  plannedMove: {
    name: 'planned: a resource is moved to another node and back',
    pacemaker: true,
    requiredAlerts: [],
    async inject({ run }) {
      await run(1, 'crm_resource --move --resource web --node node2');
      await sleep(60_000);
      await run(1, 'crm_resource --clear --resource web');
    },
  },
  plannedSbdReboot: {
    name: 'planned: a node with SBD reboots in 60 s',
    pacemaker: true,
    sbd: true,
    requiredAlerts: [],
    inject: (site) => rebootCleanly(site, 3, 60),
  },
} satisfies Record<string, Fault>;
