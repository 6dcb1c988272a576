import { CorosyncNodeVanished } from '../../exporter/collectors/corosync/checks/node-failures.ts';
import { CorosyncNodeMissing } from '../../exporter/collectors/corosync/checks/nodes.ts';
import { CorosyncNodeWithoutQuorum } from '../../exporter/collectors/corosync/checks/quorum-loss.ts';
import type { AlertTimerStore } from '../../exporter/health/alert-store.ts';
import { AlertTracker } from '../../exporter/health/alert-tracker.ts';
import type { CheckDefinition } from '../../exporter/model/check.ts';
import {
  type Alert,
  createProblem,
  getProblemKey,
  type Problem,
} from '../../exporter/model/problem.ts';
import type { NodeState } from './ground-truth.ts';
import { listIds, type Timeline } from './timeline.ts';

/** The series of one scrape, by keys such as `name label=value`. */
export type Scrape = ReadonlyMap<string, number>;

type Settings = Pick<Timeline, 'size' | 'override'>;

/** What an exporter keeps in its state directory. */
export interface Disk {
  savedAt: number;
  timers: readonly { problem: Problem; activeSeconds: number }[];
  /** The nodes that have left unexpectedly, and have not returned. */
  readonly vanishedIds: Set<number>;
}

export const createDisk = (): Disk => ({
  savedAt: -Infinity,
  timers: [],
  vanishedIds: new Set(),
});

/** Without a change of the members, the checks run only this often. */
const CHECK_INTERVAL_SECONDS = 5;

/** The simulated time. AlertTracker reads it from `performance`, while `withClock` runs. */
let clockSeconds = 0;
const readClockMs = (): number => 1000 * clockSeconds;

function withClock<T>(time: number, task: () => T): T {
  const { now } = performance;
  clockSeconds = time;
  performance.now = readClockMs;
  try {
    return task();
  } finally {
    performance.now = now;
  }
}

/** Models AlertTimerStore, with its limits, for an exporter that starts at `startedAt`. */
function createTimerStore(disk: Disk, startedAt: number): AlertTimerStore {
  const restored = disk.timers.filter(
    ({ activeSeconds }) => activeSeconds > 90 && startedAt - disk.savedAt < 600,
  );
  const store: Pick<AlertTimerStore, 'findStartTime' | 'save'> = {
    findStartTime(problem) {
      const key = getProblemKey(problem);
      const timer = restored.find((each) => getProblemKey(each.problem) === key);
      return timer && clockSeconds - startedAt <= 90
        ? startedAt - timer.activeSeconds
        : undefined;
    },
    save(listActive) {
      if (clockSeconds - Math.max(disk.savedAt, startedAt) < 30) return;
      disk.savedAt = clockSeconds;
      disk.timers = listActive();
    },
  };
  return store as AlertTimerStore;
}

const createNodeProblem = (
  check: CheckDefinition,
  id: number,
  forSeconds?: number,
): Problem =>
  createProblem(
    check,
    { node: `node${id}`, node_id: id },
    { cause: '', command: '', forSeconds },
  );

/**
 * A fast model of the series that the quorum rules read, for one run of one exporter. The alert
 * timers are those of the real AlertTracker. exporter-model.slow.test.ts compares the series with
 * the real ones, except CorosyncNodeVanished, which here ends as soon as the node returns.
 */
export class ExporterModel {
  readonly #settings: Settings;
  readonly #disk: Disk;
  readonly #tracker: AlertTracker;
  #alerts: readonly Alert[] = [];
  #previous: NodeState | undefined;
  #quorate: boolean | undefined;
  #changedAt = 0;
  #transitions = 0;
  /** Unlike the transitions, the losses omit the restarts of Corosync. */
  #restartsWithQuorum = 0;
  #connects = 0;
  #wasDisconnected = true;
  /** When the node rejoined after the last stop of its Corosync. Infinity until it has. */
  #rejoinedAt = -Infinity;

  constructor(settings: Settings, disk = createDisk(), startedAt = 0) {
    this.#settings = settings;
    this.#disk = disk;
    this.#tracker = new AlertTracker(createTimerStore(disk, startedAt));
  }

