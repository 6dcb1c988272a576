import type { ResourceManagerEvent } from '../../../model/service.ts';
import type { PacemakerState } from '../state.ts';

/** The fence history can show a fencing a little later than the node's status does. */
const MAX_HISTORY_DELAY_MS = 30_000;

/**
 * The progress of a request to fence a node through its attribute `terminate`.
 *
 * - `none`: there is no request, or the last one is over.
 * - `awaitingFencing`: the attribute was set, and the node is still unclean.
 * - `awaitingHistory`: the node is clean again, but the fence history may still lack the fencing.
 *
 * `earlierTimes` identifies the fencings that were listed before the request. Any other fencing
 * of the node is the requested one. `cleanSince` is a time on the monotonic clock.
 */
type Termination =
  | { readonly phase: 'none' }
  | { readonly phase: 'awaitingFencing'; readonly earlierTimes: ReadonlySet<number> }
  | {
      readonly phase: 'awaitingHistory';
      readonly earlierTimes: ReadonlySet<number>;
      readonly cleanSince: number;
    };

const NO_TERMINATION: Termination = { phase: 'none' };

/**
 * Remembers the nodes whose attribute `terminate` was set, until they have been fenced. The fence
 * history names only the controller then, and the attribute is deleted when the node leaves.
 */
export class TerminationTracker {
  /** Omits the nodes in the phase `none`. */
  readonly #byNodeName = new Map<string, Termination>();
  /** The nodes that had failed by the last status. They are fenced with or without a request. */
  #lostNames: readonly string[] = [];

  /** Takes the next status, and returns it with those fencings marked as requested. */
  update(state: PacemakerState, terminatingNodeIds: readonly number[]): PacemakerState {
    for (const { id, name, unclean } of state.nodes) {
      const termination = advance(this.#get(name), unclean);
      const isSet = id !== undefined && terminatingNodeIds.includes(id);
      if (termination.phase !== 'none') this.#byNodeName.set(name, termination);
      else if (isSet && unclean && !this.#lostNames.includes(name))
        this.#byNodeName.set(name, beginTermination(name, state.events));
      else this.#byNodeName.delete(name);
    }
    this.#lostNames = state.nodes
      .filter(({ unclean, online }) => unclean && !online)
      .map(({ name }) => name);
    if (this.#byNodeName.size === 0) return state;
    return { ...state, events: state.events.map((event) => this.#mark(event)) };
  }

  #get(nodeName: string): Termination {
    return this.#byNodeName.get(nodeName) ?? NO_TERMINATION;
  }

  #mark(event: ResourceManagerEvent): ResourceManagerEvent {
    if (event.kind !== 'fenced') return event;
    const termination = this.#get(event.node);
    const isRequested =
      termination.phase !== 'none' && !termination.earlierTimes.has(event.time);
    return isRequested ? { ...event, wasTerminateSet: true } : event;
  }
}

function beginTermination(
  nodeName: string,
  events: readonly ResourceManagerEvent[],
): Termination {
  const earlier = events.filter(
    (event) => event.kind === 'fenced' && event.node === nodeName,
  );
  return {
    phase: 'awaitingFencing',
    earlierTimes: new Set(earlier.map(({ time }) => time)),
  };
}

/** Returns a request as it stands after the next status of its node. */
function advance(termination: Termination, isUnclean: boolean): Termination {
  const now = performance.now();
  switch (termination.phase) {
    case 'none':
      return termination;
    case 'awaitingFencing':
      return isUnclean
        ? termination
        : { ...termination, phase: 'awaitingHistory', cleanSince: now };
    case 'awaitingHistory':
      return now - termination.cleanSince > MAX_HISTORY_DELAY_MS
        ? NO_TERMINATION
        : termination;
  }
}
