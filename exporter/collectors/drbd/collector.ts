import { listChecks } from '../../model/check.ts';
import type { Manager } from '../../model/transitional.ts';
import {
  type Problems,
  problem,
  problemsOf as serviceProblems,
  toDefinitions,
  warning,
} from '../../model/transitional.ts';
import type { Collector } from '../collector.ts';
import { getLocalNodeName } from '../corosync/config.ts';
import { oldHelper } from '../helper-problems.ts';
import * as checks from './checks.ts';
import { metrics } from './metrics.ts';
import { problemsIn } from './problems.ts';
import { DrbdReader } from './reader.ts';
import type { DrbdCluster } from './state.ts';

/** DRBD, as the rest of the exporter sees it. It runs nothing itself. */
const drbd = {
  open: () => new DrbdReader(),
  metrics,

  managerOf(cluster: DrbdCluster): Manager {
    return { services: [], nodes: [], problems: [...problemsOf(cluster)] };
  },
};

function* problemsOf(cluster: DrbdCluster): Problems {
  const { drbd } = cluster;
  const about = `DRBD on ${getLocalNodeName(cluster)}`;
  if (typeof drbd !== 'string') {
    yield* problemsIn(drbd, cluster);
    if (drbd.isOld) yield oldHelper('drbd-status', 'corosync-exporter-drbd');
  }
  if (drbd === 'silent') {
    const command = 'timeout 5 drbdsetup status';
    yield warning(about, 'does not answer', { command, needed: 'all' });
  }
  if (drbd === 'unwatched') {
    yield problem('unknown', about, 'is not watched', {
      why: 'nobody tells the exporter whether its copies are up to date',
      command:
        'systemctl enable --now corosync-exporter-drbd   # in a container, mount /run/corosync-exporter',
      needed: 'all',
    });
  }
}

export const drbdCollector: Collector<DrbdCluster> = {
  name: 'drbd',
  metrics: [],
  checks: listChecks(checks),
  createReader: drbd.open,
  discoverMetrics: (state) => toDefinitions(drbd.metrics(state)),
  describeServices: drbd.managerOf,
  findProblems(state) {
    const { problems, services } = drbd.managerOf(state);
    return [...problems, ...serviceProblems(services)];
  },
};
