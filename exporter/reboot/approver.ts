import type { ComponentStatusReader } from '../collectors/collector.ts';
import type { ClusterState } from '../health/state.ts';
import type { Node } from '../model/node.ts';
import type {
  LockReleaseResult,
  RebootAnswer,
  RebootQuestion,
  RebootRequest,
  RebootVerdict,
} from '../model/reboot.ts';
import { buildRebootAnswer } from './answer.ts';
import { judgeReboot } from './blockers.ts';
import type { RebootLock } from './lock/reboot-lock.ts';
import { createRebootQuestion, type RebootCircumstances } from './question.ts';
import { formatUnknownNodeError } from './unknown-node.ts';
import {
  combineVerdicts,
  findRefusal,
  findUnproven,
  omitAnnouncement,
} from './verdicts.ts';

/** What a `RebootApprover` needs from the monitor. */
export interface RebootApproverOptions
  extends Pick<RebootCircumstances, 'joinsGroups' | 'listCephDaemons'> {
  readonly lock: RebootLock;
  /** Lists the operator's reboot checks, or resolves to undefined if they are unreadable. */
  readonly listOwnChecks?: (() => Promise<readonly string[] | undefined>) | undefined;
  readonly readers: readonly ComponentStatusReader[];
  readonly read: () => Promise<ClusterState>;
  readonly resolveNode: (id: number) => Node;
}

/** A request, and what this exporter knows about its origin and its checks. */
type Inquiry = RebootRequest & Pick<RebootQuestion, 'ownChecks' | 'isAskedByPeer'>;

/** Answers `may-reboot`, from the local node's view and from those of the other exporters. */
export class RebootApprover {
  readonly #options: RebootApproverOptions;

  constructor(options: RebootApproverOptions) {
    this.#options = options;
  }

  /** Decides whether a node may reboot. Except in a dry run, an approval acquires the lock. */
  async decide(input: RebootRequest): Promise<RebootAnswer> {
    const { lock, read } = this.#options;
    const request = { ...input, ownChecks: await this.#listOwnChecks() };
    const { dryRun, acceptsUnknown } = request;
    const state = await read();
    const { node } = createRebootQuestion(state, request.node);
    let verdict = this.#judgeSnapshot(state, request);
    if (node.id !== undefined) {
      // A refresh can bring the missing evidence, or start the work that brings it.
      if (findUnproven(verdict))
        ({ verdict } = await this.#judgeAfresh(node.id, request));
      const refusal = findRefusal(verdict, acceptsUnknown);
      const members = state.members ?? [];
      if (refusal === undefined)
        verdict = await this.#askExporters(node.id, members, request);
      // The steps amount to an approval, but take no lock.
      else if (refusal.procedure)
        verdict = combineVerdicts([
          verdict,
          await this.#askExporters(node.id, members, { ...request, dryRun: true }),
        ]);
    }
    // Without a node ID, there is no lock to take.
    const answer = buildRebootAnswer(
      node.name,
      verdict,
      acceptsUnknown && node.id !== undefined,
    );
    const expiresAt = answer.yes && !dryRun ? lock.expiresAt : undefined;
    return {
      ...answer,
      dryRun: dryRun || undefined,
      lockExpiresAt:
        expiresAt === undefined ? undefined : new Date(expiresAt).toISOString(),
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
    const nodeId = createRebootQuestion(state, nodeName).node.id;
    if (nodeId !== undefined) return lock.release(nodeId, force);
    const names = state.configuration?.nodes.map(({ name }) => name);
    return { yes: false, reason: formatUnknownNodeError(names, nodeName) };
  }

  /**
   * Returns this exporter's verdict on a reboot that a peer has asked about. Only the exporter
   * on the node to reboot announces its effects.
   */
  async judge(nodeId: number): Promise<RebootVerdict> {
    const { verdict, isLocal } = await this.#judgeAfresh(nodeId, {
      isAskedByPeer: true,
      ownChecks: await this.#listOwnChecks(),
    });
    return isLocal ? verdict : omitAnnouncement(verdict);
  }

  async #listOwnChecks(): Promise<RebootQuestion['ownChecks']> {
    const { listOwnChecks } = this.#options;
    return listOwnChecks && ((await listOwnChecks()) ?? 'unreadable');
  }

  /** Asks all exporters through the lock, and combines their verdicts with that of the lock. */
  async #askExporters(
    nodeId: number,
    members: readonly number[],
    request: Inquiry,
  ): Promise<RebootVerdict> {
    const { lock } = this.#options;
    const verdicts: RebootVerdict[] = [];
    const refusal = await lock[request.dryRun ? 'dryRun' : 'acquire'](nodeId, members, {
      judge: async () => (await this.#judgeAfresh(nodeId, request)).verdict,
      acceptsUnknown: request.acceptsUnknown,
      onVerdict: (verdict) => verdicts.push(verdict),
    });
    return combineVerdicts(refusal ? [refusal, ...verdicts] : verdicts);
  }

  /** Refreshes the collectors, and judges a new snapshot. */
  async #judgeAfresh(
    nodeId: number,
    request: Inquiry,
  ): Promise<{ verdict: RebootVerdict; isLocal: boolean }> {
    const { readers, read, resolveNode } = this.#options;
    const results = await Promise.all(
      readers.map((reader) => refreshCollectorOrRefuseReboot(reader, nodeId)),
    );
    const state = await read();
    const verdict = this.#judgeSnapshot(
      state,
      { ...request, node: resolveNode(nodeId).name },
      results.filter((each) => each !== ''),
    );
    return { verdict, isLocal: nodeId === state.localId };
  }

  #judgeSnapshot(
    state: ClusterState,
    request: Inquiry,
    refreshFailures: readonly string[] = [],
  ): RebootVerdict {
    const { joinsGroups, listCephDaemons } = this.#options;
    return judgeReboot(state, {
      ...request,
      ...createRebootQuestion(state, request.node),
      joinsGroups,
      listCephDaemons,
      refreshFailures,
    });
  }
}

/**
 * Brings a collector's data up to date before a reboot is approved. Resolves to a reason
 * to refuse the reboot if that fails or throws, and to an empty string otherwise.
 */
async function refreshCollectorOrRefuseReboot(
  reader: ComponentStatusReader,
  nodeId: number,
): Promise<string> {
  try {
    return (await reader.refresh?.(nodeId)) ?? '';
  } catch (error) {
    return `The ${reader.name} collector could not refresh its data (${error}).`;
  }
}
