import { type CpgGroup, PACEMAKER_GROUPS } from '../../../corosync/cpg-groups.ts';
import { findMemberNodes } from '../../../corosync/membership.ts';
import type { CheckDefinition } from '../../../model/check.ts';
import { CheckList } from '../../../model/check-finder.ts';
import { getNodeMetricLabels, wrapCommandInSshIfRemote } from '../../../model/node.ts';
import { PEER_REPORT_CPG_GROUP } from '../../../model/peers.ts';
import { createProblem, type Problem } from '../../../model/problem.ts';
import { formatList, pluralize } from '../../../util/text.ts';
import { MINUTE_SECONDS } from '../../../util/time.ts';
import type { FinderInputs } from '../../check-inputs.ts';
import {
  COROSYNC_UNAVAILABLE_INHIBITORS,
  NO_STABLE_QUORUM_INHIBITORS,
} from '../../inhibitors.ts';
import { getDlmLockspaceCpgGroupName } from '../cpg/dlm-lockspaces.ts';
import type { CorosyncCheckInputs } from './inputs.ts';

/** The checks of the CPG groups of other daemons. */
export const cpgChecks = new CheckList<CorosyncCheckInputs>();

/** Fails when a daemon has left its process group on one member, and still runs on others. */
export const CorosyncCpgGroupIncomplete = cpgChecks.define({
  id: 'CorosyncCpgGroupIncomplete',
  severity: 'warning',
  forSeconds: 5 * MINUTE_SECONDS,
  labels: ['node', 'node_id', 'group'],
  summary: 'A cluster daemon is missing on {node}',
  impact: 'The node cannot take over the services that depend on {group}.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: { nodes: 'others', kind: 'harmful', permanent: false },
  needs: ['configuration', 'members', 'groups'],
  uses: ['localId'],
  find: findCpgGroupsMissingAMember,
});

/**
 * Finds daemons that have left their CPG group on one member, but still run on others.
 * That node may be about to leave, so other nodes may not reboot meanwhile.
 */
export function* findCpgGroupsMissingAMember(
  state: FinderInputs<'configuration' | 'members' | 'groups', 'localId'>,
  check: CheckDefinition<'node' | 'node_id' | 'group'>,
): Iterable<Problem> {
  const { groups, members, localId } = state;
  const active = groups.filter(
    (group) => isExpectedOnAllNodes(group) && members.some((id) => group.members[id]),
  );
  for (const node of findMemberNodes(state)) {
    const names = active
      .filter((group) => group.members[node.id] === 0)
      .map(({ name }) => name);
    for (const group of names) {
      const command = chooseStatusCommand(group);
      // The groups of one product share their cause, so that they appear as one message.
      const related = names.filter((name) => chooseStatusCommand(name) === command);
      yield createProblem(
        check,
        { ...getNodeMetricLabels(node), group },
        {
          cause: `the node has left the CPG ${pluralize('group', related.length)} ${formatList(related)}, in which other nodes remain`,
          command: wrapCommandInSshIfRemote(node, localId, command),
        },
      );
    }
  }
}

/**
 * Whether a CPG group should have a process on every node. The exporter and DLM need not run
 * on every node, and sbd has its own checks.
 */
const isExpectedOnAllNodes = ({ name }: CpgGroup): boolean =>
  name !== PEER_REPORT_CPG_GROUP &&
  !name.startsWith('dlm:') &&
  !name.startsWith('sbd:');

function chooseStatusCommand(group: string): string {
  if (PACEMAKER_GROUPS.has(group)) return 'systemctl status pacemaker';
  if (group.startsWith('pve_')) return 'systemctl status pve-cluster';
  return 'systemctl --failed';
}

/** Fails when the kernel uses a DLM lockspace that dlm_controld no longer manages. */
export const CorosyncDlmLockspaceUncontrolled = cpgChecks.define({
  id: 'CorosyncDlmLockspaceUncontrolled',
  severity: 'critical',
  forSeconds: MINUTE_SECONDS,
  isRecordedInHistory: true,
  labels: ['node', 'lockspace'],
  summary: '{node} has left DLM lockspace {lockspace}',
  impact:
    'GFS2, OCFS2 or shared LVM can hang on every node in the lockspace until {node} is fenced or rebooted.',
  inhibitedBy: COROSYNC_UNAVAILABLE_INHIBITORS,
  isLikelyCause: true,
  rebootRefusal: {
    nodes: 'others',
    kind: 'harmful',
    permanent: true,
    wayOut: 'Reboot {node} first.',
  },
  needs: ['uncontrolledDlmLockspaces', 'localNodeName'],
  find: ({ uncontrolledDlmLockspaces, localNodeName: node }, check) =>
    uncontrolledDlmLockspaces.map((lockspace) =>
      createProblem(
        check,
        { node, lockspace },
        {
          cause: `the kernel uses the lockspace, but the node is not in the CPG group ${getDlmLockspaceCpgGroupName(lockspace)}, so dlm_controld has exited or lost its connection to Corosync`,
          command: 'journalctl -t dlm_controld --since=-1h',
        },
      ),
    ),
});
