import type { ComponentStatusReader } from '../collectors/collector.ts';
import type { ClusterState } from '../health/state.ts';
import type { CephOkToStopResult } from '../model/ceph.ts';
import type { Node } from '../model/node.ts';
import type {
  LockReleaseResult,
  RebootAnswer,
  RebootRefusal,
  RebootRequest,
} from '../model/reboot.ts';
import { buildRebootAnswer } from './answer.ts';
import { judgeReboot } from './blockers.ts';
import type { RebootLock } from './lock/reboot-lock.ts';
import { createRebootQuestion, type RebootCircumstances } from './question.ts';
import { formatUnknownNodeError } from './unknown-node.ts';

/** What a `RebootApprover` needs from the monitor. */
export interface RebootApproverOptions
  extends Pick<RebootCircumstances, 'joinsGroups' | 'listCephDaemons'> {
  readonly lock: RebootLock;
  readonly readers: readonly ComponentStatusReader[];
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
  async decide({ node: name, dryRun, ceph }: RebootRequest): Promise<RebootAnswer> {
    const { lock, read, joinsGroups, listCephDaemons } = this.#options;
    const state = await read();
    const question = createRebootQuestion(state, name);
    const { node } = question;
    const own = judgeReboot(state, {
      ...question,
      dryRun,
      ceph,
      joinsGroups,
      listCephDaemons,
    });
    const refusal =
      own.refusals.length > 0 || node.id === undefined
        ? own.refusals[0]
        : await lock[dryRun ? 'dryRun' : 'acquire'](node.id, state.members ?? [], ceph);
    const expiresAt = refusal || dryRun ? undefined : lock.expiresAt;
    return buildRebootAnswer(
      node.name,
      { ...own, refusals: refusal ? [refusal] : [] },
      {
        dryRun: dryRun || undefined,
        lockExpiresAt:
          expiresAt === undefined ? undefined : new Date(expiresAt).toISOString(),
      },
    );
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
   * Returns this exporter's reason to refuse the reboot of a node, which can be the local
   * node. Undefined if it has none.
   */
  async findBlocker(
    nodeId: number,
    ceph?: CephOkToStopResult,
  ): Promise<RebootRefusal | undefined> {
    const { readers, read, resolveNode, joinsGroups, listCephDaemons } = this.#options;
    const refreshResults = await Promise.all(
      readers.map(refreshCollectorOrRefuseReboot),
    );
    const state = await read();
    return judgeReboot(state, {
      ...createRebootQuestion(state, resolveNode(nodeId).name),
      ceph,
      joinsGroups,
      listCephDaemons,
      refreshFailures: refreshResults.filter((each) => each !== ''),
    }).refusals[0];
  }
}

/**
 * Brings a collector's data up to date before a reboot is approved. Resolves to a reason
 * to refuse the reboot if that fails or throws, and to an empty string otherwise.
 */
async function refreshCollectorOrRefuseReboot(
  reader: ComponentStatusReader,
): Promise<string> {
  try {
    return (await reader.refresh?.()) ?? '';
  } catch (error) {
    return `The ${reader.name} collector could not refresh its data (${error}).`;
  }
}
