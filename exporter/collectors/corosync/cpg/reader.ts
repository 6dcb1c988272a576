import type {
  CorosyncDetailContext,
  CorosyncDetailReader,
  CorosyncDetails,
} from '../../../corosync/detail-reader.ts';
import { findDlmLockspacesNotJoinedByNode } from './dlm-lockspaces.ts';
import { CpgGroupReader } from './group-reader.ts';

/** Creates the reader of the CPG groups, and of the DLM lockspaces that lack theirs. */
export function createCpgReader({
  session,
  files,
  getLocalId,
}: CorosyncDetailContext): CorosyncDetailReader {
  const groups = new CpgGroupReader();
  session.subscribe({
    onCpgConnected: () => groups.invalidateGroupList(),
    onPeerGroupEvent: ({ kind }) => {
      // The exporters' own group is listed only after this event.
      if (kind === 'confchg') groups.invalidateGroupList();
    },
  });

  async function readGroups(): Promise<CorosyncDetails> {
    return { groups: await session.cpg.use((cpg) => groups.read(cpg, getLocalId())) };
  }

  async function readDlmLockspaces(): Promise<CorosyncDetails | undefined> {
    const lockspaces = files.listDlmLockspaces();
    const localId = getLocalId();
    if (lockspaces.length === 0) return { uncontrolledDlmLockspaces: [] };
    if (localId === undefined) return undefined;
    return {
      uncontrolledDlmLockspaces: await session.cpg.use((cpg) =>
        findDlmLockspacesNotJoinedByNode(cpg, lockspaces, localId),
      ),
    };
  }

  return { reads: [readGroups, readDlmLockspaces] };
}
