import { existsSync } from 'node:fs';
import { createReading, NOT_INSTALLED } from '../../model/component.ts';
import { memoizeByObjectIdentity } from '../../util/memoize.ts';
import type { Collector } from '../collector.ts';
import { listSubjectsOfComponent } from '../component-checks.ts';
import { drbdCheckInputs } from './checks/inputs.ts';
import { moduleChecks } from './checks/module.ts';
import { monitoringChecks } from './checks/monitoring.ts';
import { replicaChecks } from './checks/replicas.ts';
import { resourceChecks } from './checks/resources.ts';
import { KernelModuleProbe, withKernelModuleFault } from './kernel-module.ts';
import { drbdMetrics } from './metrics.ts';
import { DRBD_PROC_FILE, DrbdStatusReader } from './reader.ts';
import { nextKernelBlocker } from './reboot-blocker.ts';
import { warnIfFailoverLacksUpToDateReplica } from './service-data.ts';
import type { CorosyncStateWithDrbd, DrbdState } from './state.ts';

/** Monitors the DRBD resources of the local node: their replicas, connections and quorum. */
export const drbdCollector: Collector<CorosyncStateWithDrbd> = {
  name: 'drbd',
  metrics: drbdMetrics,
  checks: [...resourceChecks, ...replicaChecks, ...monitoringChecks, ...moduleChecks],
  checkInputs: drbdCheckInputs,
  createReader: ({ onChange }) =>
    withKernelModuleFault(
      new DrbdStatusReader(undefined, undefined, onChange),
      new KernelModuleProbe(),
    ),
  detectComponent: () =>
    existsSync(DRBD_PROC_FILE) ? createReading('unwatched') : NOT_INSTALLED,
  correctServices: (services, { drbd: { status } }) =>
    status
      ? services.map((each) => warnIfFailoverLacksUpToDateReplica(each, status))
      : services,
  listSubjects: ({ drbd }) =>
    listSubjectsOfComponent(
      drbd,
      ['DRBD', 'drbd-status', 'DRBD status'],
      listLabelValues,
    ),
  reboot: { productName: 'DRBD', blockers: [nextKernelBlocker] },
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
