import * as checks from '../../../corosync/checks.ts';
import { getLocalNodeName } from '../../../corosync/config.ts';
import type { CorosyncState } from '../../../corosync/state.ts';
import { createProblem, type Problem } from '../../../model/problem.ts';
import { getDlmLockspaceCpgGroupName } from '../dlm-lockspaces.ts';

/** Reports the DLM lockspaces that the local kernel uses, but dlm_controld has not joined. */
export const findUncontrolledDlmLockspaces = (state: CorosyncState): Problem[] =>
  (state.uncontrolledDlmLockspaces ?? []).map((lockspace) =>
    createProblem(
      checks.CorosyncDlmLockspaceUncontrolled,
      { node: getLocalNodeName(state), lockspace },
      {
        cause: `the kernel uses the lockspace, but the node is not in the CPG group ${getDlmLockspaceCpgGroupName(lockspace)}, so dlm_controld has exited or lost its connection to Corosync`,
        command: 'journalctl -t dlm_controld --since=-1h',
      },
    ),
  );
