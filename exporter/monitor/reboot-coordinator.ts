import type { CollectorReader } from '../collectors/collector.ts';
import {
  decideReboot,
  describeUnknownNode,
  findNodeId,
  type RebootDecision,
} from '../health/reboot-blockers.ts';
import type { ClusterState } from '../health/state.ts';
import type { Node } from '../model/node.ts';
import type {
  RebootAnswer,
  RebootRequest,
  Refusal,
  ReleaseResult,
} from '../model/reboot.ts';
import type { RebootLock } from '../peers/reboot-lock.ts';
import { refreshReader } from './collector-runner.ts';

const WITHOUT_GROUPS: Refusal = {
  reason:
    'Cannot acquire the reboot lock: cpg.join is false, so all nodes could reboot at the same time. Remove cpg.join from the settings of this exporter.',
  permanent: true,
};

/** What a `RebootCoordinator` needs from the monitor. */
export interface RebootCoordinatorOptions {
  readonly lock: RebootLock;
  readonly readers: readonly CollectorReader[];
  /** The setting `cpg.join`. Without the CPG groups, there is no lock. */
  readonly joinsGroups: boolean;
  readonly read: () => Promise<ClusterState>;
  readonly resolveNode: (id: number) => Node;
}

/** Answers `may-reboot`, from the local node's view and from those of the other exporters. */
export class RebootCoordinator {
  readonly #options: RebootCoordinatorOptions;

  constructor(options: RebootCoordinatorOptions) {
    this.#options = options;
  }

  /** Decides whether a node may reboot. Except in a dry run, an approval acquires the lock. */
  async decide(request: RebootRequest): Promise<RebootAnswer> {
    const state = await this.#options.read();
    const decision = await this.#decideWithPeers(state, request);
    const { expiresAt } = this.#options.lock;
    if (request.dryRun) return { ...decision, dryRun: true };
    if (!decision.yes || expiresAt === undefined) return decision;
    return { ...decision, lockExpiresAt: new Date(expiresAt).toISOString() };
  }

  /** Releases the lock, whichever node holds it, or only if the named node does. */
  async release(nodeName: string | undefined, force: boolean): Promise<ReleaseResult> {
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
    return { yes: false, reason: describeUnknownNode(names, nodeName) };
  }

  /** Returns the local node's reason to refuse the reboot of a node, which can be itself. */
  async findBlocker(nodeId: number): Promise<Refusal | undefined> {
    const { readers, read, resolveNode } = this.#options;
    const refreshFailures = await Promise.all(readers.map(refreshReader));
    const decision = decideRebootIfKnown(await read(), resolveNode(nodeId).name);
    if (!decision.yes) return { reason: decision.reason };
    const reason = refreshFailures.filter((each) => each !== '').join(' ');
    return reason === '' ? undefined : { reason };
  }

  async #decideWithPeers(
    state: ClusterState,
    request: RebootRequest,
  ): Promise<RebootDecision> {
    const { lock, joinsGroups } = this.#options;
    const decision = decideRebootIfKnown(state, request.node);
    const nodeId = decision.yes ? findNodeId(state, request.node) : undefined;
    if (nodeId === undefined) return decision;
    if (!joinsGroups) return { yes: false, ...WITHOUT_GROUPS };
    const members = state.members ?? [];
    const refusal = request.dryRun
      ? await lock.dryRun(nodeId, members)
      : await lock.acquire(nodeId, members);
    return refusal === undefined ? decision : { yes: false, ...refusal };
  }
}

/** Like `decideReboot()`, but refuses if the snapshot is not a sound basis for a decision. */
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
