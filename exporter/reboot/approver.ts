import type { ComponentStatusReader } from '../collectors/collector.ts';
import type { ClusterState } from '../health/state.ts';
import type { CephDaemon, CephOkToStopResult } from '../model/ceph.ts';
import type { Node } from '../model/node.ts';
import type {
  LockReleaseResult,
  RebootAnswer,
  RebootRefusal,
  RebootRequest,
} from '../model/reboot.ts';
import { refreshCollectorOrRefuseReboot } from '../monitor/collector-runner.ts';
import {
  decideReboot,
  findNodeId,
  formatUnknownNodeError,
  type RebootDecision,
} from './blockers.ts';
import { type CephRebootRequest, findCephRebootRefusal } from './ceph/blocker.ts';
import type { RebootLock } from './lock/reboot-lock.ts';
import {
  countGuestsOutsideHaOnNode,
  listTopicsNotCheckedBeforeReboot,
} from './scope.ts';

const WITHOUT_GROUPS: RebootRefusal = {
  reason:
    'Cannot acquire the reboot lock: cpg.join is false, so all nodes could reboot at the same time. Remove cpg.join from the settings of this exporter.',
  permanent: true,
};

const WITH_METRICS_ONLY: RebootRefusal = {
  reason:
    'Cannot acquire the reboot lock: metrics-only is set, so all nodes could reboot at the same time. Remove metrics-only from the settings of this exporter.',
  permanent: true,
};

/** What a `RebootApprover` needs from the monitor. */
export interface RebootApproverOptions {
  readonly lock: RebootLock;
  readonly readers: readonly ComponentStatusReader[];
  /**
   * Whether the exporter joins the exporters' CPG groups: the setting `cpg.join`. The reboot
   * lock is unavailable without them.
   */
  readonly joinsGroups: boolean;
  readonly listCephDaemons: () => readonly CephDaemon[];
  readonly read: () => Promise<ClusterState>;
  readonly resolveNode: (id: number) => Node;
}

/** Answers `may-reboot`, from the local node's view and from those of the other exporters. */
export class RebootApprover {
  readonly #options: RebootApproverOptions;

  constructor(options: RebootApproverOptions) {
    this.#options = options;
  }

  /** Decides whether a node may reboot. Except in a dry run, an approval acquires the lock. */
  async decide(request: RebootRequest): Promise<RebootAnswer> {
    const state = await this.#options.read();
    const decision = await this.#decideWithPeers(state, request);
    const hasAcquired = decision.yes && !request.dryRun;
    const expiresAt = hasAcquired ? this.#options.lock.expiresAt : undefined;
    return {
      ...decision,
      permanent: decision.yes ? undefined : decision.permanent === true,
      dryRun: request.dryRun || undefined,
      lockExpiresAt:
        expiresAt === undefined ? undefined : new Date(expiresAt).toISOString(),
      unmanagedGuests: countGuestsOutsideHaOnNode(state, request.node),
      notChecked: listTopicsNotCheckedBeforeReboot(state, request),
    };
  }

  /** Releases the lock, whichever node holds it, or only if the named node does. */
  async release(
    nodeName: string | undefined,
    force: boolean,
  ): Promise<LockReleaseResult> {
    const { lock, read, joinsGroups } = this.#options;
    const state = await read();
    if (!joinsGroups || !state.up || state.syncing)
      return {
        yes: false,
        reason:
          'Cannot release the reboot lock, because this exporter is not connected to the others. Run the command on another node.',
      };
    if (nodeName === undefined) return lock.release(undefined, force);
    const nodeId = findNodeId(state, nodeName);
    if (nodeId !== undefined) return lock.release(nodeId, force);
    const names = state.configuration?.nodes.map(({ name }) => name);
    return { yes: false, reason: formatUnknownNodeError(names, nodeName) };
  }

