import type { ClusterState } from '../../../exporter/health/state.ts';
import { evaluate } from '../../support/evaluate.ts';
import { buildCluster } from '../../support/states.ts';

/** Builds a cluster snapshot in which link 1 of node2 has lost pings four times. */
export function buildClusterWithUnstableLink(
  options?: Parameters<typeof buildCluster>[0],
): ClusterState {
  const state = buildCluster(options);
  const { members = [] } = state;
  const buildLinkQuality = (id: number) => ({
    largestMtuBytesByLink: { 0: 1397, 1: 1397 },
    networkIsolations: 0,
    conspicuousLinks: members
      .filter((peerId) => peerId !== id && [id, peerId].includes(2))
      .map((peerId) => ({
        peerId,
        link: 1,
        lossEpisodes: 4,
        lossRatio: 0.02,
        isLossRecurring: true,
      })),
  });
  const reports = Object.entries(state.peerReports).map(([id, report]) => [
    id,
    { ...report, linkQuality: buildLinkQuality(Number(id)) },
  ]);
  return evaluate({ ...state, peerReports: Object.fromEntries(reports) });
}
