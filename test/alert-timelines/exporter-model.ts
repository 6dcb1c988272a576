import type { NodeState } from './ground-truth.ts';
import { listIds, type Timeline } from './timeline.ts';

/** The series of one scrape, by keys such as `name label=value`. */
export type Scrape = ReadonlyMap<string, number>;

const DEFAULT_DELAY_SECONDS = 20;
const FLAP_WINDOW_SECONDS = 90;
const MAX_HOLD_SECONDS = 300;

interface Timer {
  firstFailedAt: number;
  lastFailedAt: number;
  lastActiveAt: number;
}

/**
 * A fast model of the series that the quorum rules read, for one run of one exporter. It does not
 * restore timers after a restart. exporter-model.slow.test.ts compares it with the real code.
 */
export class ExporterModel {
  readonly #timeline: Pick<Timeline, 'size' | 'override' | 'oldExporters'>;
  #quorate: boolean | undefined;
  #changedAt = 0;
  #losses = 0;
  #wasDisconnected = false;
  #timer: Timer | undefined;

  constructor(timeline: Pick<Timeline, 'size' | 'override' | 'oldExporters'>) {
    this.#timeline = timeline;
  }

  /** Shows the exporter the state of its node. Call it for every second. */
  observe({ daemon, quorate }: NodeState, time: number): void {
    if (
      this.#timer &&
      (time - this.#timer.lastActiveAt > FLAP_WINDOW_SECONDS ||
        time - this.#timer.lastFailedAt > MAX_HOLD_SECONDS)
    )
      this.#timer = undefined;
    if (quorate === undefined) {
      this.#wasDisconnected ||= daemon !== 'frozen';
      // The check is held while Corosync is down.
      if (this.#timer && this.#quorate === false) this.#timer.lastActiveAt = time;
      return;
    }
    // A restarted Corosync begins without quorum.
    if (this.#wasDisconnected && this.#quorate) this.#setQuorate(false, time);
    this.#wasDisconnected = false;
    this.#setQuorate(quorate, time);
    if (!quorate) this.#recordFailure(time);
  }

  scrape({ id, members, quorate, failsEvaluation }: NodeState, time: number): Scrape {
    const { size, oldExporters } = this.#timeline;
    const series = new Map([
      ['up', 1],
      ['corosync_up', Number(members !== undefined)],
    ]);
    if (this.#quorate !== undefined)
      series.set('corosync_quorum_transitions_total to=inquorate', this.#losses);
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
    if (oldExporters.includes(id)) return series;
    series.set('corosync_exporter_collector_success collector=corosync', 1);
    // The exporter learns the name of its node from Corosync.
    const nodeLabel = this.#quorate === undefined ? '' : ` node=node${id}`;
    if (failsEvaluation)
      series.set(
        `corosync_health_check check=CorosyncExporterCollectorFailed collector=health${nodeLabel} state=firing`,
        1,
      );
    else if (!this.#quorate && this.#timer && this.#isFiring(this.#timer))
      series.set(
        `corosync_health_check check=CorosyncNodeWithoutQuorum node=node${id} state=firing`,
        1,
      );
    return series;
  }

  #isFiring({ firstFailedAt, lastFailedAt }: Timer): boolean {
    const { override = DEFAULT_DELAY_SECONDS } = this.#timeline;
    return override !== 'never' && lastFailedAt - firstFailedAt >= override;
  }

  #recordFailure(time: number): void {
    const timer = this.#timer ?? {
      firstFailedAt: time,
      lastFailedAt: time,
      lastActiveAt: time,
    };
    // A long hold pauses a pending timer.
    const gapSeconds = time - timer.lastFailedAt;
    if (gapSeconds > FLAP_WINDOW_SECONDS && !this.#isFiring(timer))
      timer.firstFailedAt += gapSeconds;
    this.#timer = { ...timer, lastFailedAt: time, lastActiveAt: time };
  }

  #setQuorate(quorate: boolean, time: number): void {
    if (quorate === this.#quorate) return;
    if (this.#quorate) this.#losses += 1;
    this.#quorate = quorate;
    this.#changedAt = time;
  }
}
