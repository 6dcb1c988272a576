import { createCheckDefiners } from '../../../model/check-finder.ts';
import { HOUR_SECONDS, MINUTE_SECONDS } from '../../../util/time.ts';
import { NO_STABLE_QUORUM_INHIBITORS } from '../../inhibitors.ts';
import {
  findJoiningNodeProblems,
  findMissingDc,
  findNodeShutdownProblems,
  findRemovedNodes,
  findUncleanNodes,
} from '../problems/nodes.ts';
import type { PacemakerCheckInputs } from './inputs.ts';
import { findMaintenanceProblems } from './maintenance.ts';

const { defineCheck, defineCheckVariants } =
  createCheckDefiners<PacemakerCheckInputs>();

/** Fails when Pacemaker is waiting for a node to be fenced, or to finish joining. */
export const PacemakerNodeUnclean = defineCheckVariants(
  {
    id: 'PacemakerNodeUnclean',
    severity: 'critical',
    forSeconds: 2 * MINUTE_SECONDS,
    labels: ['node'],
    impact: 'Pacemaker does not recover the resources that might still run on {node}.',
    inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
    rebootRefusal: { nodes: 'all', kind: 'harmful', permanent: false },
    needs: ['status', 'removedNodes'],
    needsToResolve: ['groups'],
    find: ({ status, removedNodes, groups }, check) => [
      ...findJoiningNodeProblems(status, { groups }, check.joining),
      ...findUncleanNodes(status, removedNodes, check),
    ],
  },
  {
    unfenced: {
      summary: '{node} is unclean and has not been fenced',
    },
    unconfirmed: {
      summary: '{node} is unclean, and fencing is disabled',
      impact:
        'Pacemaker can start the resources of {node} elsewhere, although they may still run there.',
    },
    joining: {
      pendingSeverity: 'info',
      summary: '{node} has not finished joining',
      impact: 'Pacemaker starts nothing on {node}, and recovery can stop on all nodes.',
      rebootRefusal: { nodes: 'others', kind: 'harmful', permanent: false },
    },
  },
);

/** Fails when Pacemaker still lists a node that was removed from corosync.conf. */
export const PacemakerStaleNode = defineCheck({
  id: 'PacemakerStaleNode',
  severity: 'warning',
  forSeconds: 5 * MINUTE_SECONDS,
  labels: ['node'],
  summary: 'Pacemaker still lists the removed node {node}',
  impact: 'With fencing, Pacemaker may try to fence it before it starts resources.',
  isLikelyCause: true,
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: {
    kind: 'none',
    because:
      'PacemakerNodeUnclean refuses if Pacemaker wants to fence the removed node.',
  },
  needs: ['status', 'removedNodes', 'configuration'],
  find: ({ status, removedNodes }, check) =>
    findRemovedNodes(status, removedNodes, check),
});

/** Fails when the partition has no Designated Controller. */
export const PacemakerNoDc = defineCheck({
  id: 'PacemakerNoDc',
  severity: 'warning',
  forSeconds: 5 * MINUTE_SECONDS,
  isRecordedInHistory: true,
  labels: [],
  summary: 'Pacemaker has no Designated Controller',
  impact: 'Running resources continue, but none is started or recovered.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: { nodes: 'all', kind: 'harmful', permanent: false },
  needs: ['status'],
  find: ({ status }, check) => findMissingDc(status, check),
});

/** Fails when a node, a resource or the cluster is in standby, in maintenance or unmanaged. */
export const PacemakerUnattended = defineCheckVariants(
  {
    id: 'PacemakerUnattended',
    severity: 'warning',
    pendingSeverity: 'info',
    forSeconds: 4 * HOUR_SECONDS,
    labels: ['node'],
    impact: 'Pacemaker does not recover the affected resources after a failure.',
    inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
    rebootRefusal: { nodes: 'others', kind: 'harmful', permanent: false },
    needs: ['status'],
    find: ({ status }, check) => findMaintenanceProblems(status, check),
  },
  {
    standby: {
      isPlannedWork: true,
      summary: '{node} is in standby',
      impact: 'The node cannot take over resources.',
    },
    pending: {
      isPlannedWork: true,
      summary: '{node} has not joined Pacemaker',
      impact: 'The node cannot take over resources.',
    },
    maintenance: {
      isPlannedWork: true,
      summary: '{node} is in maintenance',
      impact:
        'While {node} is up, Pacemaker does not monitor or recover its resources.',
    },
    cluster: {
      isPlannedWork: true,
      labels: [],
      summary: 'The cluster is in maintenance mode',
      impact: 'Pacemaker does not monitor or recover any resource.',
      rebootRefusal: {
        kind: 'none',
        because:
          'The simulation of the reboot shows which unmanaged resources would stay down, run twice or block the shutdown.',
      },
    },
    unmanaged: {
      labels: ['resource'],
      summary: '{resource} is unmanaged',
      impact: 'Pacemaker does not recover {resource} after a failure.',
      rebootRefusal: {
        kind: 'none',
        because:
          'The simulation of the reboot shows which unmanaged resources would stay down, run twice or block the shutdown.',
      },
    },
  },
);

/**
 * Health check that fails while Pacemaker is shutting down on a node. Its alert fires only if
 * the shutdown does not finish within the alert delay.
 */
export const PacemakerNodeShuttingDown = defineCheck({
  id: 'PacemakerNodeShuttingDown',
  severity: 'warning',
  pendingSeverity: 'info',
  forSeconds: 15 * MINUTE_SECONDS,
  labels: ['node'],
  summary: 'Pacemaker on {node} is still shutting down',
  impact: 'The node cannot reboot until its resources have stopped.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: { nodes: 'others', kind: 'harmful', permanent: false },
  needs: ['status'],
  find: ({ status }, check) => findNodeShutdownProblems(status, check),
});
