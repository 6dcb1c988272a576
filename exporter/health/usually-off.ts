import { listLastFailures } from '../collectors/corosync/checks/last-failures.ts';
import { CorosyncNodeVanished } from '../collectors/corosync/checks/node-failures.ts';
import { CorosyncNodeMissing } from '../collectors/corosync/checks/nodes.ts';
import { CorosyncSplitBrainRisk } from '../collectors/corosync/checks/votes.ts';
import { findOpenAbsence } from '../model/absence-lookup.ts';
import { createProblem, type Problem } from '../model/problem.ts';
import { HOUR_SECONDS } from '../util/time.ts';
import { applyAlertDelayOverrides } from './overrides.ts';
import type { ClusterSnapshot } from './state.ts';

/**
 * Applies the setting `usually-off`. The absence of such a node blocks no reboot, and neither it
 * nor its consequences raise an alert. The consequences still block the reboots that they make unsafe.
 */
export function acceptUsuallyOffNodes(
  problems: readonly Problem[],
  state: ClusterSnapshot,
): readonly Problem[] {
  const { usuallyOff = [] } = state.settings;
  if (usuallyOff.length === 0) return problems;
  const missing = problems.filter(({ check }) => check.id === CorosyncNodeMissing.id);
  const isAccepted = ({ check, labels }: Problem): boolean =>
    check.id === CorosyncNodeMissing.id && usuallyOff.includes(labels.node ?? '');
  const isConsequence = ({ check, labels, causedBy }: Problem): boolean => {
    // The clean shutdown of such a node remains evidence after a restart of the local one.
    if (check.id === CorosyncSplitBrainRisk.id)
      return (
        usuallyOff.includes(labels.node ?? '') &&
        findOpenAbsence(Number(labels.node_id), state.events)?.kind === 'shutDown'
      );
    if (!causedBy || !isAccepted(causedBy) || check.reportsPastEvent) return false;
    if (check.followsAbsenceOf === 'node') return true;
    // While a second node runs, a service that cannot move there has a problem of its own.
    const isAboutService = 'resource' in labels || 'guest' in labels;
    return (
      missing.every(isAccepted) && (!isAboutService || state.members?.length === 1)
    );
  };
  return problems.map((problem) => {
    if (isAccepted(problem))
      return {
        ...mute(problem),
        cause: 'the setting usually-off lists it',
        blocksRebootOf: [],
      };
    if (!isConsequence(problem)) return problem;
    const { node } = (problem.causedBy ?? problem).labels;
    const nextStep = `Start ${node}, which is usually off, and ask again.`;
    return { ...mute(problem), rebootRefusal: { permanent: true, nextStep } };
  });
}

const mute = (problem: Problem): Problem => ({
  ...problem,
  forSeconds: Infinity,
  severity: 'info',
});

/**
 * Drops the failure of a node after an hour if its absence is muted, because it may never return.
 * If it does, that failure is not reported again.
 */
export function dropOldFailuresOfMutedNodes(
  problems: readonly Problem[],
  state: ClusterSnapshot,
): readonly Problem[] {
  const { usuallyOff = [], overrides } = state.settings;
  const isOld = ({ labels }: Problem): boolean =>
    listLastFailures(state).some(
      ({ node, detectedSecondsAgo }) =>
        node.name === labels.node && detectedSecondsAgo >= HOUR_SECONDS,
    );
  // The settings decide, because a node that is back has no problem that could be muted.
  const isAbsenceMuted = ({
    labels: { node = '', node_id = '' },
  }: Problem): boolean => {
    const absence = createProblem(
      CorosyncNodeMissing,
      { node, node_id },
      { command: '' },
    );
    return (
      usuallyOff.includes(node) ||
      applyAlertDelayOverrides(absence, overrides).forSeconds === Infinity
    );
  };
  return problems.filter(
    (each) =>
      !(
        each.check.id === CorosyncNodeVanished.id &&
        isAbsenceMuted(each) &&
        isOld(each)
      ),
  );
}
