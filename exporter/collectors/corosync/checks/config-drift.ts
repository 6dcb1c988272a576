import type { ChangedAddress } from '../../../corosync/config.ts';
import { findMemberNodes } from '../../../corosync/membership.ts';
import type { CheckDefinition } from '../../../model/check.ts';
import { CheckList } from '../../../model/check-finder.ts';
import { type Node, wrapCommandInSshIfRemote } from '../../../model/node.ts';
import { type ConfigAgreement, compareConfigHashes } from '../../../model/peers.ts';
import {
  CONFIG_SYNTAX_ERROR_MARKER,
  needsCorosyncRestart,
  QDEVICE_CERTS_CHANGED_MARKER,
  QDEVICE_SETTINGS_CHANGED_MARKER,
  selectUnappliedConfigKeys,
} from '../../../model/pending-changes.ts';
import { createProblem, type Problem } from '../../../model/problem.ts';
import { formatList } from '../../../util/text.ts';
import { MINUTE_SECONDS } from '../../../util/time.ts';
import type { FinderInputs } from '../../check-inputs.ts';
import {
  COROSYNC_UNAVAILABLE_INHIBITORS,
  NO_STABLE_QUORUM_INHIBITORS,
} from '../../inhibitors.ts';
import { describeQuorumConflict } from '../config/quorum-conflicts.ts';
import {
  COROSYNC_CONF_PATH,
  formatConfigDiffCommand,
  formatDiffBetweenGroups,
} from './commands.ts';
import type { CorosyncCheckInputs } from './inputs.ts';

/** The checks of settings that differ between nodes, or between a file and the running daemon. */
export const configDriftChecks = new CheckList<CorosyncCheckInputs>();

type ChangeInputs = FinderInputs<
  'configuration' | 'peerReports',
  'members' | 'localId' | 'changedAddresses'
>;

/** A restart of corosync-qdevice interrupts its vote, so the message does not suggest it. */
const SHOW_QDEVICE = 'corosync-qdevice-tool -s   # the alert reference has the fix';

