import { CorosyncNetworkTrouble } from '../collectors/corosync/checks/link-quality.ts';
import { LOSS_RATIO_LOOKBACK_SECONDS } from '../collectors/corosync/links/quality/estimator.ts';
import { SAFE } from '../model/reboot.ts';
import type { ExporterRebootBlocker } from './question.ts';

const { id: CHECK_ID } = CorosyncNetworkTrouble.pair;

/** A new exporter has no measurements of the links, so it cannot yet say that a fault has ended. */
export const unwatchedLinksBlocker: ExporterRebootBlocker = {
  subject: 'the links',
  judge({ beforeRestart, problems }, { node }) {
    if (!beforeRestart?.checkIds.has(CHECK_ID)) return SAFE;
    const minutes = Math.ceil(
      (LOSS_RATIO_LOOKBACK_SECONDS - beforeRestart.secondsAgo) / 60,
    );
    // Once the check fails again, it decides.
    if (minutes <= 0 || problems.some(({ check }) => check.id === CHECK_ID))
      return SAFE;
    return {
      kind: 'unknown',
      code: 'LinksNotYetMeasured',
      reason: `Do not reboot ${node.name}. A link was unstable before an exporter restarted, and has not been measured for long enough since.`,
      permanent: false,
      nextStep: `Ask again in ${minutes} min.`,
      unproven: ['whether the links are stable'],
    };
  },
};
