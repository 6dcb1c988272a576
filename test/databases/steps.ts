import { choose, type Random } from '../../bench/endurance/random.ts';
import type { Action, DatabaseCluster } from './cluster.ts';

/** A fault, or an action of the operator. */
interface Step {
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
const listReplicas = ({ workingNodes, servingNodes }: DatabaseCluster) =>
  workingNodes.filter((nodeid) => !servingNodes.includes(nodeid));
/** With two nodes off, the cluster would have no quorum, or no node at all. */
const listDispensable = ({ poweredNodes, layout }: DatabaseCluster) =>
  poweredNodes.length === layout.nodes ? poweredNodes : [];

const movePrimary = (cluster: DatabaseCluster, nodeid: number) =>
  cluster.run(
    `crm_resource --move --resource db-clone --promoted --node node${nodeid}`,
  );

/** The steps of which the sequences consist. */
export const steps = {
  'crash a replica': {
    listTargets: listReplicas,
    actions: ['stop', 'start'],
    run: (cluster, nodeid) => cluster.crash(nodeid),
  },
  'crash a serving instance': {
    listTargets: listServing,
    actions: ['stop', 'start', 'promote'],
    run: (cluster, nodeid) => cluster.crash(nodeid),
  },
  'crash all instances': {
    listTargets: (cluster) => listServing(cluster).slice(0, 1),
    actions: ['start', 'promote'],
    run(cluster) {
      for (const nodeid of cluster.workingNodes) cluster.crash(nodeid);
    },
  },
  'fail a start': {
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
    run: movePrimary,
  },
  'fail a promotion': {
    listTargets: listReplicas,
    actions: ['start', 'promote'],
    run(cluster, nodeid) {
      cluster.failOnce(nodeid, 'promote');
      return movePrimary(cluster, nodeid);
    },
  },
  'fail a demotion': {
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
    listTargets: (cluster) =>
      listDispensable(cluster).filter((id) => cluster.servingNodes.includes(id)),
    actions: ['promote'],
    async run(cluster, nodeid) {
      await cluster.cutPower(nodeid);
      await cluster.boot(nodeid);
    },
  },
  reboot: {
    listTargets: listDispensable,
    actions: ['stop', 'promote'],
    async run(cluster, nodeid) {
      await cluster.shutDown(nodeid);
      await cluster.boot(nodeid);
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

/** These come more often, so that a cluster does not spend its sequence without a spare node. */
const REPAIRS: readonly StepName[] = ['end a standby', 'boot'];

/** Chooses a step that is possible now. */
export function chooseStep(cluster: DatabaseCluster, random: Random): PlannedStep {
  const names = [...(Object.keys(steps) as StepName[]), ...REPAIRS, ...REPAIRS];
  const name = choose(
    random,
    names.filter((each) => steps[each].listTargets(cluster).length > 0),
  );
  const actions = steps[name].actions.filter(
    (action) => cluster.layout.isPromotable || action === 'start' || action === 'stop',
  );
  return {
    name,
    nodeid: choose(random, steps[name].listTargets(cluster)),
    slowAction: choose(random, [...actions, undefined]),
    restartedExporter: choose(random, [
      choose(random, cluster.poweredNodes),
      undefined,
    ]),
  };
}
