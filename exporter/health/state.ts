import type { DrbdCluster } from '../collectors/drbd/state.ts';
import type { PacemakerCluster } from '../collectors/pacemaker/state.ts';
import type { ProxmoxCluster } from '../collectors/proxmox/state.ts';
import type { Alert } from '../model/problem.ts';
import type { CheckOverride } from './overrides.ts';

/** A snapshot of the whole cluster as this node sees it, with the state of its alerts. */
export interface ClusterState extends PacemakerCluster, ProxmoxCluster, DrbdCluster {
  /** The pending and firing alerts, the most severe first. */
  readonly alerts: readonly Alert[];
  readonly settings: HealthSettings;
  /** The error of each collector that has thrown one, by the collector's name. */
  readonly collectorErrors: Readonly<Record<string, string>>;
  /** The time that each collector took to read its component, by the collector's name. */
  readonly collectorSeconds: Readonly<Record<string, number>>;
}

/** The settings of exporter.yml that affect the health checks. */
export interface HealthSettings {
  readonly overrides: readonly CheckOverride[];
  /**
   * Whether the setting `pacemaker.attributes`, which exports Pacemaker's node attributes as
   * metrics, is set.
   */
  readonly selectsAttributes?: boolean;
}
