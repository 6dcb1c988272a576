import { existsSync } from 'node:fs';
import { listCheckDefinitionsInModule } from '../../model/check.ts';
import {
  createReading,
  getStatusIfAvailable,
  NOT_INSTALLED,
} from '../../model/component.ts';
import { memoizeByObjectIdentity } from '../../util/memoize.ts';
import type { Collector } from '../collector.ts';
import { drbdCheckInputs } from './check-inputs.ts';
import * as checks from './checks.ts';
import { KernelModuleProbe, withKernelModuleFault } from './kernel-module.ts';
import { drbdMetrics } from './metrics.ts';
import { DRBD_PROC_FILE, DrbdStatusReader } from './reader.ts';
import type { CorosyncStateWithDrbd, DrbdState } from './state.ts';

/** Monitors the DRBD resources of the local node: their replicas, connections and quorum. */
export const drbdCollector: Collector<CorosyncStateWithDrbd> = {
  name: 'drbd',
  metrics: drbdMetrics,
  checks: listCheckDefinitionsInModule(checks),
  checkInputs: drbdCheckInputs,
  createReader: ({ onChange }) =>
    withKernelModuleFault(
      new DrbdStatusReader(undefined, undefined, onChange),
      new KernelModuleProbe(),
    ),
  detectComponent: () =>
    existsSync(DRBD_PROC_FILE) ? createReading('unwatched') : NOT_INSTALLED,
  listSubjects(state) {
    const drbd = getStatusIfAvailable(state.drbd);
    return drbd ? listLabelValues(drbd) : [];
  },
};

/**
 * Lists the resource names, volume numbers and node names that can appear as label values of
 * DRBD problems. The nodes are included because a DRBD peer need not be a member of the
 * Corosync cluster.
 */
const listLabelValues = memoizeByObjectIdentity(
  ({ resources }: DrbdState): readonly string[] => {
    const values = new Set<string>();
    for (const { name, replicas } of resources) {
      values.add(name);
      for (const { volume, node } of replicas) values.add(`${volume}`).add(node);
    }
    return [...values];
  },
);
