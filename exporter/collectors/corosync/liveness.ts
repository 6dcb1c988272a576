import { type ClusterEvent, type CorosyncOutage, outages } from '../../model/event.ts';
import {
  critical,
  type Metrics,
  type Problems,
  problem,
  warning,
} from '../../model/transitional.ts';
import { type ConfigurationState, getLocalNodeName } from './config.ts';

export interface LivenessState {
  /** Corosync answered. */
  readonly up: boolean;
  /** Seconds since corosync stopped answering; 0 while it answers. */
  readonly downFor: number;
  /** Why corosync, or a part of it, cannot be reached. */
  readonly problem?: CorosyncOutage | undefined;
  /** Corosync answers, but is still agreeing on a new membership. */
  readonly syncing: boolean;
}

/** Does corosync answer? If not, since when, and why? */
export class LivenessTracker {
  /** Null until corosync was asked for the first time. */
  #problem: CorosyncOutage | undefined | null = null;
  #aliveAt = performance.now();
  readonly #report: (change: ClusterEvent, isStart: boolean) => void;

  constructor(report: (change: ClusterEvent, isStart: boolean) => void) {
    this.#report = report;
  }

  get problem(): CorosyncOutage | undefined {
    return this.#problem ?? undefined;
  }

  get downFor(): number {
    return this.#problem ? (performance.now() - this.#aliveAt) / 1000 : 0;
  }

  /** Undefined if corosync has just answered. */
  notice(problem: CorosyncOutage | undefined): void {
    // Its end is noticed at once, unless it was frozen before.
    if (!problem || (!this.#problem && problem !== 'frozen'))
      this.#aliveAt = performance.now();
    if (problem === this.#problem) return;
    const isStart = this.#problem === null && !problem;
    this.#problem = problem;
    this.#report(
      { time: Date.now(), ...(problem ? { kind: 'down', problem } : { kind: 'up' }) },
      isStart,
    );
  }
}

export const metrics = ({ up, downFor, syncing }: LivenessState): Metrics => ({
  corosync_up: ['1 if Corosync answered during this scrape, else 0.', up],
  corosync_down_seconds: [
    'Time since Corosync stopped, or since its last answer if it is frozen; 0 while it answers.',
    downFor,
  ],
  corosync_sync_in_progress: [
    '1 while Corosync agrees on a new membership, else 0.',
    up ? syncing : undefined,
  ],
});

/** Nothing else is known then. */
export function* silence(state: LivenessState & ConfigurationState): Problems {
  if (state.up) return;
  const { why, command, mightBeFine } = outages[state.problem ?? 'stopped'];
  const about = `Corosync on ${getLocalNodeName(state)}`;
  const details = { why, command, needed: 'all', patience: 20 } as const;
  yield mightBeFine
    ? problem('unknown', about, 'does not answer the exporter', details)
    : critical(about, 'does not answer', details);
}

/** Corosync answers, but not everything. */
export function* problems({ problem }: LivenessState): Problems {
  if (problem === undefined) return;
  const { why, command } = outages[problem];
  yield warning('Corosync', 'does not answer everything', { why, command });
}
