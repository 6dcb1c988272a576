import { choose, type Random } from '../../bench/endurance/random.ts';
import { isPromotable, type Layout } from './cib.ts';
import type { Action, DatabaseCluster } from './cluster.ts';
import { playCrashLoop } from './crash-loop.ts';
import type { PostgresCluster } from './postgres-cluster.ts';

/** A fault, or an action of the operator. */
export interface Step {
  /** The kinds of database for which the step exists. By default, all. */
  readonly databases?: readonly Layout['database'][];
  /** Lists the nodes to which the step can be applied now. */
  listTargets(cluster: DatabaseCluster): readonly number[];
  /** The operations that the step causes. One of them can be slow. */
  readonly actions: readonly Action[];
  run(cluster: DatabaseCluster, nodeid: number): unknown;
}

const listServing = ({ servingNodes }: DatabaseCluster) => servingNodes;
const listWorking = ({ workingNodes }: DatabaseCluster) => workingNodes;
/** For a step that concerns no particular node. */
const listAny = ({ poweredNodes }: DatabaseCluster) => poweredNodes.slice(0, 1);
/** The working instances that serve no clients. */
const listSpares = ({ workingNodes, servingNodes }: DatabaseCluster) =>
  workingNodes.filter((nodeid) => !servingNodes.includes(nodeid));
const listReplicas = (cluster: DatabaseCluster) =>
  isPromotable(cluster.layout) ? listSpares(cluster) : [];
/** Only the stand-in agent fails on request. */
const STAND_INS = ['promotable', 'clone', 'address'] as const;
/** With two nodes off, the cluster would have no quorum, or no node at all. */
const listDispensable = ({ poweredNodes, layout }: DatabaseCluster) =>
  poweredNodes.length === layout.nodes ? poweredNodes : [];

const listReplicasOfPrimary = (cluster: DatabaseCluster) =>
  cluster.servingNodes.length > 0 ? listSpares(cluster) : [];

const ADDRESS_STARTS_FIRST =
  '<rsc_order id="address-first" first="vip" then="db-clone" kind="Optional" symmetrical="false"/>';

const movePrimary = (cluster: DatabaseCluster, nodeid: number) =>
  cluster.run(
    `crm_resource --move --resource db-clone --promoted --node node${nodeid}`,
  );

