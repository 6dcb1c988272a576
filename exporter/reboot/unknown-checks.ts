import { listEnabledCollectors } from '../collectors/index.ts';
import { getLocalNodeName } from '../corosync/config.ts';
import { findNodesInGroup } from '../corosync/cpg-groups.ts';
import type { ClusterState } from '../health/state.ts';
import { PEER_REPORT_CPG_GROUP } from '../model/peers.ts';
import { SAFE } from '../model/reboot.ts';
import { formatList } from '../util/text.ts';
import { type ExporterRebootBlocker, getReading } from './question.ts';

/** Refuses while a health check that could forbid the reboot cannot be evaluated. */
export const unknownChecksBlocker: ExporterRebootBlocker = {
  subject: 'the health checks that cannot be evaluated',
  judge(state, { node }) {
    const ids = listUnknownBlockingChecks(state);
    if (ids.length === 0) return SAFE;
    return {
      kind: 'unknown',
      code: 'ChecksUnknown',
      reason: `The effects of rebooting ${node.name} are unknown, because ${getLocalNodeName(state)} lacks the data for ${formatList(ids)}.`,
      permanent: false,
      nextStep: `Ask again in a few seconds. If this repeats, run on ${getLocalNodeName(state)}: corosync-exporter doctor`,
      unproven: [`the results of the health checks ${formatList(ids)}`],
    };
  },
};

function listUnknownBlockingChecks(state: ClusterState): readonly string[] {
  const ids = new Set<string>();
  const dispensable = listDispensableInputs(state);
  for (const { name, checks, reboot } of listEnabledCollectors(
    state.settings.disabledCollectors,
  )) {
    const reason = getReading(state, name)?.noStatusReason;
    // A node that does not run the component has no helper. For one that does,
    // CorosyncExporterHelperMissing refuses.
    if (reason === 'unwatched') continue;
    // CorosyncExporterHelperOutdated refuses, and asking again would not help.
    if (reason === 'incompatible') continue;
    const isExcused = (input: string): boolean =>
      dispensable.includes(input) || reboot?.judgedInputs?.includes(input) === true;
    for (const check of checks) {
      const { id, variants } = check;
      const unknown = state.unknownChecks.get(id);
      // Several collectors can declare a check with the same ID.
      if (unknown?.check !== check) continue;
      if (variants.every(({ rebootRefusal }) => rebootRefusal.kind === 'none'))
        continue;
      const { missingInputs } = unknown;
      if (missingInputs.length === 0 || !missingInputs.every(isExcused)) ids.add(id);
    }
  }
  return [...ids];
}

/** Lists the inputs of checks that this cluster never has, or that another blocker judges. */
function listDispensableInputs(state: ClusterState): readonly string[] {
  const { configuration, quorumTransitions, outage, pendingChanges } = state;
  const lacksQuorumProvider = quorumTransitions === undefined && outage === undefined;
  return [
    'groups',
    ...(configuration && configuration.transport !== 'knet' ? ['links'] : []),
    ...(lacksQuorumProvider ? ['quorum', 'votes'] : []),
    // The answer lists an unreadable corosync.conf as not checked.
    ...(pendingChanges ? ['configFile'] : []),
    // The lock refuses if a member has no exporter, and names that member.
    ...(lacksExporter(state) ? ['reportsOfAllMembers'] : []),
  ];
}

function lacksExporter(state: ClusterState): boolean {
  const exporters = findNodesInGroup(state, PEER_REPORT_CPG_GROUP);
  return exporters.length < (state.members?.length ?? 0);
}
