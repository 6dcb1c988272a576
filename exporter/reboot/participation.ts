import { findMemberNodes } from '../corosync/membership.ts';
import type { RebootRefusal } from '../model/reboot.ts';
import { formatList } from '../util/text.ts';
import type { ExporterRebootBlocker } from './question.ts';

const WITHOUT_GROUPS: RebootRefusal = {
  kind: 'harmful',
  code: 'LockUnavailable',
  reason:
    'Cannot acquire the reboot lock: cpg.join is false, so all nodes could reboot at the same time. Remove cpg.join from the settings of this exporter.',
  permanent: true,
};

const WITH_METRICS_ONLY: RebootRefusal = {
  ...WITHOUT_GROUPS,
  reason:
    'Cannot acquire the reboot lock: metrics-only is set, so all nodes could reboot at the same time. Remove metrics-only from the settings of this exporter.',
};

/** Refuses if this exporter takes no part in the lock, and names the others that take none. */
export const participationBlocker: ExporterRebootBlocker = {
  subject: 'the exporters that take part in the lock',
  judge(state, { joinsGroups, dryRun }) {
    const outdated = findMemberNodes(state).filter(({ id }) => {
      const report = state.peerReports[id];
      return report && !(dryRun ? report.answersDryRun : report.answersLockRequests);
    });
    const names = formatList(outdated.map(({ name }) => name));
    const notChecked = names
      ? [`objections from ${names}, where the exporter is too old to be asked`]
      : [];
    if (state.settings.isMetricsOnly) return { ...WITH_METRICS_ONLY, notChecked };
    return { ...(joinsGroups ? { kind: 'safe' } : WITHOUT_GROUPS), notChecked };
  },
};
