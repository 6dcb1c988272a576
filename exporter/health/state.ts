import type { CorosyncStateWithDrbd } from '../collectors/drbd/state.ts';
import type { CorosyncStateWithPacemaker } from '../collectors/pacemaker/state.ts';
import type { CorosyncStateWithProxmox } from '../collectors/proxmox/state.ts';
import type { ExceededInputLimit } from '../model/limit.ts';
import type { Alert } from '../model/problem.ts';
import type { AlertDelayOverride } from './overrides.ts';

/** A snapshot of the whole cluster as this node sees it, with the state of its alerts. */
export interface ClusterState
  extends CorosyncStateWithPacemaker,
    CorosyncStateWithProxmox,
    CorosyncStateWithDrbd {
  /** The pending and firing alerts, the most severe first. */
  readonly alerts: readonly Alert[];
  readonly settings: HealthCheckSettings;
  /** The error of each collector that has thrown one, by the collector's name. */
  readonly collectorErrors: Readonly<Record<string, string>>;
  /** The inputs that were too large to be processed completely in this read. */
  readonly exceededLimits?: readonly ExceededInputLimit[];
  /** The time that each collector took to read its component, by the collector's name. */
  readonly collectorSeconds: Readonly<Record<string, number>>;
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
  /** The setting `metrics-only`. */
  readonly isMetricsOnly?: boolean;
}
