import type {
  Collector,
  ComponentStatusReader,
  ComponentStatusReaderOptions,
} from './collector.ts';
import { corosyncCollector } from './corosync/collector.ts';
import { drbdCollector } from './drbd/collector.ts';
import { pacemakerCollector } from './pacemaker/collector.ts';
import { proxmoxCollector } from './proxmox/collector.ts';

/** All collectors. Problems of equal severity are listed in this order. */
export const collectors: readonly Collector[] = [
  pacemakerCollector,
  proxmoxCollector,
  drbdCollector,
  corosyncCollector,
];

/**
 * Creates the objects that read the local state of Pacemaker, Proxmox VE and DRBD, one per
 * collector.
 */
export const createComponentStatusReaders = (
  options: ComponentStatusReaderOptions = {},
): ComponentStatusReader[] =>
  collectors.flatMap((collector) => collector.createReader?.(options) ?? []);
