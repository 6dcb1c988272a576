import {
  getConfigIfUpToDate,
  type RunningCorosyncConfig,
} from '../../../corosync/config.ts';
import type { CheckInput } from '../../../model/check-finder.ts';
import type { CheckInputReaders, CheckInputs } from '../../check-inputs.ts';
import {
  type ComponentCheckInputs,
  createComponentCheckInputs,
  deriveFromStatus,
} from '../../component-checks.ts';
import { isClusterFilesystemStale } from '../daemon.ts';
import type { GuestFailoverPredictions } from '../failover.ts';
import { predictGuestFailovers } from '../failover.ts';
import {
  collectQuorumAndPeerReports,
  type QuorumAndPeerReportsByNode,
} from '../failover-context.ts';
import type { CorosyncStateWithProxmox, ProxmoxState } from '../state.ts';

interface DerivedInputs extends ComponentCheckInputs<ProxmoxState> {
  /** Whether /etc/pve is mounted, but no longer receives updates. Corosync alone shows that. */
  readonly isFilesystemStale: CheckInput<boolean>;
  /** The configuration of Corosync, if it is known to be up to date. */
  readonly confirmedConfig: CheckInput<RunningCorosyncConfig>;
  readonly context: CheckInput<QuorumAndPeerReportsByNode>;
  /** For each online node, it is known whether the others would keep quorum without it. */
  readonly quorumMargins: CheckInput<true>;
  readonly predictions: CheckInput<GuestFailoverPredictions>;
}

/** The inputs that a Proxmox VE check can declare. */
export type ProxmoxCheckInputs = CheckInputs<CorosyncStateWithProxmox> & DerivedInputs;

const deriveFromContext =
  <Value>(
    derive: (
      state: ProxmoxState,
      context: QuorumAndPeerReportsByNode,
    ) => Value | undefined,
  ) =>
  (cluster: CorosyncStateWithProxmox): CheckInput<Value> =>
    deriveFromStatus(cluster.proxmox, (state) =>
      derive(state, collectQuorumAndPeerReports(cluster, state)),
    );

/** Derives the inputs of the Proxmox VE checks from a snapshot. */
export const proxmoxCheckInputs: CheckInputReaders<
  CorosyncStateWithProxmox,
  DerivedInputs
> = {
  ...createComponentCheckInputs(({ proxmox }: CorosyncStateWithProxmox) => proxmox),
  isFilesystemStale: (cluster) =>
    cluster.groups &&
    cluster.proxmox.noStatusReason === 'silent' &&
    !cluster.isPveUnmounted &&
    isClusterFilesystemStale(cluster),
  confirmedConfig: getConfigIfUpToDate,
  context: deriveFromContext((_, context) => context),
  quorumMargins: deriveFromContext(
    ({ nodes }, { keepsQuorumWithout }) =>
      nodes.every(
        ({ name, online }) => !online || keepsQuorumWithout.get(name) !== undefined,
      ) || undefined,
  ),
  predictions: deriveFromContext(predictGuestFailovers),
};
