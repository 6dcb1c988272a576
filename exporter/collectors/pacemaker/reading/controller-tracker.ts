import type { CorosyncState } from '../../state.ts';
import type { PacemakerState } from '../state.ts';
import { listLastingOverlaps } from './overlap-confirmer.ts';

/** The process IDs of Pacemaker's running controllers, by node ID. */
type ControllerPids = Readonly<Record<number, number>>;

/** Tells a node that was only cut off from one that has booted, by its controller process. */
export class ControllerTracker {
  #running: ControllerPids = {};
  /** By node ID, the controller that has reported the node's results. */
  readonly #reporting = new Map<number, number>();
  readonly #bootIds = new Map<number, string>();
  #canBothSidesHaveQuorum = false;

  /** Takes the controllers that run now, and the snapshot that has listed them. */
  observeProcesses(pids: ControllerPids, { votes, peerReports }: CorosyncState): void {
    this.#running = pids;
    if (votes) this.#canBothSidesHaveQuorum = 2 * votes.quorum <= votes.highestExpected;
    for (const [key, { boot }] of Object.entries(peerReports)) {
      if (boot === undefined) continue;
      const id = Number(key);
      // A controller can get the same process ID in the next boot.
      if (boot !== (this.#bootIds.get(id) ?? boot)) this.#reporting.delete(id);
      this.#bootIds.set(id, boot);
    }
  }

  /** Takes a status. A node that is away, or may show outdated results, keeps its earlier controller. */
  observeStatus(state: PacemakerState): void {
    const { nodes, resources } = state;
    const overlapping = listLastingOverlaps(state).flatMap((each) => each.duplicates);
    for (const { id = 0, name, online, pending } of nodes) {
      const pid = this.#running[id];
      if (pid === undefined || pid === this.#reporting.get(id) || !online || pending)
        continue;
      if (
        !overlapping.includes(name) &&
        resources.every(({ outdated }) => outdated?.oldNode !== name)
      )
        this.#reporting.set(id, pid);
    }
  }

  /** Lists the nodes with the same controller, unless a node that is cut off stops its resources. */
  listUninterruptedNodes(state: PacemakerState): string[] {
    const runsWithoutQuorum =
      state.noQuorumPolicy === 'ignore' || state.noQuorumPolicy === 'freeze';
    return runsWithoutQuorum || this.#canBothSidesHaveQuorum
      ? this.listNodesWithSameController(state)
      : [];
  }

  /** Lists the names of the nodes that still run the controller which has reported their results. */
  listNodesWithSameController({ nodes }: PacemakerState): string[] {
    return nodes
      .filter(
        ({ id = 0 }) =>
          this.#reporting.has(id) && this.#reporting.get(id) === this.#running[id],
      )
      .map(({ name }) => name);
  }
}
