import type { Metrics, Problem } from '../model/legacy-report.ts';
import type {
  CollectorOptions,
  CollectorReport,
  ResourceManager,
} from '../model/service.ts';
import { getReadingValue } from './corosync/daemon.ts';
import type { CorosyncState } from './corosync/state.ts';
import { drbd } from './drbd/collector.ts';
import { applyReplicaState } from './drbd/service-data.ts';
import { pacemaker } from './pacemaker/collector.ts';
import { proxmox } from './proxmox/collector.ts';

/**
 * What runs on Corosync, in the order of /metrics. The state of each one has the same
 * name.
 */
const all = { pacemaker, proxmox, drbd };

/** What all of them know. */
type SourceStates = (typeof all)[keyof typeof all]['managerOf'] extends (
  state: infer State,
) => unknown
  ? State
  : never;

/**
 * The cluster right now: what Corosync says, and what those say who run services on it.
 */
export interface ClusterState extends SourceStates {
  /** What has been wrong for so long that somebody has to hear of it. */
  readonly alerts: readonly Problem[];
  readonly settings: HealthSettings;
}

/** What the operator has written about what the exporter finds. */
export interface HealthSettings {
  /** Seconds that a problem may last, such as `node3 is in standby`. `never`: it is meant. */
  readonly problems: Readonly<Record<string, number | 'never'>>;
  /** Some of Pacemaker's attributes are selected. */
  readonly attributes?: boolean;
}

/** What nobody has asked. */
export const nothing = {
  ...(Object.fromEntries(Object.keys(all).map((name) => [name, 'absent'])) as Record<
    keyof typeof all,
    'absent'
  >),
  alerts: [],
  settings: { problems: {} },
};

/** How the rest of the exporter sees a source. */
interface Source {
  open(options: CollectorOptions): CollectorReader;
  metrics(state: ClusterState): Metrics;
  /** What it runs, and what is wrong. */
  managerOf(state: ClusterState): Partial<ResourceManager>;
}

export const sources: Readonly<Record<string, Source>> = all;

/** All that can be asked on this node. */
export const createReaders = (options: CollectorOptions = {}): CollectorReader[] =>
  Object.values(sources).map((source) => source.open(options));

/** All that runs services. Some run Pacemaker on Proxmox VE. */
export function describeResourceManagers(state: ClusterState): ResourceManager {
  const managers = Object.values(sources).map((source) => source.managerOf(state));
  const services = managers.flatMap((manager) => manager.services ?? []);
  const data = getReadingValue(state.drbd);
  return {
    services: data
      ? services.map((service) => applyReplicaState(service, data))
      : services,
    problems: managers.flatMap(({ problems = [] }) => problems),
    nodes: managers.flatMap(({ nodes = [] }) => nodes),
    ignoresQuorum: managers.some(({ ignoresQuorum }) => ignoresQuorum),
    freezesWithoutQuorum: managers.some(({ freezesWithoutQuorum: freezes }) => freezes),
    fencingDisabled: managers.some(
      ({ fencingDisabled: withoutFencing }) => withoutFencing,
    ),
    watchdog: managers.find(({ watchdog }) => watchdog)?.watchdog,
  };
}

export type Report = CollectorReport<ClusterState>;

/** Asks a source on this node, after Corosync has answered. */
export interface CollectorReader {
  report(cluster: CorosyncState): Report | Promise<Report>;
  /** Lets it report what is true now. Resolves to a sentence if that does not work. */
  renew?(): Promise<string>;
}
