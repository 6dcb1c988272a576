import type { CheckDefinition } from '../../../model/check.ts';
import { CheckList } from '../../../model/check-finder.ts';
import { createProblem, type Problem } from '../../../model/problem.ts';
import { formatList } from '../../../util/text.ts';
import { MINUTE_SECONDS } from '../../../util/time.ts';
import { NO_STABLE_QUORUM_INHIBITORS } from '../../inhibitors.ts';
import type { QuorumAndPeerReportsByNode } from '../failover-context.ts';
import { isHaInUse } from '../queries.ts';
import type { ProxmoxState } from '../state.ts';
import type { ProxmoxCheckInputs } from './inputs.ts';

/** The checks of whether the cluster would keep quorum after the failure of a node. */
export const quorumChecks = new CheckList<ProxmoxCheckInputs>();

/** Fails when the quorum server is a guest of the cluster, and its node's failure would lose quorum. */
export const ProxmoxQdeviceInCluster = quorumChecks.define({
  id: 'ProxmoxQdeviceInCluster',
  severity: 'warning',
  forSeconds: 5 * MINUTE_SECONDS,
  labels: ['node'],
  summary: 'The quorum server is a guest on {node}',
  impact: 'If {node} fails, the cluster loses its quorum.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: { nodes: 'node', kind: 'harmful', permanent: true },
  needs: ['context'],
  needsToResolve: ['quorumMargins'],
  find: ({ context }, check) => checkQdeviceServer(context, check),
});

/**
 * Reports a problem if the quorum server runs in a guest, and the failure of that guest's
 * node would lose quorum. Such a failure removes the qdevice's vote as well as the node's
 * own.
 */
export function* checkQdeviceServer(
  { qdeviceServer, keepsQuorumWithout }: QuorumAndPeerReportsByNode,
  check: CheckDefinition<'node'>,
): Iterable<Problem> {
  if (qdeviceServer === undefined) return;
  const { guest, node } = qdeviceServer;
  if (keepsQuorumWithout.get(node) !== false) return;
  yield createProblem(
    check,
    { node },
    {
      cause: `the guest ${guest} has the address of the quorum server`,
      command:
        'corosync-qdevice-tool -s   # the quorum server belongs on a machine outside the cluster',
      owners: [node],
    },
  );
}

/** Fails when HA is in use, and the failure of any node would lose quorum. */
export const ProxmoxNoQuorumMargin = quorumChecks.define({
  id: 'ProxmoxNoQuorumMargin',
  followsAbsenceOf: 'anyNode',
  severity: 'warning',
  forSeconds: 5 * MINUTE_SECONDS,
  labels: [],
  summary: 'HA cannot survive the next node failure',
  impact: 'Quorum would be lost, and every node with HA guests could reset itself.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: {
    kind: 'none',
    because:
      'CorosyncOneVoteFromQuorumLoss and ProxmoxQdeviceInCluster refuse each node that quorum needs.',
  },
  needs: ['status', 'context', 'quorumMargins'],
  find: ({ status, context }, check) =>
    isHaInUse(status) ? checkQuorumMargin(status, context, check) : [],
});

/** Reports a cluster that would lose quorum if any one of its nodes failed. */
export function* checkQuorumMargin(
  { nodes }: ProxmoxState,
  { keepsQuorumWithout }: QuorumAndPeerReportsByNode,
  check: CheckDefinition<never>,
): Iterable<Problem> {
  const names = nodes.filter(({ online }) => online).map(({ name }) => name);
  const isEveryNodeNeeded = names.every(
    (name) => keepsQuorumWithout.get(name) === false,
  );
  if (names.length < 2 || !isEveryNodeNeeded) return;
  yield createProblem(
    check,
    {},
    {
      cause: `quorum needs the votes of all online nodes (${formatList(names)})`,
      command: 'pvecm status',
    },
  );
}
