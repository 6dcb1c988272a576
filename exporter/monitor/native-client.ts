import { Cmap, Cpg, FlowControl, Quorum, Votequorum } from '../../src/index.ts';
import { pollReadable } from '../../src/libc.ts';
import {
  findPendingQdeviceAndDrbdChanges,
  readChangeTime,
  readFileId,
} from '../collectors/corosync/config/changed-files.ts';
import { createConfigFileReaders } from '../collectors/corosync/config/config-file.ts';
import { listKernelDlmLockspaces } from '../collectors/corosync/cpg/dlm-lockspaces.ts';
import { realKernelNetworkFiles } from '../collectors/corosync/links/local-addresses.ts';
import type { CorosyncClient } from '../corosync/client.ts';
import { isStateDirWritable } from '../corosync/state-dir.ts';
import { listUdpSockets } from '../corosync/udp-sockets.ts';

/** The client for the real Corosync on this node, through the bindings in src/. */
export const nativeCorosyncClient: CorosyncClient = {
  quorum: () => Quorum.connect(),
  votequorum: () => Votequorum.connect(),
  flowControl: () => FlowControl.connect(),
  cpg: () => Cpg.connect(),
  cmap: (map) => Cmap.connect(map),
  waitUntilReadable: pollReadable,
  isStateDirWritable,
  findChangedFiles: findPendingQdeviceAndDrbdChanges,
  readChangeTime,
  readFileId,
  ...createConfigFileReaders(),
  network: realKernelNetworkFiles,
  listUdpSockets,
  listDlmLockspaces: listKernelDlmLockspaces,
};
