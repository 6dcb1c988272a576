import type {
  Collector,
  ComponentStatusReader,
  ComponentStatusReaderOptions,
} from './collector.ts';
import { corosyncCollector } from './corosync/collector.ts';
import { createDisabledReader } from './disabled-reader.ts';
import { drbdCollector } from './drbd/collector.ts';
import type { CorosyncStateWithDrbd } from './drbd/state.ts';
import { pacemakerCollector } from './pacemaker/collector.ts';
import type { CorosyncStateWithPacemaker } from './pacemaker/state.ts';
import { proxmoxCollector } from './proxmox/collector.ts';
import type { CorosyncStateWithProxmox } from './proxmox/state.ts';

/** Corosync's state, together with the part of a snapshot that each collector adds. */
export interface CollectedState
  extends CorosyncStateWithPacemaker,
    CorosyncStateWithProxmox,
    CorosyncStateWithDrbd {}

/** All collectors. Problems of equal severity are listed in this order. */
export const collectors: readonly Collector[] = [
  pacemakerCollector,
  proxmoxCollector,
  drbdCollector,
  corosyncCollector,
];

/** Lists the collectors whose metrics and checks the operator has not disabled. */
export const listEnabledCollectors = (
  disabledNames: readonly string[] = [],
): readonly Collector[] =>
  collectors.filter(({ name }) => !disabledNames.includes(name));

/**
 * Creates the objects that read the local state of Pacemaker, Proxmox VE and DRBD, one per
 * collector.
 */
export const createComponentStatusReaders = (
  options: ComponentStatusReaderOptions = {},
  disabledNames: readonly string[] = [],
): ComponentStatusReader[] =>
  collectors.flatMap((collector) =>
    disabledNames.includes(collector.name)
      ? createDisabledReader(collector)
      : (collector.createReader?.(options) ?? []),
  );
