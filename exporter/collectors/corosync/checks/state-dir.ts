import { CheckList } from '../../../model/check-finder.ts';
import { wrapCommandInSshIfRemote } from '../../../model/node.ts';
import { createProblem } from '../../../model/problem.ts';
import { sh } from '../../../util/shell.ts';
import { MINUTE_SECONDS } from '../../../util/time.ts';
import { COROSYNC_UNAVAILABLE_INHIBITORS } from '../../inhibitors.ts';
import type { CorosyncCheckInputs } from './inputs.ts';

/** The check of Corosync's state directory. */
export const stateDirChecks = new CheckList<CorosyncCheckInputs>();

/** Fails when Corosync's state directory on a node is full or read-only. */
export const CorosyncCannotWrite = stateDirChecks.define({
  id: 'CorosyncCannotWrite',
  severity: 'warning',
  forSeconds: 5 * MINUTE_SECONDS,
  isRecordedInHistory: true,
  labels: ['node'],
  summary: 'Corosync on {node} cannot write to its disk',
  impact:
    'Corosync can exit there at the next membership change, so one failure can cost two nodes.',
  inhibitedBy: COROSYNC_UNAVAILABLE_INHIBITORS,
  perInstance: true,
  isLikelyCause: true,
  rebootRefusal: {
    nodes: 'all',
    kind: 'harmful',
    permanent: true,
    wayOut: 'Make the file system on {node} writable, or free some space.',
  },
  needs: ['configuration', 'peerReports'],
  // The state directory is checked together with the files.
  needsToResolve: ['pendingChanges'],
  uses: ['localId'],
  *find({ configuration: { nodes, stateDir }, peerReports, localId }, check) {
    for (const node of nodes) {
      if (peerReports[node.id]?.isStateDirWritable !== false) continue;
      const command = sh`findmnt -T ${stateDir} -o TARGET,OPTIONS,USE%`;
      yield createProblem(
        check,
        { node: node.name },
        {
          cause: `the file system of ${stateDir} is full, read-only or has failed`,
          command: wrapCommandInSshIfRemote(node, localId, command),
          alertingNode: node.name,
        },
      );
    }
  },
});
