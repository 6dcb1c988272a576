import type { CollectedState } from '../collectors/index.ts';
import type { ExceededInputLimit } from '../model/limit.ts';
import type { Alert, Problem } from '../model/problem.ts';
import type { ResourceManagerState } from '../model/service.ts';
import type { AlertDelayOverride } from './overrides.ts';
import type { UnknownCheck } from './run-checks.ts';

/** A snapshot of the whole cluster as this node sees it, with the state of its alerts. */
export interface ClusterState extends ClusterSnapshot {
  /** The combined services and nodes of all resource managers. */
  readonly manager: ResourceManagerState;
  /** The failing checks that are not inhibited, the most severe first. */
  readonly problems: readonly Problem[];
  /** The checks that cannot be evaluated completely now, by their IDs. */
  readonly unknownChecks: ReadonlyMap<string, UnknownCheck>;
  /** The pending and firing alerts, the most severe first. */
  readonly alerts: readonly Alert[];
}

/** What one read of the cluster has found, before the health checks are evaluated. */
export interface ClusterSnapshot extends CollectedState {
  readonly settings: HealthCheckSettings;
  /** The error of each collector that has thrown one, by the collector's name. */
  readonly collectorErrors: Readonly<Record<string, string>>;
  /** The inputs that were too large to be processed completely in this read. */
  readonly exceededLimits?: readonly ExceededInputLimit[];
  readonly beforeRestart?: ChecksBeforeRestart | undefined;
  /** The time that each collector took to read its component, by the collector's name. */
  readonly collectorSeconds: Readonly<Record<string, number>>;
}

/** The checks that were failing when the exporter last restarted. */
export interface ChecksBeforeRestart {
  readonly checkIds: ReadonlySet<string>;
  readonly secondsAgo: number;
}

/** The settings of exporter.yml that affect the health checks. */
export interface HealthCheckSettings {
  readonly overrides: readonly AlertDelayOverride[];
  /**
   * Whether the setting `pacemaker.attributes`, which exports Pacemaker's node attributes as
   * metrics, is set.
   */
  readonly selectsAttributes?: boolean;
  /** The names of the collectors that are turned off, as with `--no-collector.drbd`. */
  readonly disabledCollectors?: readonly string[];
  /** The setting `usually-off`. */
  readonly usuallyOff?: readonly string[] | undefined;
  /** The setting `metrics-only`. */
  readonly isMetricsOnly?: boolean;
}
