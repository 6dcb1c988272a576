import { findLocalNode } from '../../../corosync/config.ts';
import { createCheckDefiners } from '../../../model/check-finder.ts';
import { createProblem } from '../../../model/problem.ts';
import { MINUTE_SECONDS } from '../../../util/time.ts';
import { CorosyncExporterEmptySelection } from '../../common-checks.ts';
import {
  COROSYNC_UNAVAILABLE_INHIBITORS,
  NO_STABLE_QUORUM_INHIBITORS,
} from '../../inhibitors.ts';
import { COROSYNC_CONF_PATH } from '../checks/commands.ts';
import {
  explainRejectedReload,
  findNodesWithDifferingConfig,
  findUnappliedCertChanges,
  findUnappliedConfigChanges,
} from '../checks/config-drift.ts';
import type { ConfigCheckInputs } from './check-inputs.ts';

const { defineCheck } = createCheckDefiners<ConfigCheckInputs>();

const LOOPBACK_ADDRESS = /^(127\.[\d.]+|::1|localhost)$/;

/** Fails when Corosync still runs on the local node, although corosync.conf no longer lists it. */
export const CorosyncNodeNotConfigured = defineCheck({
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
export const CorosyncLoopbackOnly = defineCheck({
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

/** Fails when Corosync has rejected the last reload of corosync.conf. */
export const CorosyncConfigReloadFailed = defineCheck({
  id: 'CorosyncConfigReloadFailed',
  severity: 'warning',
  forSeconds: 5 * MINUTE_SECONDS,
  labels: ['node'],
  summary: 'Reloading corosync.conf failed on {node}',
  impact:
    'Corosync keeps its old configuration, and will not start if the file is invalid.',
  inhibitedBy: COROSYNC_UNAVAILABLE_INHIBITORS,
  perInstance: true,
  rebootRefusal: {
    nodes: 'node',
    kind: 'unknown',
    permanent: true,
    wayOut:
      'The settings of {node} cannot be compared with those of the other nodes until a reload succeeds. Correct corosync.conf, and see the runbook "Reload Corosync".',
  },
  needs: ['configuration', 'localNodeName'],
  needsToResolve: ['currentConfiguration'],
  uses: ['changedAddresses'],
  *find({ configuration, localNodeName: node, changedAddresses }, check) {
    if (!configuration.reloadFailed) return;
    yield createProblem(check, { node }, explainRejectedReload(changedAddresses));
  },
});

/** Fails when a node runs with a different configuration than most others. */
export const CorosyncConfigDiffers = defineCheck({
  id: 'CorosyncConfigDiffers',
  severity: 'warning',
  forSeconds: 5 * MINUTE_SECONDS,
  labels: ['node'],
  summary: 'The Corosync configuration of {node} differs',
  impact: 'The node may fail to rejoin the cluster after a restart.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: {
    nodes: {
      chosenByProblem:
        '{node}. If config_version differs, the refusal is harmful, and includes every node that lacks the highest one',
    },
    kind: 'unknown',
    permanent: true,
    wayOut:
      'Give all nodes the same corosync.conf, and see the runbook "Reload Corosync". If the difference is intended, and all nodes have the same config_version, repeat the command with --accept-unknown.',
  },
  needs: ['configuration', 'peerReports'],
  needsToResolve: ['currentConfiguration', 'reportsOfAllMembers'],
  uses: ['localId'],
  find: findNodesWithDifferingConfig,
});

/** Fails when corosync.conf on a node differs from the running configuration. */
export const CorosyncConfigNotLoaded = defineCheck({
  id: 'CorosyncConfigNotLoaded',
  severity: 'warning',
  forSeconds: 5 * MINUTE_SECONDS,
  labels: ['node'],
  summary: 'corosync.conf on {node} has unapplied changes',
  impact:
    'After a restart, the node could be isolated from nodes that still use the old settings.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: { nodes: 'node', kind: 'harmful', permanent: true },
  needs: ['configuration', 'peerReports'],
  needsToResolve: ['configFile'],
  uses: ['members', 'localId', 'changedAddresses'],
  find: findUnappliedConfigChanges,
});

/** Fails when the certificates of the quorum device have changed since corosync-qdevice started. */
export const CorosyncQdeviceCertificatesNotLoaded = defineCheck({
  id: 'CorosyncQdeviceCertificatesNotLoaded',
  severity: 'warning',
  forSeconds: 5 * MINUTE_SECONDS,
  labels: ['node'],
  summary: 'corosync-qdevice on {node} uses old certificates',
  impact: 'The quorum server can refuse its next connection.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: { nodes: 'node', kind: 'harmful', permanent: true },
  needs: ['configuration', 'peerReports'],
  needsToResolve: ['pendingChanges'],
  uses: ['localId'],
  find: findUnappliedCertChanges,
});

/** Fails when `collector.stats` selects no key of the stats map. */
export const CorosyncStatsSelectionEmpty = defineCheck({
  ...CorosyncExporterEmptySelection,
  needs: [],
  uses: ['stats'],
  *find({ stats }, check) {
    if (stats === undefined || Object.keys(stats).length > 0) return;
    yield createProblem(
      check,
      { setting: 'collector.stats' },
      {
        cause: 'the regular expression matches no name',
        command: 'corosync-cmapctl -m stats',
      },
    );
  },
});
