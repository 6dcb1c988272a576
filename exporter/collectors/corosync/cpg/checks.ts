import { createCheckDefiners } from '../../../model/check-finder.ts';
import { createProblem } from '../../../model/problem.ts';
import { MINUTE_SECONDS } from '../../../util/time.ts';
import type { CheckInputs } from '../../check-inputs.ts';
import {
  COROSYNC_UNAVAILABLE_INHIBITORS,
  NO_STABLE_QUORUM_INHIBITORS,
} from '../../inhibitors.ts';
import { findCpgGroupsMissingAMember } from '../checks/cpg.ts';
import { getDlmLockspaceCpgGroupName } from './dlm-lockspaces.ts';

const { defineCheck } = createCheckDefiners<CheckInputs>();

/** Fails when a daemon has left its process group on one member, and still runs on others. */
export const CorosyncCpgGroupIncomplete = defineCheck({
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

/** Fails when the kernel uses a DLM lockspace that dlm_controld no longer manages. */
export const CorosyncDlmLockspaceUncontrolled = defineCheck({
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
