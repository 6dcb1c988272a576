import type { CollectorReader, CollectorReport } from '../collectors/collector.ts';
import { CorosyncReader, type ReaderOptions } from '../collectors/corosync/reader.ts';
import type { CorosyncState } from '../collectors/corosync/state.ts';
import { collectors } from '../collectors/index.ts';
import { AlertTracker } from '../health/alert-tracker.ts';
import { evaluateChecks } from '../health/evaluate.ts';
import {
  decideReboot,
  findNodeId,
  type RebootDecision,
} from '../health/reboot-blockers.ts';
import type { ClusterState, HealthSettings } from '../health/state.ts';
import { EventHistory } from '../history/history.ts';
import type { HistoryStore } from '../history/store.ts';
import type { ClusterEvent } from '../model/event.ts';

type Report = CollectorReport<ClusterState>;

export interface MonitorOptions extends ReaderOptions {
  /** What else is asked on this node. */
  readonly sources?: readonly CollectorReader[];
  readonly memory?: HistoryStore | undefined;
  readonly judge?: AlertTracker;
  readonly settings?: HealthSettings;
  /** Hears of each change. */
  readonly onChange?: (change: ClusterEvent) => void;
}

/** Puts together what Corosync, the sources and the other exporters say. */
export class ClusterMonitor {
  readonly #corosync: CorosyncReader;
  readonly #sources: readonly CollectorReader[];
  readonly #story: EventHistory;
  readonly #judge: AlertTracker;
  readonly #settings: HealthSettings;
  #metricErrors: Readonly<Record<string, string>> = {};

  constructor({
    sources = [],
    memory,
    judge = new AlertTracker(),
    settings = { overrides: [] },
    onChange,
    ...options
  }: MonitorOptions) {
    this.#judge = judge;
    this.#settings = settings;
    this.#story = new EventHistory({ onEvent: onChange, store: memory });
    this.#corosync = new CorosyncReader(options, this.#story, (id) =>
      this.#objectionTo(id),
    );
    this.#sources = sources;
  }

  /** Notices what happens between reads. Never returns. */
  watch(): Promise<never> {
    return this.#corosync.watch(() => this.read());
  }

  async read(): Promise<ClusterState> {
    const { store: memory, membershipLog: stays, events } = this.#story;
    memory.correct();
    const startedAt = performance.now();
    const corosync = await this.#corosync.read();
    const collectorSeconds = { corosync: (performance.now() - startedAt) / 1000 };
    if (corosync.localId !== undefined) this.#story.identify(corosync.localId);
    if (corosync.up) stays.sign();
    const reports = await Promise.all(
      this.#sources.map((source) => source.report(corosync)),
    );
    for (const report of reports) {
      for (const { id, services } of report.places ?? [])
        if (id !== undefined) stays.places.set(id, services);
      events.remember(report.events ?? []);
    }
    if (corosync.up && !corosync.syncing) this.#talk(corosync, reports);
    const states = reports.map(({ state }) => state);
    const state: ClusterState = {
      ...corosync,
      ...(Object.fromEntries(
        collectors
          .filter((each) => each.createReader)
          .map(({ name }) => [name, 'absent']),
      ) as Record<'pacemaker' | 'proxmox' | 'drbd', 'absent'>),
      alerts: [],
      collectorErrors: this.#metricErrors,
      collectorSeconds,
      ...(Object.assign({}, ...states) as Partial<ClusterState>),
      settings: this.#settings,
      changes: this.#story.list,
      views: corosync.up ? this.#corosync.views : {},
    };
    const evaluation = evaluateChecks(state);
    const { collectorErrors } = evaluation;
    return { ...state, collectorErrors, alerts: this.#judge.update(evaluation) };
  }

  /** Notes which collectors failed to produce their metrics in the last scrape. */
  recordMetricErrors(errors: Readonly<Record<string, string>>): void {
    this.#metricErrors = errors;
  }

  /**
   * Reserves the reboot for a node, so that only one hears yes. `name` is as for
   * `mayReboot()`.
   */
  async acquireRebootLock(name?: string): Promise<RebootDecision> {
    const state = await this.read();
    const answer = answerIn(state, name);
    const id = findNodeId(state, name);
    if (!answer.yes || id === undefined) return answer;
    if (state.peers === undefined) return { yes: false, reason: alone };
    const { reservations } = this.#corosync;
    const reason = await reservations.reserve(id, state.members ?? []);
    return reason === undefined ? answer : { yes: false, reason };
  }

  /** Why this node cannot do without another one, or itself; empty if it can. */
  async #objectionTo(id: number): Promise<string> {
    const doubts = await Promise.all(this.#sources.map((source) => source.refresh?.()));
    const state = await this.read();
    const { yes, reason } = answerIn(state, this.#story.nodeOf(id).name);
    return yes ? doubts.filter(Boolean).join(' ') : reason;
  }

  /** Hears what the other exporters tell, and tells them what this node knows. */
  #talk(corosync: CorosyncState, reports: readonly Report[]): void {
    // A node can have left since Corosync was read.
    const account = this.#story.exchange(this.#corosync.views, corosync.time);
    const known = reports.some((report) => report.notReady);
    const notReady = known
      ? reports.flatMap((report) => report.notReady ?? [])
      : undefined;
    const losses = reports.flatMap((report) => report.losses ?? []);
    this.#corosync.share(corosync, { notReady, losses, ...account });
  }
}

/** A daemon that runs services seems to be absent while Corosync does not list them. */
const answerIn = (state: ClusterState, node?: string): RebootDecision =>
  state.up && !state.syncing && state.groups === undefined
    ? { yes: false, reason: 'Corosync does not answer everything in time. Ask again.' }
    : decideReboot(state, node);

const alone =
  'This exporter does not talk to the others, so all nodes could reboot at the same time. Delete cpg.join from its settings.';
