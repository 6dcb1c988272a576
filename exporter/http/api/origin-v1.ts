import { findLocalNode } from '../../corosync/config.ts';
import type { ClusterState } from '../../health/state.ts';

/** The keys of the status and history JSON that say which node reported it, and when. */
export interface ReportOriginJsonV1 {
  /** The name of the cluster. Omitted if it has none, or if Corosync has never responded. */
  readonly cluster?: string | undefined;
  /** The name of the reporting node. */
  readonly node?: string | undefined;
  readonly time: string;
  /** The report describes the simulated cluster of `--demo`. */
  readonly simulated: boolean;
}

/** Returns the cluster name, the reporting node and the time of a snapshot, for the JSON API. */
export const serializeReportOriginV1 = (state: ClusterState): ReportOriginJsonV1 => ({
  cluster: state.configuration?.clusterName || undefined,
  node: (findLocalNode(state) ?? state.offlineNode)?.name,
  time: formatRfc3339Time(state.time),
  simulated: state.simulated,
});

/** Formats milliseconds since the epoch as a UTC time, such as `2026-12-18T03:12:40.000Z`. */
export const formatRfc3339Time = (timeMs: number): string =>
  new Date(timeMs).toISOString();
