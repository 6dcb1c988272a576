import { listChecks } from '../../model/check.ts';
import type { Problem } from '../../model/problem.ts';
import type { Manager } from '../../model/transitional.ts';
import {
  type Metrics,
  problemsOf as serviceProblems,
  toDefinitions,
  warning,
} from '../../model/transitional.ts';
import { memoizeLast } from '../../util/memoize.ts';
import { sh } from '../../util/shell.ts';
import type { Collector, CollectorOptions } from '../collector.ts';
import { silence } from '../corosync/daemon.ts';
import { oldHelper } from '../helper-problems.ts';
import * as checks from './checks.ts';
import { race } from './fencing.ts';
import { openHelperOutput, requestRefresh } from './helper-client.ts';
import { metrics } from './metrics.ts';
import { joining } from './problems.ts';
import { daemon, PacemakerReader } from './reader.ts';
import * as sbd from './sbd.ts';
import { managerOf } from './services.ts';
import type { PacemakerCluster, PacemakerState } from './state.ts';

/** Pacemaker, as the rest of the exporter sees it. */
const pacemaker = {
  open: ({ attributes, onChange }: CollectorOptions) =>
    new PacemakerReader(
      openHelperOutput(undefined, onChange),
      attributes,
      requestRefresh,
    ),

  metrics: (cluster: PacemakerCluster): Metrics => ({
    ...metrics(cluster),
    ...sbd.metrics(cluster),
  }),

  managerOf(cluster: PacemakerCluster): Manager {
    const { services, nodes, problems, ...rest } = managerIn(cluster);
    return {
      services,
      nodes,
      problems: [...sbd.problems(cluster), ...problems],
      ...rest,
    };
  },
};

function managerIn(cluster: PacemakerCluster): Manager {
  const { pacemaker } = cluster;
  if (typeof pacemaker === 'string') {
    return {
      services: [],
      nodes: [],
      problems: [...silence(daemon, pacemaker, cluster)],
    };
  }
  const views = Object.entries(cluster.views).map(([id, { notReady, losses }]) => [
    id,
    { notReady, losses },
  ]);
  const manager = judge(pacemaker, JSON.stringify(Object.fromEntries(views)));
  const { hasNodeList, nodes = [] } = cluster.configuration ?? {};
  const isListed = (id: number) => !hasNodeList || nodes.some((node) => node.id === id);
  const removed = pacemaker.nodes
    .filter(({ id }) => id !== undefined && !isListed(id))
    .map(({ name }) => name);
  return {
    ...manager,
    nodes: manager.nodes.filter(({ name }) => !removed.includes(name)),
    problems: [
      ...(pacemaker.unasked ? [oldHelper('pacemaker-status', daemon.helper)] : []),
      ...joining(pacemaker.nodes, cluster),
      ...race(pacemaker, cluster),
      ...removed.map(leftOver),
      ...manager.problems,
    ],
  };
}

const leftOver = (name: string): Problem =>
  warning(name, 'is still listed by Pacemaker', {
    why: 'it was removed from corosync.conf, so it cannot come back',
    command: sh`crm_node --force --remove ${name}`,
  });

/** With many resources that takes long, and the answer stays the same for hours. */
const judge = memoizeLast((state: PacemakerState, views: string): Manager => {
  const known = JSON.parse(views);
  return managerOf(state, (id) => known[id]);
});

export const pacemakerCollector: Collector<PacemakerCluster> = {
  name: 'pacemaker',
  metrics: [],
  checks: listChecks(checks),
  createReader: pacemaker.open,
  discoverMetrics: (state) => toDefinitions(pacemaker.metrics(state)),
  describeServices: pacemaker.managerOf,
  findProblems(state) {
    const { problems, services } = pacemaker.managerOf(state);
    return [...problems, ...serviceProblems(services)];
  },
};
