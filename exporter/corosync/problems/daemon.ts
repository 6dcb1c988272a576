import { COROSYNC_UNREACHABLE_DESCRIPTIONS } from '../../model/event.ts';
import { wrapCommandInSshIfRemote } from '../../model/node.ts';
import { createProblem, type Problem } from '../../model/problem.ts';
import { sh } from '../../util/shell.ts';
import * as checks from '../checks.ts';
import { getLocalNodeName } from '../config.ts';
import type { CorosyncState } from '../state.ts';

/** Checks that the local Corosync responds, and is not in a membership change. */
export function* findCorosyncAvailabilityProblems(
  state: CorosyncState,
): Iterable<Problem> {
  const labels = { node: getLocalNodeName(state) };
  if (!state.up) {
    const {
      explanation: cause,
      command,
      corosyncMayBeHealthy,
    } = COROSYNC_UNREACHABLE_DESCRIPTIONS[state.outage ?? 'stopped'];
    const { inaccessible, unresponsive } = checks.CorosyncDown;
    const check = corosyncMayBeHealthy ? inaccessible : unresponsive;
    yield createProblem(check, labels, { cause, command });
    return;
  }
  // Quorum is undefined while votequorum's answer contradicts the last quorum event.
  if (state.syncing || (state.votes !== undefined && state.quorum === undefined)) {
    yield createProblem(checks.CorosyncSyncStuck, labels, {
      cause:
        'a node has joined or left, and the members have not finished synchronizing. If this lasts longer than a minute, check the quorum device and the network',
      command: 'journalctl -u corosync -n 20',
    });
  }
  if (state.outage !== undefined) {
    const { explanation: cause, command } =
      COROSYNC_UNREACHABLE_DESCRIPTIONS[state.outage];
    yield createProblem(checks.CorosyncConnectionFailed, labels, { cause, command });
  }
}

/** Checks that Corosync can write to its state directory on every node with an exporter. */
export function* findUnwritableStateDirs({
  peerReports,
  configuration,
  localId,
}: CorosyncState): Iterable<Problem> {
  if (configuration === undefined) return;
  const { nodes, stateDir } = configuration;
  for (const node of nodes) {
    if (peerReports[node.id]?.isStateDirWritable !== false) continue;
    const command = sh`findmnt -T ${stateDir} -o TARGET,OPTIONS,USE%`;
    yield createProblem(
      checks.CorosyncCannotWrite,
      { node: node.name },
      {
        cause: `the file system of ${stateDir} is full, read-only or has failed`,
        command: wrapCommandInSshIfRemote(node, localId, command),
        alertingNode: node.name,
      },
    );
  }
}
