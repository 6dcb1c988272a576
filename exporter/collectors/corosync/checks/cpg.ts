import { type CpgGroup, PACEMAKER_GROUPS } from '../../../corosync/cpg-groups.ts';
import { findMemberNodes } from '../../../corosync/membership.ts';
import type { CheckDefinition } from '../../../model/check.ts';
import { getNodeMetricLabels, wrapCommandInSshIfRemote } from '../../../model/node.ts';
import { PEER_REPORT_CPG_GROUP } from '../../../model/peers.ts';
import { createProblem, type Problem } from '../../../model/problem.ts';
import { formatList, pluralize } from '../../../util/text.ts';
import type { FinderInputs } from '../../check-inputs.ts';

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
