import { getEventId } from '../../formats/event-id.ts';
import type { AlertPeriodEvent, ClusterEvent } from '../../model/event.ts';
import { type Alert, formatProblemSummary } from '../../model/problem.ts';
import { bootId } from '../clocks/clock.ts';
import type { HistoryStore } from '../storing/store.ts';

/** How long an alert must be gone for its period to end, so that flapping is one period. */
const FLAP_WINDOW_MS = 90_000;
/** The most simultaneous alerts of one check that get an event each. The rest share one. */
const MAX_NAMED_ALERTS_PER_CHECK = 3;

interface OpenPeriod {
  readonly eventId: string;
  readonly checkId: string;
  /** When the alert was first found to be gone, on the monotonic clock. */
  goneSince?: number | undefined;
  /** Whether this process has seen the alert, as opposed to only loading its event. */
  wasSeen?: boolean;
}

/** Records in the history when the alerts of checks with `isRecordedInHistory` were active. */
export class AlertPeriodRecorder {
  readonly #store: HistoryStore;
  readonly #onEvent: (event: ClusterEvent) => void;
  readonly #openPeriodsByKey = new Map<string, OpenPeriod>();
  /** The beginning of the history whose open periods were continued. Reading the file changes it. */
  #continuedSince: number | undefined;

  constructor(store: HistoryStore, onEvent: (event: ClusterEvent) => void) {
    this.#store = store;
    this.#onEvent = onEvent;
  }

  /** Opens and closes periods. `alerts` are all pending and firing alerts of this exporter. */
  update(alerts: readonly Alert[], localNodeId: number | undefined): void {
    if (this.#continuedSince !== this.#store.since) this.#continueStoredPeriods();
    const activeKeys = new Set<string>();
    const unnamedByCheck = new Map<string, Alert[]>();
    for (const alert of alerts) {
      const { check, labels, state } = alert;
      if (!this.#isRecorded(alert)) continue;
      const scope = check.perInstance ? [localNodeId] : [];
      const key = JSON.stringify([check.id, ...Object.values(labels), ...scope]);
      // After a restart of the exporter, an alert that has fired can be pending again.
      if (this.#openPeriodsByKey.has(key)) activeKeys.add(key);
      else if (state !== 'firing') activeKeys.add(check.id);
      else if (this.#hasRoomForNamedAlert(check.id)) {
        this.#open(key, alert, formatProblemSummary(alert));
        activeKeys.add(key);
      } else {
        unnamedByCheck.getOrInsert(check.id, []).push(alert);
      }
    }
    for (const [checkId, unnamed] of unnamedByCheck) {
      activeKeys.add(checkId);
      const [first] = unnamed;
      if (!first || this.#openPeriodsByKey.has(checkId)) continue;
      const others =
        unnamed.length > 1 ? `, and ${unnamed.length - 1} more like it` : '';
      this.#open(checkId, first, `${formatProblemSummary(first)}${others}`);
    }
    this.#closePeriodsExcept(activeKeys);
  }

  /** Continues the periods that were open when the exporter stopped. */
  #continueStoredPeriods(): void {
    this.#continuedSince = this.#store.since;
    for (const event of this.#store.events) {
      if (event.kind !== 'alert' || event.from || event.durationMs !== undefined)
        continue;
      const eventId = getEventId(event);
      const open = this.#openPeriodsByKey.get(event.key);
      if (open?.eventId === eventId) continue;
      // An alert can have fired again before the file was read. Its earlier period then ends.
      this.#openPeriodsByKey.set(open ? eventId : event.key, {
        eventId,
        checkId: event.check,
      });
    }
  }

  /** The rings show a loss of quorum, but a node that has had none since its start lost none. */
  #isRecorded({ check }: Alert): boolean {
    if (check.id === 'CorosyncNodeWithoutQuorum') return !this.#store.hasHadQuorum;
    return check.isRecordedInHistory === true;
  }

  #hasRoomForNamedAlert(checkId: string): boolean {
    const open = [...this.#openPeriodsByKey.values()].filter(
      (each) => each.checkId === checkId,
    );
    return (
      open.length < MAX_NAMED_ALERTS_PER_CHECK && !this.#openPeriodsByKey.has(checkId)
    );
  }

  #open(key: string, { check, cause, activeSeconds }: Alert, summary: string): void {
    const event: AlertPeriodEvent = {
      // The start can be that of an earlier period, if its timer has survived.
      id: `alert ${key} ${Date.now()} ${bootId}`,
      time: Math.round(Date.now() - 1000 * activeSeconds),
      clock: bootId,
      kind: 'alert',
      check: check.id,
      key,
      severity: check.severity === 'critical' ? 'critical' : 'warning',
      summary,
      cause,
    };
    this.#openPeriodsByKey.set(key, { eventId: getEventId(event), checkId: check.id });
    this.#store.putEvent(event);
    this.#onEvent(event);
  }

  #closePeriodsExcept(activeKeys: ReadonlySet<string>): void {
    for (const [key, period] of this.#openPeriodsByKey) {
      period.goneSince = activeKeys.has(key)
        ? undefined
        : (period.goneSince ?? performance.now());
      period.wasSeen ||= activeKeys.has(key);
      const goneForMs = performance.now() - (period.goneSince ?? Infinity);
      if (goneForMs < FLAP_WINDOW_MS) continue;
      this.#openPeriodsByKey.delete(key);
      const event = this.#store.findEvent(period.eventId);
      if (event?.kind !== 'alert') continue;
      const goneAt = Date.now() - goneForMs;
      // An alert that was gone after a reboot is only known to have lasted until the reboot.
      const endedAt =
        period.wasSeen || event.clock === bootId
          ? goneAt
          : Math.min(goneAt, this.#previousBootEndedAt);
      const ended = {
        ...event,
        durationMs: Math.max(0, Math.round(endedAt - event.time)),
      };
      this.#store.putEvent(ended);
      this.#onEvent(ended);
    }
  }

  get #previousBootEndedAt(): number {
    const last = this.#store.localRecords.findLast(
      (record) => record.bootId !== bootId,
    );
    return last ? last.startedAt + last.durationMs : Infinity;
  }
}