/** The steps of which the sequences consist. */
export const steps = {
  'crash a replica': {
    listTargets: listSpares,
    actions: ['stop', 'start'],
    run: (cluster, nodeid) => cluster.crash(nodeid),
  },
  'crash a serving instance': {
    listTargets: listServing,
    actions: ['stop', 'start', 'promote'],
    run: (cluster, nodeid) => cluster.crash(nodeid),
  },
  'crash all instances': {
    databases: STAND_INS,
    listTargets: (cluster) => listServing(cluster).slice(0, 1),
    actions: ['start', 'promote'],
    run(cluster) {
      for (const nodeid of cluster.workingNodes) cluster.crash(nodeid);
    },
  },
  'fail a start': {
    databases: STAND_INS,
    listTargets: (cluster) =>
      cluster.workingNodes.length > 1 ? listWorking(cluster) : [],
    actions: ['start', 'promote'],
    run(cluster, nodeid) {
      cluster.failOnce(nodeid, 'start');
      cluster.crash(nodeid);
    },
  },
  'switch over': {
    listTargets: listReplicas,
    actions: ['demote', 'promote'],
    async run(cluster, nodeid) {
      await movePrimary(cluster, nodeid);
      if (cluster.layout.database !== 'postgres') return;
      // The constraint would outweigh a negative score, and so promote outdated data later.
      await cluster.run(
        'crm_resource --wait && crm_resource --clear --resource db-clone',
      );
    },
  },
  'fail a promotion': {
    databases: STAND_INS,
    listTargets: listReplicas,
    actions: ['start', 'promote'],
    run(cluster, nodeid) {
      cluster.failOnce(nodeid, 'promote');
      return movePrimary(cluster, nodeid);
    },
  },
  'fail a demotion': {
    databases: STAND_INS,
    listTargets: listReplicas,
    actions: ['demote', 'start', 'promote'],
    run(cluster, nodeid) {
      for (const primary of cluster.servingNodes) cluster.failOnce(primary, 'demote');
      return movePrimary(cluster, nodeid);
    },
  },
  'restart the database': {
    listTargets: (cluster) => listServing(cluster).slice(0, 1),
    actions: ['start', 'promote'],
    async run(cluster) {
      const setRole = 'crm_resource --resource db-clone --meta';
      await cluster.run(
        `${setRole} --set-parameter target-role --parameter-value Stopped`,
      );
      await cluster.waitFor('the stop of the database', () =>
        cluster.instances.every(({ state }) => state === 'stopped'),
      );
      await cluster.run(`${setRole} --delete-parameter target-role`);
    },
  },
  'clean up': {
    listTargets: listAny,
    actions: ['start', 'promote'],
    run: (cluster) => cluster.cleanUp(),
  },
  'prefer a node for the address': {
    databases: ['address'],
    listTargets: ({ poweredNodes, servingNodes }) =>
      poweredNodes.filter((nodeid) => !servingNodes.includes(nodeid)),
    actions: [],
    async run(cluster, nodeid) {
      // A busy node runs one operation at a time, so the order of the starts would be random.
      await cluster.run(
        `cibadmin --modify --allow-create --scope constraints --xml-text '${ADDRESS_STARTS_FIRST}'`,
      );
      await cluster.run(
        `crm_resource --clear --resource vip && crm_resource --move --resource vip --node node${nodeid}`,
      );
    },
  },
  'begin a standby': {
    listTargets: (cluster) =>
      cluster.standbyNodes.size > 0 ? [] : cluster.poweredNodes,
    actions: ['demote', 'stop', 'promote'],
    run(cluster, nodeid) {
      cluster.standbyNodes.add(nodeid);
      return cluster.run(`crm_standby --node node${nodeid} --update on`);
    },
  },
  'end a standby': {
    listTargets: ({ standbyNodes }) => [...standbyNodes],
    actions: ['start', 'promote'],
    run(cluster, nodeid) {
      cluster.standbyNodes.delete(nodeid);
      return cluster.run(`crm_standby --node node${nodeid} --delete`);
    },
  },
  'cut the power': {
    listTargets: listDispensable,
    actions: ['promote'],
    run: (cluster, nodeid) => cluster.cutPower(nodeid),
  },
  boot: {
    listTargets: ({ lab, poweredNodes }) =>
      lab.nodes.map(({ nodeid }) => nodeid).filter((id) => !poweredNodes.includes(id)),
    actions: ['start', 'promote'],
    run: (cluster, nodeid) => cluster.boot(nodeid),
  },
  'reset a serving node': {
    databases: STAND_INS,
    listTargets: (cluster) =>
      listDispensable(cluster).filter((id) => cluster.servingNodes.includes(id)),
    actions: ['promote'],
    async run(cluster, nodeid) {
      await cluster.cutPower(nodeid);
      await cluster.boot(nodeid);
    },
  },
  reboot: {
    databases: STAND_INS,
    listTargets: listDispensable,
    actions: ['stop', 'promote'],
    async run(cluster, nodeid) {
      await cluster.shutDown(nodeid);
      await cluster.boot(nodeid);
    },
  },
  'crash an instance repeatedly': {
    databases: ['address'],
    listTargets: listWorking,
    actions: [],
    run: (cluster, nodeid) => playCrashLoop(cluster, [nodeid]),
  },
  'crash all instances repeatedly': {
    databases: ['address'],
    listTargets: listServing,
    actions: [],
    run: (cluster) => playCrashLoop(cluster, cluster.workingNodes),
  },
  'break the replication': {
    databases: ['postgres'],
    listTargets: listReplicasOfPrimary,
    actions: [],
    run: (cluster: PostgresCluster, nodeid) => cluster.breakReplication(nodeid),
  },
  'repair the replication': {
    databases: ['postgres'],
    listTargets: ({ misconfiguredNodes }: PostgresCluster) => [...misconfiguredNodes],
    actions: [],
    run: (cluster: PostgresCluster, nodeid) => cluster.repairReplication(nodeid),
  },
  'let a replica lag': {
    databases: ['postgres'],
    listTargets: listReplicasOfPrimary,
    actions: [],
    async run(cluster: PostgresCluster, nodeid) {
      await cluster.delayReplication(nodeid);
      for (const primary of cluster.servingNodes) {
        const { yes, permanent, reason } = await cluster.askForReboot(primary);
        const isOnlyFault = cluster.workingNodes.length === cluster.layout.nodes - 1;
        if (isOnlyFault && (yes || permanent))
          cluster.violations.push(
            `the answer beside a lagging replica is not to wait: ${reason}`,
          );
      }
    },
  },
  'reboot if approved': {
    databases: ['postgres'],
    listTargets: listDispensable,
    actions: [],
    async run(cluster: PostgresCluster, nodeid) {
      await cluster.noteEarlierLosses();
      const { yes, reason } = await cluster.askForReboot(nodeid);
      cluster.note(`  ${reason}`);
      if (!yes) return;
      const wasCommitting = cluster.lastAttempt.isConfirmed;
      await cluster.shutDown(nodeid);
      if (!wasCommitting) return cluster.boot(nodeid);
      const isPair = cluster.layout.nodes === 2;
      await cluster.expectRecovery(
        'the reboot was approved',
        nodeid,
        Date.now(),
        isPair,
      );
    },
  },
  'test a promised failover': {
    databases: ['postgres'],
    listTargets: (cluster) =>
      listDispensable(cluster).filter((id) => cluster.servingNodes.includes(id)),
    actions: [],
    async run(cluster: PostgresCluster, nodeid) {
      await cluster.noteEarlierLosses();
      const scrape = await cluster.exporters.get(nodeid)?.exporter.scrape();
      if (
        scrape?.value(
          `pacemaker_failover_ready{resource="db",node="node${nodeid}"}`,
        ) !== 1
      )
        return cluster.note('  No failover is promised.');
      const isPair =
        cluster.instances.filter(({ state }) => state !== 'stopped').length === 2;
      const sinceMs = Date.now();
      await cluster.cutPower(nodeid);
      await cluster.expectRecovery('a failover was promised', nodeid, sinceMs, isPair);
    },
  },
} satisfies Record<string, Step>;

