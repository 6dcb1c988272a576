import { setTimeout as sleep } from 'node:timers/promises';
import {
  type Alert,
  formatAlertName,
  matchesAlertName,
  type Prometheus,
} from '../lab/prometheus.ts';

const POLL_INTERVAL_MS = 1_000;

/** Polls Prometheus once a second, and records which alerts fire, when, and with what text. */
export class AlertRecorder {
  /** The alerts that were firing at the last poll, by name and subject. */
  firing: readonly string[] = [];
  /** When each alert was first seen firing, in milliseconds since the epoch. */
  readonly firstFiredAtMs = new Map<string, number>();
  readonly #versions = new Map<string, Alert>();
  #isStopped = false;

  constructor(prometheus: Prometheus) {
    void this.#poll(prometheus);
  }

  /** All alerts that have fired, with one entry for each distinct text. */
  get alerts(): readonly Alert[] {
    return [...this.#versions.values()];
  }

  /** Whether an alert with this name, or name and subject, was firing at the last poll. */
  isFiring(expected: string): boolean {
    return this.firing.some((name) => matchesAlertName(name, expected));
  }

  /** Finds when an alert with this name, or name and subject, first fired. */
  findFirstFiredAtMs(expected: string): number | undefined {
    return [...this.firstFiredAtMs].find(([name]) =>
      matchesAlertName(name, expected),
    )?.[1];
  }

  stop(): void {
    this.#isStopped = true;
  }

  async #poll(prometheus: Prometheus): Promise<void> {
    while (!this.#isStopped) {
      const alerts = await prometheus.listFiringAlerts();
      // A failed request must not look as if the alerts had resolved.
      if (alerts !== undefined) this.#record(alerts);
      await sleep(POLL_INTERVAL_MS);
    }
  }

  #record(alerts: readonly Alert[]): void {
    this.firing = [...new Set(alerts.map(formatAlertName))];
    for (const name of this.firing)
      if (!this.firstFiredAtMs.has(name)) this.firstFiredAtMs.set(name, Date.now());
    for (const { labels, annotations } of alerts)
      this.#versions.set(JSON.stringify([labels, annotations]), {
        labels,
        annotations,
      });
  }
}
