import { Cmap, Cpg, FlowControl, Quorum, Votequorum } from '../../src/index.ts';
import { pollReadable } from '../../src/libc.ts';
import { findPendingQdeviceAndDrbdChanges } from '../collectors/corosync/changed-files.ts';
import { createConfigFileReader } from '../collectors/corosync/config-file.ts';
import { listKernelDlmLockspaces } from '../collectors/corosync/dlm-lockspaces.ts';
import { realKernelNetworkFiles } from '../collectors/corosync/local-addresses.ts';
import { isStateDirWritable } from '../collectors/corosync/state-dir.ts';
import { listUdpSockets } from '../collectors/corosync/udp-sockets.ts';
import type { CorosyncClient } from '../corosync-client/client.ts';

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
  readConfigFile: createConfigFileReader(),
  network: realKernelNetworkFiles,
  listUdpSockets,
  listDlmLockspaces: listKernelDlmLockspaces,
};
