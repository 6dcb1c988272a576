import { type Metrics, type Problem, sh, warning } from '../../model/legacy-report.ts';
import type { CollectorOptions, ResourceManager } from '../../model/service.ts';
import { memoizeLast } from '../../util/memoize.ts';
import { silence } from '../corosync/daemon.ts';
import { oldHelper } from '../helper-problems.ts';
import { race } from './fencing.ts';
import { openHelperOutput, requestRefresh } from './helper-client.ts';
import { metrics } from './metrics.ts';
import { joining } from './problems.ts';
import { daemon, PacemakerReader } from './reader.ts';
import * as sbd from './sbd.ts';
import { managerOf } from './services.ts';
import type { PacemakerCluster, PacemakerState } from './state.ts';

/** Pacemaker, as the rest of the exporter sees it. */
export const pacemaker = {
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

  managerOf(cluster: PacemakerCluster): ResourceManager {
    const { services, nodes, problems, ...rest } = managerIn(cluster);
    return {
      services,
      nodes,
      problems: [...sbd.problems(cluster), ...problems],
      ...rest,
    };
  },
};

function managerIn(cluster: PacemakerCluster): ResourceManager {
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
const judge = memoizeLast((state: PacemakerState, views: string): ResourceManager => {
  const known = JSON.parse(views);
  return managerOf(state, (id) => known[id]);
});
