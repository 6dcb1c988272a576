import type { CorosyncDetailReaderFactory } from '../corosync/detail-reader.ts';
import type { Check } from '../model/check-finder.ts';
import type { ComponentReading } from '../model/component.ts';
import type { ExceededInputLimit } from '../model/limit.ts';
import type { MetricDefinition } from '../model/metric.ts';
import type { RebootBlocker, RebootWithoutQuorum } from '../model/reboot.ts';
import type {
  FailoverBlocker,
  HaService,
  ObservedChange,
  ResourceManagerEvent,
  ResourceManagerState,
} from '../model/service.ts';
import type { CheckInputReaders } from './check-inputs.ts';
import type { CorosyncState } from './state.ts';

/**
 * Monitors one component of the cluster, such as Pacemaker or DRBD. Apart from its reader,
 * a collector is a set of pure functions over a snapshot. If it throws, only its own
 * results are lost.
 */
export interface Collector<State extends CorosyncState = CorosyncState> {
  /** The value of the labels `collector` and `component`, and the key in the snapshot. */
  readonly name: string;
  readonly metrics: readonly MetricDefinition<State>[];
  /** The health checks. Problems of equal severity are listed in this order. */
  readonly checks: readonly Check[];
  /** Computes the inputs of the checks that are not simply fields of the snapshot. */
  readonly checkInputs?: CheckInputReaders<State, Record<string, unknown>>;
  /**
   * Creates the object that reads this component's state on the local node. The Corosync
   * collector has none, because Corosync is read before all other components.
   */
  createReader?(options: ComponentStatusReaderOptions): ComponentStatusReader<State>;
  /** The reads that this collector adds to each snapshot of the local Corosync. */
  readonly corosyncReaders?: readonly CorosyncDetailReaderFactory[];
  /**
   * Finds out whether the component runs, without its helper, for when the collector is
   * disabled.
   */
  detectComponent?(corosync: CorosyncState): ComponentReading<never>;
  /** Describes the services and nodes, if the component is a resource manager. */
  describeServices?(state: State): ResourceManagerState | undefined;
  /** Corrects the failover status of the resource managers' services that use this component. */
  correctServices?(services: readonly HaService[], state: State): readonly HaService[];
  /**
   * Lists the label values that this collector's health checks can have besides node and
   * service names, such as link numbers. They are used to report a misspelled name in
   * exporter.yml. Undefined while they are unknown.
   */
  listSubjects?(state: State): readonly string[] | undefined;
  /** Declares metrics whose names are only known at run time. */
  discoverMetrics?(state: State): readonly MetricDefinition<State>[];
  /** What the component adds to the answer of `may-reboot`, besides its health checks. */
  readonly reboot?: RebootContribution<State>;
}

/** A component's part in the decision on a reboot. */
export interface RebootContribution<State> {
  /** The product name that refusals show. */
  readonly productName: string;
  readonly blockers: readonly RebootBlocker<State>[];
  /** The inputs of checks whose absence the blockers judge, instead of the unknown checks. */
  readonly judgedInputs?: readonly string[];
  /** Returns the component's own steps for a reboot that loses quorum, if it is in use. */
  listStepsWithoutQuorum?(
    state: State,
    reboot: RebootWithoutQuorum,
  ): readonly string[] | undefined;
}

/** The settings and callbacks with which a collector opens its component. */
export interface ComponentStatusReaderOptions {
  /** Selects Pacemaker's node attributes by name. */
  readonly attributes?: RegExp | undefined;
  /** Selects the node attributes that any output shows. These include `attributes`. */
  readonly shownAttributes?: RegExp | undefined;
  /** Whether a failure quotes the resource agent: `pacemaker.exit-reasons`. */
  readonly showsExitReasons?: boolean | undefined;
  /** The IDs of the checks whose alerts the previous process of the exporter has saved. */
  readonly failingBeforeRestart?: ReadonlySet<string> | undefined;
  /** Called when the component has new data that should be read before the next scrape. */
  readonly onChange?: () => void;
}

/** Reads one component on the local node, and owns the caches for it. */
export interface ComponentStatusReader<State extends CorosyncState = CorosyncState> {
  /** The name of the collector that this reader belongs to, such as `pacemaker`. */
  readonly name: string;
  /**
   * Reads the component's current state and events. It is called after Corosync has been
   * read, even if that failed.
   */
  report(
    corosync: CorosyncState,
  ): ComponentStatusReadResult<State> | Promise<ComponentStatusReadResult<State>>;
  /**
   * Brings the component's data up to date before a reboot is approved. Resolves to the
   * reason if that fails, and to an empty string otherwise. `nodeId` is the node to reboot.
   * It must return within 4 s, so it only starts longer work.
   */
  refresh?(nodeId: number): Promise<string>;
}

/** The result of reading one component: its snapshot, events and failover prediction. */
export interface ComponentStatusReadResult<State> {
  /** The collector's part of the cluster snapshot. */
  readonly state?: Partial<State>;
  /** Set if the component's status is too large to be read. Its state is then `outdated`. */
  readonly exceededLimit?: ExceededInputLimit | undefined;
  /** Events for the history, in any order. */
  readonly events?: readonly ResourceManagerEvent[] | undefined;
  /** The changes since the previous read that have no timestamp of their own. */
  readonly changes?: readonly ObservedChange[] | undefined;
  /**
   * The node whose clock dated all `events`. By default, a resource event is dated by the node
   * on which it happened.
   */
  readonly eventClockNodeName?: string | undefined;
  /** For each online node, by its Corosync ID: the services that run only there. */
  readonly servicesByNode?: readonly {
    readonly id?: number | undefined;
    readonly services: readonly string[];
  }[];
  /** The local resources that could not fail over now. Undefined if that is unknown. */
  readonly blockedResources?: readonly string[] | undefined;
  /** Why the resources in `blockedResources` could not fail over. */
  readonly failoverBlockers?: readonly FailoverBlocker[] | undefined;
}