  /** Shows the exporter the state of its node, and of all `nodes`. Call it for every second. */
  observe(node: NodeState, nodes: readonly NodeState[], time: number): void {
    const { daemon, members, quorate } = node;
    if (quorate === undefined) {
      this.#wasDisconnected ||= daemon !== 'frozen';
    } else {
      // A restarted Corosync begins without quorum.
      if (this.#wasDisconnected && this.#quorate) {
        this.#setQuorate(false, time);
        this.#restartsWithQuorum += 1;
      }
      if (this.#wasDisconnected) this.#connects += 1;
      this.#wasDisconnected = false;
      this.#setQuorate(quorate, time);
    }
    if (quorate === undefined && daemon !== 'frozen') this.#rejoinedAt = Infinity;
    else if (this.#rejoinedAt === Infinity && members && members.length > 1)
      this.#rejoinedAt = time;
    const hasChanged =
      members !== this.#previous?.members || quorate !== this.#previous?.quorate;
    if (hasChanged && members) this.#recordDepartures(members, nodes);
    if (hasChanged || time % CHECK_INTERVAL_SECONDS === 0) this.#runChecks(node, time);
    this.#previous = node;
  }

  scrape({ id, members, quorate, failsEvaluation }: NodeState, time: number): Scrape {
    const { size } = this.#settings;
    const series = new Map([
      ['up', 1],
      ['corosync_up', Number(members !== undefined)],
      ['corosync_library_connects_total library=quorum', this.#connects],
    ]);
    if (this.#quorate !== undefined)
      series
        .set('corosync_quorum_transitions_total to=inquorate', this.#transitions)
        .set(
          'corosync_quorum_losses_total',
          this.#transitions - this.#restartsWithQuorum,
        );
    if (members) {
      series.set('corosync_quorum_quorate', Number(quorate));
      series.set('corosync_quorum_lost_seconds', quorate ? 0 : time - this.#changedAt);
      series.set(`corosync_node_info local=true node=node${id} node_id=${id}`, 1);
      for (const each of listIds(size))
        series.set(
          `corosync_membership_member node=node${each} node_id=${each}`,
          Number(members.includes(each)),
        );
    }
    series.set('corosync_exporter_collector_success collector=corosync', 1);
    // The exporter learns the name of its node from Corosync.
    const nodeLabel = this.#quorate === undefined ? '' : ` node=node${id}`;
    if (failsEvaluation)
      return series.set(
        `corosync_health_check check=CorosyncExporterCollectorFailed collector=health${nodeLabel} state=firing`,
        1,
      );
    for (const { check, labels, state } of this.#alerts) {
      const pairs = Object.entries(labels).map((pair) => pair.join('='));
      series.set(
        `corosync_health_check check=${check.id} ${pairs.join(' ')} state=${state}`,
        1,
      );
    }
    return series;
  }

  #recordDepartures(members: readonly number[], nodes: readonly NodeState[]): void {
    const { vanishedIds } = this.#disk;
    for (const { id, daemon } of nodes)
      if (members.includes(id)) vanishedIds.delete(id);
      else if (this.#previous?.members?.includes(id) && daemon !== 'stopped')
        vanishedIds.add(id);
  }

  #runChecks(node: NodeState, time: number): void {
    const problems = this.#findProblems(node, time);
    this.#alerts = withClock(time, () =>
      this.#tracker.update({
        problems,
        // A stopped Corosync inhibits all three checks, and a loss of quorum the other two.
        isUnknown: ({ check }) =>
          !node.members || (!node.quorate && check !== CorosyncNodeWithoutQuorum),
      }),
    );
  }

  #findProblems({ id, members, quorate }: NodeState, time: number): readonly Problem[] {
    const { size, override } = this.#settings;
    if (members === undefined) return [];
    const forSeconds = override === 'never' ? Infinity : override;
    if (!quorate) {
      const problem = createNodeProblem(CorosyncNodeWithoutQuorum, id, forSeconds);
      // The stop is dated by the wall clock, which the model does not replace.
      const lastStopEndedAt = Date.now() - 1000 * (time - this.#rejoinedAt);
      return [{ ...problem, lastStopEndedAt }];
    }
    const missingIds = listIds(size).filter((each) => !members.includes(each));
    return [
      ...missingIds.map((each) => createNodeProblem(CorosyncNodeMissing, each)),
      ...Array.from(this.#disk.vanishedIds, (each) =>
        createNodeProblem(CorosyncNodeVanished, each),
      ),
    ];
  }

  #setQuorate(quorate: boolean, time: number): void {
    if (quorate === this.#quorate) return;
    if (this.#quorate) this.#transitions += 1;
    this.#quorate = quorate;
    this.#changedAt = time;
  }
}
