import type { ComponentReading, NoStatusReason } from '../model/component.ts';
import { log } from '../util/log.ts';
import type { CollectorRunOutcome } from './collector-runner.ts';

const EXPLANATIONS: Readonly<Record<NoStatusReason, string>> = {
  unwatched: 'the helper has published nothing, or the collector is disabled',
  incompatible: 'the helper writes a format that this exporter does not understand',
  silent: 'the output is stale or incomplete, or the component does not respond',
  outdated:
    'Corosync does not respond fully, lacks quorum, or is changing its membership',
};

/** Logs when the output of a helper becomes usable or unusable, at the level `debug`. */
export class HelperOutputLog {
  /** Why each collector's last output was unusable. Undefined if it was usable. */
  readonly #reasons = new Map<string, string | undefined>();

  /** Logs what has changed since the previous read. `readings` is by the collector's name. */
  update(
    outcomes: readonly CollectorRunOutcome[],
    readings: Readonly<Record<string, ComponentReading>>,
  ): void {
    if (!log.isEnabled('debug')) return;
    for (const outcome of outcomes) this.#logChange(outcome, readings[outcome.name]);
  }

  #logChange(
    outcome: CollectorRunOutcome,
    reading: ComponentReading | undefined,
  ): void {
    const collector = outcome.name;
    const reason = explainWhyUnusable(outcome, reading);
    // A component that this node has never had is not worth a line.
    const hasChanged = this.#reasons.has(collector)
      ? this.#reasons.get(collector) !== reason
      : reading?.isInstalled;
    if (!hasChanged) return;
    this.#reasons.set(collector, reason);
    if (reason) log.debug('Helper output is unusable', { collector, reason });
    else log.debug('Helper output is usable', { collector });
  }
}

function explainWhyUnusable(
  { failure, report }: CollectorRunOutcome,
  reading: ComponentReading | undefined,
): string | undefined {
  if (reading?.status) return undefined;
  if (failure) return 'the collector has failed';
  if (report.exceededLimit) return report.exceededLimit.cause;
  return reading?.noStatusReason
    ? EXPLANATIONS[reading.noStatusReason]
    : 'the component was not found';
}
