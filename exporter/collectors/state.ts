import type { LocalCorosyncSnapshot } from '../corosync/state.ts';
import type { HistoryState } from '../model/history-state.ts';
import type { DuplicateNodeIdState, PeerExportersState } from '../model/peers.ts';

/**
 * What every collector receives: the core's snapshot, to which the monitor has added the event
 * history and the reports of the exporters on other nodes.
 */
export interface CorosyncState
  extends LocalCorosyncSnapshot,
    HistoryState,
    PeerExportersState,
    DuplicateNodeIdState {
  readonly membershipStats: HistoryState['membershipStats'];
}