/** Fails when Corosync has rejected the last reload of corosync.conf. */
export const CorosyncConfigReloadFailed = configDriftChecks.define({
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

/** Returns the cause of a reload that the local Corosync has rejected, and the next step. */
export function explainRejectedReload(
  changedAddresses: readonly ChangedAddress[] = [],
): Pick<Problem, 'cause' | 'command'> {
  const [first, ...others] = changedAddresses;
  if (first === undefined)
    return {
      cause: 'Corosync could not read or apply the file',
      command: 'journalctl -u corosync -p err -n 20',
    };
  const more =
    others.length > 0 ? `, and ${others.length} more of the old addresses` : '';
  return {
    cause: `a reload cannot change an address, so Corosync still uses ${first.running} for ${first.node} instead of ${first.configured}${more}`,
    command:
      'corosync -t   # if it passes, CorosyncConfigReloadFailed in the alert reference shows how to change an address',
  };
}

/** Fails when a node runs with a different configuration than most others. */
export const CorosyncConfigDiffers = configDriftChecks.define({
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

/** Finds the nodes whose running configuration differs from the most common one. */
export function* findNodesWithDifferingConfig(
  state: FinderInputs<'configuration' | 'peerReports', 'localId'>,
  check: CheckDefinition<'node'>,
): Iterable<Problem> {
  const { configuration, peerReports } = state;
  const compare = (a: Node, b: Node) =>
    compareConfigHashes(peerReports[a.id], peerReports[b.id]);
  for (const [node, reference] of findOutliers(configuration.nodes, compare)) {
    const diff = formatDiffBetweenGroups(node, reference, state);
    yield createProblem(
      check,
      { node: node.name },
      {
        cause: `it runs with other settings than ${reference.name}`,
        command: `${diff}   # then see CorosyncConfigDiffers in the alert reference`,
        ...refuseDifferingNodes(node, state),
      },
    );
  }
}

/**
 * Chooses the nodes that may not reboot while `outlier` has other settings. Corosync exits at its
 * start if a member has a higher `config_version`, even if that member is the only one.
 */
function refuseDifferingNodes(
  outlier: Node,
  {
    configuration,
    peerReports,
  }: FinderInputs<'configuration' | 'peerReports', 'localId'>,
): Pick<Problem, 'blocksRebootOf' | 'rebootRefusal'> {
  const versions = configuration.nodes
    .filter(({ id }) => id in peerReports)
    .map(({ id, name }) => ({
      name,
      version: peerReports[id]?.configVersion ?? Number.NaN,
    }));
  const highest = Math.max(...versions.map(({ version }) => version));
  // Any node can be behind one that does not send its version.
  if (Number.isNaN(highest)) return { blocksRebootOf: 'all' };
  // Corosync without a config_version does not compare it.
  const behind = versions
    .filter(({ version }) => version > 0 && version < highest)
    .map(({ name }) => name);
  if (behind.length === 0) return { blocksRebootOf: [outlier.name] };
  return {
    blocksRebootOf: [...new Set([outlier.name, ...behind])],
    rebootRefusal: {
      kind: 'harmful',
      nextStep: `Corosync would exit at its start on ${formatList(behind)}, because another node has the higher config_version ${highest}. Give all nodes the same corosync.conf, and see the runbook "Reload Corosync".`,
    },
  };
}

/**
 * Pairs each outlier with a node from which it differs, and with which more nodes agree. Both
 * hashes count together, because an outlier can win a tie among the senders of one hash.
 */
function findOutliers(
  nodes: readonly Node[],
  compare: (a: Node, b: Node) => ConfigAgreement,
): ReadonlyMap<Node, Node> {
  const ranking = nodes
    .map((node) => ({
      node,
      score: nodes.reduce((sum, other) => sum + compare(node, other), 0),
    }))
    .sort((a, b) => b.score - a.score);
  const majority: Node[] = [];
  const outliers = new Map<Node, Node>();
  for (const { node } of ranking) {
    const reference = majority.find((other) => compare(node, other) < 0);
    if (reference) outliers.set(node, reference);
    else majority.push(node);
  }
  return outliers;
}

/** Fails when corosync.conf on a node differs from the running configuration. */
export const CorosyncConfigNotLoaded = configDriftChecks.define({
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

/** Finds the nodes on which corosync.conf was not loaded. */
export function* findUnappliedConfigChanges(
  state: ChangeInputs,
  check: CheckDefinition<'node'>,
): Iterable<Problem> {
  // CorosyncConfigReloadFailed alerts for a rejected file, and another reload would fail too.
  const afterRejection = state.configuration.reloadFailed
    ? {
        forSeconds: Infinity,
        command: explainRejectedReload(state.changedAddresses).command,
      }
    : {};
  for (const node of state.configuration.nodes) {
    const pendingChanges = state.peerReports[node.id]?.pendingChanges ?? [];
    const labels = { node: node.name };
    const scope = { owners: [node.name] };
    const keys = selectUnappliedConfigKeys(pendingChanges);
    const isInvalid = pendingChanges.includes(CONFIG_SYNTAX_ERROR_MARKER);
    if (isInvalid && keys.length > 0) {
      const show = wrapCommandInSshIfRemote(
        node,
        state.localId,
        `cat ${COROSYNC_CONF_PATH}`,
      );
      yield createProblem(check, labels, {
        ...scope,
        cause: `Corosync would not start, because ${describeQuorumConflict(keys)}`,
        command: `${show}   # correct the quorum section before Corosync restarts; corosync -t does not find this error`,
      });
    } else if (isInvalid) {
      yield createProblem(check, labels, {
        ...scope,
        cause: 'the file has a syntax error, so Corosync would not start',
        command: wrapCommandInSshIfRemote(node, state.localId, 'corosync -t'),
        ...afterRejection,
      });
    } else if (keys.length > 0) {
      yield createProblem(check, labels, {
        ...scope,
        cause: `the file differs from the running configuration in ${formatList(keys)}`,
        command: chooseInspectionStep(state, node, keys),
        ...afterRejection,
      });
    } else if (pendingChanges.includes(QDEVICE_SETTINGS_CHANGED_MARKER)) {
      yield createProblem(check, labels, {
        ...scope,
        cause:
          'a reload has changed quorum.device, but corosync-qdevice reads its settings only when it starts',
        command: wrapCommandInSshIfRemote(node, state.localId, SHOW_QDEVICE),
      });
    }
  }
}

/** Fails when the certificates of the quorum device have changed since corosync-qdevice started. */
export const CorosyncQdeviceCertificatesNotLoaded = configDriftChecks.define({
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

/** Finds the nodes on which the qdevice certificates were not loaded. */
export function* findUnappliedCertChanges(
  state: FinderInputs<'configuration' | 'peerReports', 'localId' | 'pendingChanges'>,
  check: CheckDefinition<'node'>,
): Iterable<Problem> {
  for (const node of state.configuration.nodes) {
    const pendingChanges = state.peerReports[node.id]?.pendingChanges ?? [];
    if (!pendingChanges.includes(QDEVICE_CERTS_CHANGED_MARKER)) continue;
    yield createProblem(
      check,
      { node: node.name },
      {
        cause: 'its certificates have changed, and it reads them only when it starts',
        command: wrapCommandInSshIfRemote(node, state.localId, SHOW_QDEVICE),
        owners: [node.name],
      },
    );
  }
}

/**
 * Returns the shell command to suggest for a node whose corosync.conf has unapplied changes.
 * It only reads: a reload does whatever the file says, on all nodes, and so can lose quorum.
 */
function chooseInspectionStep(
  state: ChangeInputs,
  node: Node,
  keys: readonly string[],
): string {
  const show = wrapCommandInSshIfRemote(
    node,
    state.localId,
    `cat ${COROSYNC_CONF_PATH}`,
  );
  if (keys.some(needsCorosyncRestart))
    return `${show}   # a reload cannot apply this. The alert reference has the fix`;
  // Releases list the keys in different orders.
  const serialize = (names: readonly string[]) => names.toSorted().join();
  const differs = (id: number): boolean =>
    serialize(selectUnappliedConfigKeys(state.peerReports[id]?.pendingChanges)) !==
    serialize(keys);
  const differing = findMemberNodes(state).find(({ id }) => differs(id));
  const command = differing
    ? formatConfigDiffCommand(differs(state.localId ?? node.id) ? node : differing)
    : show;
  return `${command}   # then see CorosyncConfigNotLoaded in the alert reference`;
}