  /**
   * Returns this exporter's reason to refuse the reboot of a node, which can be the local
   * node. Undefined if it has none.
   */
  async findBlocker(
    nodeId: number,
    ceph?: CephOkToStopResult,
  ): Promise<RebootRefusal | undefined> {
    const { readers, read, resolveNode } = this.#options;
    const refreshFailures = await Promise.all(
      readers.map(refreshCollectorOrRefuseReboot),
    );
    const state = await read();
    const decision = decideRebootIfKnown(state, resolveNode(nodeId).name);
    if (!decision.yes)
      return { reason: decision.reason, permanent: decision.permanent };
    const reason = refreshFailures.filter((each) => each !== '').join(' ');
    return reason === '' ? this.#refuseForCeph(state, nodeId, ceph) : { reason };
  }

  async #decideWithPeers(
    state: ClusterState,
    request: RebootRequest,
  ): Promise<RebootDecision> {
    const { lock, joinsGroups } = this.#options;
    const decision = decideRebootIfKnown(state, request.node);
    const nodeId = decision.yes ? findNodeId(state, request.node) : undefined;
    if (nodeId === undefined) return decision;
    if (state.settings.isMetricsOnly) return { yes: false, ...WITH_METRICS_ONLY };
    if (!joinsGroups) return { yes: false, ...WITHOUT_GROUPS };
    const members = state.members ?? [];
    const { dryRun, ceph } = request;
    const refusal =
      this.#refuseForCeph(state, nodeId, ceph) ??
      (dryRun
        ? await lock.dryRun(nodeId, members, ceph)
        : await lock.acquire(nodeId, members, ceph));
    return refusal === undefined ? decision : { yes: false, ...refusal };
  }

  #refuseForCeph(
    state: ClusterState,
    nodeId: number,
    decision: CephOkToStopResult | undefined,
  ): RebootRefusal | undefined {
    let localDaemons: readonly CephDaemon[];
    try {
      localDaemons = this.#options.listCephDaemons();
    } catch (error) {
      return {
        reason: `An exporter cannot tell whether its node runs Ceph (${error}).`,
      };
    }
    const nodeName = this.#options.resolveNode(nodeId).name;
    const target = classifyTarget(state, nodeId);
    const blocker = findCephRebootRefusal({ nodeName, target, localDaemons, decision });
    if (blocker === undefined) return undefined;
    // Without a report, the version of that exporter is unknown.
    if (target === 'legacy-peer' && state.peerReports[nodeId] === undefined)
      return {
        reason: `Do not reboot ${nodeName}. This cluster runs Ceph, and corosync-exporter is not responding on ${nodeName}.`,
      };
    return { reason: blocker.reason, permanent: blocker.isPermanent };
  }
}

/**
 * Classifies the node to reboot for the Ceph check: `local`, `offline`, `peer`, or
 * `legacy-peer` if its exporter is not known to check for Ceph daemons.
 */
function classifyTarget(
  { localId, members, peerReports }: ClusterState,
  nodeId: number,
): CephRebootRequest['target'] {
  if (nodeId === localId) return 'local';
  if (!members?.includes(nodeId)) return 'offline';
  return peerReports[nodeId]?.checksCeph ? 'peer' : 'legacy-peer';
}

/**
 * Decides from a snapshot whether a node may reboot. It refuses if the health checks failed
 * to run or Corosync did not list its CPG groups in time, and otherwise calls
 * `decideReboot()`.
 */
function decideRebootIfKnown(state: ClusterState, nodeName?: string): RebootDecision {
  const { health: evaluationError } = state.collectorErrors;
  if (evaluationError !== undefined)
    return {
      yes: false,
      reason: `The health checks failed to run (${evaluationError}).`,
    };
  // Without the list of CPG groups, a resource manager would seem to be absent.
  if (state.up && !state.syncing && state.groups === undefined)
    return {
      yes: false,
      reason: 'Corosync did not list its process groups in time. Try again.',
    };
  return decideReboot(state, nodeName);
}
