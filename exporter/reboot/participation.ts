import { type RebootRefusal, SAFE } from '../model/reboot.ts';
import type { ExporterRebootBlocker } from './question.ts';

const WITHOUT_GROUPS: RebootRefusal = {
  kind: 'harmful',
  code: 'LockUnavailable',
  reason:
    'Cannot acquire the reboot lock: cpg.join is false, so all nodes could reboot at the same time.',
  nextStep: 'Remove cpg.join from the settings of this exporter, and restart it.',
  permanent: true,
};

const WITH_METRICS_ONLY: RebootRefusal = {
  ...WITHOUT_GROUPS,
  reason:
    'Cannot acquire the reboot lock: metrics-only is set, so all nodes could reboot at the same time.',
  nextStep: 'Remove metrics-only from the settings of this exporter, and restart it.',
};

/** Refuses if this exporter takes no part in the lock. */
export const participationBlocker: ExporterRebootBlocker = {
  subject: 'the exporters that take part in the lock',
  judge({ settings }, { joinsGroups }) {
    if (settings.isMetricsOnly) return WITH_METRICS_ONLY;
    return joinsGroups ? SAFE : WITHOUT_GROUPS;
  },
};
