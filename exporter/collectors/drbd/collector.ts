import { listChecks } from '../../model/check.ts';
import type { Collector } from '../collector.ts';
import { getReadingValue } from '../corosync/daemon.ts';
import * as checks from './checks.ts';
import { drbdMetrics } from './metrics.ts';
import { findDrbdProblems, findUnknownDrbdChecks } from './problems.ts';
import { DrbdReader } from './reader.ts';
import { memoizePerSnapshot } from './snapshot-cache.ts';
import type { DrbdCluster } from './state.ts';

/** Monitors the DRBD resources of the local node: their replicas, connections and quorum. */
export const drbdCollector: Collector<DrbdCluster> = {
  name: 'drbd',
  metrics: drbdMetrics,
  checks: listChecks(checks),
  createReader: () => new DrbdReader(),
  findProblems: findDrbdProblems,
  findUnknownChecks: findUnknownDrbdChecks,
  listSubjects(state) {
    const drbd = getReadingValue(state.drbd);
    return drbd ? listLabelValues(drbd) : [];
  },
};

/**
 * Lists the resource names, volume numbers and node names that can appear as label values of
 * DRBD problems. The nodes are included because a DRBD peer need not be a member of the
 * Corosync cluster.
 */
const listLabelValues = memoizePerSnapshot(({ resources }): readonly string[] => {
  const values = new Set<string>();
  for (const { name, replicas } of resources) {
    values.add(name);
    for (const { volume, node } of replicas) values.add(`${volume}`).add(node);
  }
  return [...values];
});
