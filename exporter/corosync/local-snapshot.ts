import type { DuplicateNodeIdState, PeerExportersState } from '../model/peers.ts';
import type { CorosyncState } from './state.ts';

/**
 * The state that is read directly from the local Corosync. The reports of other exporters and
 * the event history are added to it later.
 */
export type LocalCorosyncSnapshot = Omit<
  CorosyncState,
  | keyof PeerExportersState
  | keyof DuplicateNodeIdState
  | 'historyStartedAt'
  | 'hasHadQuorum'
  | 'isExitHidden'
  | 'events'
  | 'measureQuorumPeriods'
>;
