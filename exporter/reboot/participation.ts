import { collectors } from '../collectors/index.ts';
import { findMemberNodes } from '../corosync/membership.ts';
import { type RebootRefusal, SAFE } from '../model/reboot.ts';
import { formatList } from '../util/text.ts';
import { type ExporterRebootBlocker, getReading } from './question.ts';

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

/** Refuses if only the exporter on the node to reboot could have the proof, and is too old. */
export const unprovenPeerBlocker: ExporterRebootBlocker = {
  subject: 'the version of the exporter on the node',
  judge(state, { node: { id, name }, isForPeer }) {
    const report =
      id === undefined || id === state.localId ? undefined : state.peerReports[id];
    // An older exporter that asks about its own node decides as its release always has.
    if (report === undefined || report.provesReboots || isForPeer) return SAFE;
    // The peers of the demo send the reports of an older release.
    if (state.simulated) return SAFE;
    const component = collectors.find(
      (each) =>
        each.reboot?.isProvenByTarget && getReading(state, each.name)?.isInstalled,
    )?.reboot?.productName;
    if (component === undefined) return SAFE;
    return {
      kind: 'unknown',
      code: 'PeerCannotProve',
      reason: `The effects of a reboot are unknown, because the exporter on ${name} is too old to prove them for ${component}.`,
      permanent: true,
      nextStep: `Upgrade corosync-exporter on ${name}, which needs no reboot, or run may-reboot there.`,
      unproven: [`which services of ${component} the reboot of ${name} interrupts`],
    };
  },
};
