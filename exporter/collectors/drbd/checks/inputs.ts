import { findNodesOutsidePartition } from '../../../corosync/membership.ts';
import type { CheckInput } from '../../../model/check-finder.ts';
import type { CheckInputReaders, CheckInputs } from '../../check-inputs.ts';
import {
  type ComponentCheckInputs,
  createComponentCheckInputs,
} from '../../component-checks.ts';
import { getLocalAndPeerNodeNames } from '../node-names.ts';
import type { CorosyncStateWithDrbd, DrbdState } from '../state.ts';

interface DerivedInputs extends ComponentCheckInputs<DrbdState> {
  /** The name of the local node, or its host name if Corosync has never responded. */
  readonly localNode: string;
  /** The nodes that are known not to be Corosync members now. */
  readonly offlineNodes: readonly string[];
  /** The reports of the exporters, which they exchange through Corosync. */
  readonly currentReports: CheckInput<CorosyncStateWithDrbd['peerReports']>;
}

/** The inputs that a DRBD check can declare. */
export type DrbdCheckInputs = CheckInputs<CorosyncStateWithDrbd> & DerivedInputs;

/** Derives the inputs of the DRBD checks from a snapshot. */
export const drbdCheckInputs: CheckInputReaders<CorosyncStateWithDrbd, DerivedInputs> =
  {
    ...createComponentCheckInputs(({ drbd }: CorosyncStateWithDrbd) => drbd),
    localNode: (state) => getLocalAndPeerNodeNames(state).local,
    offlineNodes: (state) => findNodesOutsidePartition(state).map(({ name }) => name),
    currentReports: ({ up, failingDispatches, peerReports }) =>
      up && !failingDispatches?.includes('cpg') ? peerReports : undefined,
  };