export type StepName = keyof typeof steps;

/** One step of a sequence, with all its choices. */
export interface PlannedStep {
  readonly name: StepName;
  readonly nodeid: number;
  readonly slowAction?: Action | undefined;
  /** The node whose exporter restarts a few seconds later. */
  readonly restartedExporter?: number | undefined;
}

/**
 * These come more often, so that a cluster does not spend its sequence without a spare node, and so
 * that the promises about PostgreSQL are tested.
 */
const FREQUENT_STEPS: readonly StepName[] = [
  'end a standby',
  'boot',
  'break the replication',
  'repair the replication',
  'reboot if approved',
  'test a promised failover',
];

/** Chooses a step that is possible now. */
export function chooseStep(cluster: DatabaseCluster, random: Random): PlannedStep {
  const { layout } = cluster;
  const names = [
    ...(Object.keys(steps) as StepName[]),
    ...FREQUENT_STEPS,
    ...FREQUENT_STEPS,
  ];
  const isPossible = ({ databases, listTargets }: Step): boolean =>
    (databases?.includes(layout.database) ?? true) && listTargets(cluster).length > 0;
  const name = choose(
    random,
    names.filter((each) => isPossible(steps[each])),
  );
  const step: Step = steps[name];
  const actions = (layout.database === 'postgres' ? [] : step.actions).filter(
    (action) => isPromotable(layout) || action === 'start' || action === 'stop',
  );
  return {
    name,
    nodeid: choose(random, step.listTargets(cluster)),
    slowAction: choose(random, [...actions, undefined]),
    restartedExporter: choose(random, [
      choose(random, cluster.poweredNodes),
      undefined,
    ]),
  };
}
