import type { MeasuredLinkQuality } from '../../../../model/link-quality.ts';
import { pluralize } from '../../../../util/text.ts';
import type { LinkQualityFaultKind } from './faults.ts';

/** Formats a round-trip time in milliseconds with two significant digits: "0.25 ms", "52 ms". */
export const formatRoundTripAsMilliseconds = (seconds: number): string =>
  `${Number((1000 * seconds).toPrecision(2))} ms`;

/**
 * Describes the fault of a link in a few words, with its current figures, such as
 * "slow (52 ms)". The figures change, so the text is not suitable as a metric label.
 */
export function describeLinkQualityFault(
  kind: LinkQualityFaultKind,
  { recentLatencySeconds = 0, lossEpisodes, lossRatio, mtuBytes }: MeasuredLinkQuality,
): string {
  switch (kind) {
    case 'unstable': {
      const share = lossRatio
        ? `, ${Number((100 * lossRatio).toPrecision(2))} % in 10 min`
        : '';
      return `unstable (lost pings ${lossEpisodes} ${pluralize('time', lossEpisodes)} in 1 h${share})`;
    }
    case 'slow':
      return `slow (${formatRoundTripAsMilliseconds(recentLatencySeconds)})`;
    case 'smallMtu':
      return `smaller MTU (${mtuBytes} bytes)`;
  }
}
