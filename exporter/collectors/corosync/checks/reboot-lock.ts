import { CheckList } from '../../../model/check-finder.ts';
import { getNodeMetricLabels, wrapCommandInSshIfRemote } from '../../../model/node.ts';
import { createProblem } from '../../../model/problem.ts';
import { NO_STABLE_QUORUM_INHIBITORS } from '../../inhibitors.ts';
import type { CorosyncCheckInputs } from './inputs.ts';

/** The check of the reboot lock. */
export const rebootLockChecks = new CheckList<CorosyncCheckInputs>();

/**
 * Fails while a node holds the cluster-wide reboot lock: `may-reboot` has approved its
 * reboot, and it has not rebooted yet.
 */
export const CorosyncRebootLockHeld = rebootLockChecks.define({
  id: 'CorosyncRebootLockHeld',
  followsAbsenceOf: 'node',
  severity: 'info',
  labels: ['node', 'node_id'],
  summary: '{node} holds the reboot lock',
  impact: 'Other nodes may not reboot until it returns, or for ten minutes.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: {
    nodes: 'others',
    kind: 'harmful',
    permanent: false,
    wayOut:
      'Wait until {node} has rebooted, or cancel its reboot with may-reboot --release.',
  },
  needs: [],
  uses: ['rebootLockHolder', 'rebootLockExpiresAt', 'localId'],
  *find({ rebootLockHolder: holder, rebootLockExpiresAt: expiresAt, localId }, check) {
    if (holder === undefined) return;
    const expiry =
      expiresAt === undefined
        ? ''
        : `. The lock expires at ${new Date(expiresAt).toISOString().slice(11, 19)} UTC`;
    yield createProblem(check, getNodeMetricLabels(holder), {
      cause: `may-reboot has approved its reboot, and no reboot has been detected yet${expiry}`,
      command: wrapCommandInSshIfRemote(holder, localId, 'uptime'),
    });
  },
});
