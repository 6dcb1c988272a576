import { setTimeout as sleep } from 'node:timers/promises';
import type { ResourceManagerEvent } from '../../../model/service.ts';
import { memoizeByObjectIdentity } from '../../../util/memoize.ts';
import type { PacemakerState } from '../state.ts';

/** How long Pacemaker can need to replace the results that a rejoining node had before its crash. */
const REJOIN_MS = 15_000;

/**
 * Keeps an overlap that Pacemaker will not end by itself out of the history, until a fresh status
 * has shown it too. A real one lasts, whereas the old results of a rejoining node disappear.
 * Nodes that were only cut off have no such results, so their overlap counts at once.
 */
export class OverlapConfirmer {
  readonly #requestRefresh: () => Promise<boolean>;
  /** Whether each current overlap is confirmed, by resource ID. */
  readonly #overlaps = new Map<string, { isConfirmed: boolean }>();

  constructor(requestRefresh: () => Promise<boolean>) {
    this.#requestRefresh = requestRefresh;
  }

  /** Returns the events of a status without the overlaps that are not confirmed yet. */
  filter(
    events: readonly ResourceManagerEvent[] | undefined,
    state: PacemakerState,
    nodesWithSameController: readonly string[],
  ): readonly ResourceManagerEvent[] | undefined {
    const ids = listLastingOverlaps(state)
      .filter(({ duplicates }) =>
        duplicates?.some((node) => !nodesWithSameController.includes(node)),
      )
      .map(({ id }) => id);
    for (const id of this.#overlaps.keys())
      if (!ids.includes(id)) this.#overlaps.delete(id);
    const added = ids.filter((id) => !this.#overlaps.has(id));
    if (added.length > 0) {
      const overlap = { isConfirmed: false };
      for (const id of added) this.#overlaps.set(id, overlap);
      // Without an answer, the status that has lasted is the best evidence.
      void sleep(REJOIN_MS, undefined, { ref: false })
        .then(this.#requestRefresh)
        .finally(() => {
          overlap.isConfirmed = true;
        });
    }
    const isUnconfirmed = (id: string): boolean =>
      this.#overlaps.get(id)?.isConfirmed === false;
    return ids.some(isUnconfirmed)
      ? events?.filter(
          (event) => event.kind !== 'duplicate' || !isUnconfirmed(event.resource),
        )
      : events;
  }
}

/** Lists the resources that run on several nodes, and that Pacemaker leaves as they are. */
export const listLastingOverlaps = memoizeByObjectIdentity(
  ({ resources }: PacemakerState) =>
    resources.filter(
      ({ duplicates, managed, blocked }) => duplicates?.length && (!managed || blocked),
    ),
);
