import type { ResourceManagerEvent } from '../../model/service.ts';
import type { PacemakerState } from './state.ts';

/** The fence history can show a fencing a little later than the node's status does. */
const MAX_HISTORY_DELAY_MS = 30_000;

/** A request for a fencing, through the node attribute `terminate`. */
interface Termination {
  /** The times of the node's fencings that were already listed. */
  readonly earlierTimes: ReadonlySet<number>;
  /** When the node was found to be clean again, on the monotonic clock. */
  readonly endedAt?: number;
}

/**
 * Remembers the nodes whose attribute `terminate` was set, until they have been fenced. The fence
 * history names only the controller then, and the attribute is deleted when the node leaves.
 */
export class TerminationTracker {
  readonly #byNodeName = new Map<string, Termination>();
  /** The nodes that had failed by the last status. They are fenced with or without a request. */
  #lostNames: readonly string[] = [];

  /** Takes the next status, and returns it with those fencings marked as requested. */
  update(state: PacemakerState, terminatingNodeIds: readonly number[]): PacemakerState {
    const now = performance.now();
    for (const { id, name, unclean } of state.nodes) {
      const known = this.#byNodeName.get(name);
      const isSet = id !== undefined && terminatingNodeIds.includes(id);
      if (known?.endedAt !== undefined) {
        if (now - known.endedAt > MAX_HISTORY_DELAY_MS) this.#byNodeName.delete(name);
      } else if (known && !unclean) {
        this.#byNodeName.set(name, { ...known, endedAt: now });
      }
      const isReason = isSet && unclean && !this.#lostNames.includes(name);
      if (isReason && !this.#byNodeName.has(name)) {
        const earlier = state.events.filter(
          (event) => event.kind === 'fenced' && event.node === name,
        );
        this.#byNodeName.set(name, {
          earlierTimes: new Set(earlier.map(({ time }) => time)),
        });
      }
    }
    this.#lostNames = state.nodes
      .filter(({ unclean, online }) => unclean && !online)
      .map(({ name }) => name);
    if (this.#byNodeName.size === 0) return state;
    return { ...state, events: state.events.map((event) => this.#mark(event)) };
  }

  #mark(event: ResourceManagerEvent): ResourceManagerEvent {
    if (event.kind !== 'fenced') return event;
    const isRequested =
      this.#byNodeName.get(event.node)?.earlierTimes.has(event.time) === false;
    return isRequested ? { ...event, wasTerminateSet: true } : event;
  }
}
