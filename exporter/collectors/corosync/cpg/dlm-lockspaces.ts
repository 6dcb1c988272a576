import { existsSync, readdirSync } from 'node:fs';
import type { CpgConnection } from '../../../corosync/client.ts';

const DLM_SYSFS_DIRECTORY = '/sys/kernel/dlm';

/**
 * Lists the DLM lockspaces that the local kernel uses, such as one for each mounted GFS2 file
 * system. The directory exists only while the dlm module is loaded.
 */
export const listKernelDlmLockspaces = (): readonly string[] =>
  existsSync(DLM_SYSFS_DIRECTORY) ? readdirSync(DLM_SYSFS_DIRECTORY) : [];

/** Returns the name of the CPG group through which dlm_controld manages a lockspace. */
export const getDlmLockspaceCpgGroupName = (lockspace: string): string =>
  `dlm:ls:${lockspace}`;

/** Selects the lockspaces whose CPG group has no process on the given node. */
export async function findDlmLockspacesNotJoinedByNode(
  cpg: CpgConnection,
  lockspaces: readonly string[],
  nodeId: number,
): Promise<readonly string[]> {
  const notJoined: string[] = [];
  for (const lockspace of lockspaces) {
    // dlm_controld counts the terminating NUL as part of the name.
    const processes = await cpg.membershipGet(
      `${getDlmLockspaceCpgGroupName(lockspace)}\0`,
    );
    if (!processes.some(({ nodeid }) => nodeid === nodeId)) notJoined.push(lockspace);
  }
  return notJoined;
}
