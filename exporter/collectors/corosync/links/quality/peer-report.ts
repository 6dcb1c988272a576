import type {
  LinkQualityPeerReport,
  ReportedLinkQuality,
} from '../../../../model/link-quality.ts';
import type { CorosyncState } from '../../../state.ts';
import { MTU_TOLERANCE_BYTES, PROXMOX_MAX_ROUND_TRIP_SECONDS } from './limits.ts';

/** Builds the local node's report on its links. Undefined if the links are unknown. */
export function buildLinkQualityPeerReport({
  links = [],
  networkIsolationCount = 0,
}: Pick<CorosyncState, 'links' | 'networkIsolationCount'>):
  | LinkQualityPeerReport
  | undefined {
  if (links.length === 0) return undefined;
  const largestMtuBytesByLink: Record<number, number> = {};
  for (const { number, quality } of links)
    if (quality?.mtuBytes !== undefined)
      largestMtuBytesByLink[number] = Math.max(
        largestMtuBytesByLink[number] ?? 0,
        quality.mtuBytes,
      );
  const conspicuousLinks = links.flatMap(
    ({ node, number, quality }): ReportedLinkQuality[] => {
      if (quality === undefined) return [];
      const { recentLatencySeconds = 0, lossEpisodes, mtuBytes = Infinity } = quality;
      // No platform has a lower limit than Proxmox VE.
      const isSlow = recentLatencySeconds > PROXMOX_MAX_ROUND_TRIP_SECONDS;
      const hasSmallMtu =
        mtuBytes < (largestMtuBytesByLink[number] ?? 0) - MTU_TOLERANCE_BYTES;
      if (!isSlow && lossEpisodes === 0 && !hasSmallMtu) return [];
      // Needless detail would change the report, which the peers must then decode again.
      return [
        {
          peerId: node.id,
          link: number,
          recentLatencySeconds: isSlow
            ? roundToTwoDigits(recentLatencySeconds)
            : undefined,
          sustainedLatencySeconds: isSlow
            ? roundToTwoDigits(quality.sustainedLatencySeconds)
            : undefined,
          lossRatio: quality.isLossRecurring
            ? roundToTwoDigits(quality.lossRatio)
            : undefined,
          lossEpisodes,
          isLossRecurring: quality.isLossRecurring,
          mtuBytes: hasSmallMtu ? mtuBytes : undefined,
        },
      ];
    },
  );
  return {
    largestMtuBytesByLink,
    conspicuousLinks,
    networkIsolations: networkIsolationCount,
  };
}

const roundToTwoDigits = (value: number | undefined): number | undefined =>
  value && Number(value.toPrecision(2));
