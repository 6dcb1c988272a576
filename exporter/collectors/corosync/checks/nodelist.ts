import { findLocalNode } from '../../../corosync/config.ts';
import { CheckList } from '../../../model/check-finder.ts';
import { createProblem } from '../../../model/problem.ts';
import { MINUTE_SECONDS } from '../../../util/time.ts';
import { COROSYNC_UNAVAILABLE_INHIBITORS } from '../../inhibitors.ts';
import { COROSYNC_CONF_PATH } from './commands.ts';
import type { CorosyncCheckInputs } from './inputs.ts';

/** The checks of the local node's entry in the nodelist. */
export const nodelistChecks = new CheckList<CorosyncCheckInputs>();

const LOOPBACK_ADDRESS = /^(127\.[\d.]+|::1|localhost)$/;

/** Fails when Corosync still runs on the local node, although corosync.conf no longer lists it. */
export const CorosyncNodeNotConfigured = nodelistChecks.define({
  id: 'CorosyncNodeNotConfigured',
  severity: 'critical',
  forSeconds: 2 * MINUTE_SECONDS,
  labels: ['node'],
  summary: '{node} is not in corosync.conf',
  impact: 'The other nodes can refuse it as a member.',
  inhibitedBy: COROSYNC_UNAVAILABLE_INHIBITORS,
  isLikelyCause: true,
  rebootRefusal: { nodes: 'all', kind: 'harmful', permanent: true },
  needs: ['configuration', 'localId'],
  needsToResolve: ['currentConfiguration'],
  *find(state, check) {
    const localNode = findLocalNode(state);
    if (!localNode?.unlisted) return;
    yield createProblem(
      check,
      { node: localNode.name },
      {
        cause: 'the node was removed from the nodelist, but Corosync still runs there',
        command: `less ${COROSYNC_CONF_PATH}   # the alert reference has the fix`,
      },
    );
  },
});

/** Fails when the only node has a loopback address, as in the corosync.conf that Debian installs. */
export const CorosyncLoopbackOnly = nodelistChecks.define({
  id: 'CorosyncLoopbackOnly',
  severity: 'warning',
  forSeconds: 15 * MINUTE_SECONDS,
  labels: ['node'],
  summary: '{node} has only a loopback address',
  impact: 'No other machine can join this cluster, so nothing can fail over.',
  inhibitedBy: COROSYNC_UNAVAILABLE_INHIBITORS,
  perInstance: true,
  isLikelyCause: true,
  rebootRefusal: {
    kind: 'none',
    because:
      'CorosyncOneVoteFromQuorumLoss already refuses the only node of a cluster.',
  },
  needs: ['configuration'],
  *find({ configuration: { nodes } }, check) {
    const [node] = nodes;
    if (nodes.length !== 1 || !node?.links.length) return;
    if (!node.links.every(({ address }) => LOOPBACK_ADDRESS.test(address))) return;
    yield createProblem(
      check,
      { node: node.name },
      {
        cause:
          'it is the only node in corosync.conf, as in the file that the package installs',
        command: `less ${COROSYNC_CONF_PATH}   # the alert reference has the fix`,
      },
    );
  },
});
