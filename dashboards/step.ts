// PromQL for the panels over time. Grafana evaluates a query once per step, and the step grows with
// the time range, so a plain selector would skip most scrapes. Every function takes a selector.
//
// Grafana draws the value for a time to the right of that time, and rounds the end of the range
// down to a whole step. So a step is read forwards, with a negative offset. Otherwise, a mark would
// lie beside its fault, and the latest faults would be missing.
//
// The operands of `or` must have the same labels and no metric name. Otherwise, Grafana gets two
// rows for one object, and VictoriaMetrics can take the value of the wrong operand.
//
// Never compare two vectors with `bool` or `!=`. In VictoriaMetrics, these return a value in a step
// in which the right operand has none. Compare their difference with 0 instead.

import { nest } from '../scripts/generate/rule.ts';
import { joinAlternatives } from './query-comments.ts';

type Aggregation = 'min' | 'max' | 'avg' | 'count' | 'last';

const STEP = '[$__interval] offset -$__interval';
const LAST_STEP = '[$__interval] @ end() offset -$__interval';
const EARLIER_STEPS = '[$__range] @ end()';

/** The longest gap in the scrapes across which a counter is compared. */
const MAX_GAP_SECONDS = 3600;

/** Aggregates the samples of a step. It can have none, if it is shorter than the scrape interval. */
export const aggregateStep = (aggregation: Aggregation, selector: string): string =>
  `${aggregation}_over_time(${selector}${STEP})`;

/**
 * Returns the minimum, maximum or average of a gauge in a step, or else its value before it.
 * `grouping`, such as "by (instance)", merges series into their highest result.
 */
export const readStep = (
  aggregation: 'min' | 'max' | 'avg',
  gauge: string,
  grouping = 'without ()',
): string => `max ${grouping} (${aggregateStep(aggregation, gauge)} or ${gauge})`;

/** Returns the minimum or maximum of a gauge in all steps. It is the same at each of them. */
export function readRange(aggregation: 'min' | 'max', gauge: string): string {
  const read = (range: string): string => `${aggregation}_over_time(${gauge}${range})`;
  return `${aggregation} without (last_step) (${read(EARLIER_STEPS)} or label_replace(${read(LAST_STEP)}, "last_step", "true", "", ""))`;
}

/** Returns the value of a gauge at the end of a step. */
export const readStepEnd = (gauge: string): string => `${gauge} offset -$__interval`;

const readBeforeStep = (selector: string): string =>
  `last_over_time(${selector}[${MAX_GAP_SECONDS}s])`;

/**
 * Selects the counters that have counted something in a step, also after a reset. `rate()` compares
 * the samples within the step, and the other operand compares them with the preceding one. In
 * VictoriaMetrics, `increase()` would count from zero after a gap, and `rate()` can widen a short step.
 */
export const selectRisen = (counter: string): string =>
  `(${[
    `rate(${counter}${STEP}) > 0 and ${aggregateStep('count', counter)} > 1`,
    `abs((${aggregateStep('max', counter)} > 0) - ${readBeforeStep(counter)}) > 0`,
  ].join('\nor ')})`;

/** Selects the counters that have counted something in the time range, at each of its steps. */
export const selectRisenInRange = (counter: string): string =>
  `(rate(${counter}${EARLIER_STEPS}) > 0 or rate(${counter}${LAST_STEP}) > 0)`;

const readGrowthUntilReset = (counter: string): string =>
  `${aggregateStep('max', counter)} - ${readBeforeStep(counter)} > 0`;
const readGrowthSinceReset = (counter: string): string =>
  `${aggregateStep('last', counter)} - ${aggregateStep('min', counter)} > 0`;

/** Returns by how much a counter has grown in a step, if it has: until a reset, or else since then. */
export const readGrowth = (counter: string): string =>
  `(${readGrowthUntilReset(counter)}\nor ${readGrowthSinceReset(counter)})`;

/** Returns the number of events in a step. With a reset, it is the larger part, and at least 1 if there was any. */
export const countEvents = (counter: string): string =>
  joinAlternatives(
    [
      'The growth of the counter. With a reset, the larger of the parts before and after it.',
      `max without (reset) (${readGrowthUntilReset(counter)}\nor label_replace(${readGrowthSinceReset(counter)}, "reset", "true", "", ""))`,
    ],
    [
      '1 if a reset hides how much it has grown.',
      `group without () ${selectRisen(counter)}`,
    ],
    ['0 if it has not grown.', `0 * ${readStep('max', counter)}`],
  );

/**
 * Returns the number of events in the step in which a counter appears, if it exists only from its
 * first event on. `startTime` selects the start time of the exporters. The first scrape of an
 * exporter that has long been running reveals only old events.
 */
export function countFirstEvents(counter: string, startTime: string): string {
  const count = aggregateStep('max', counter);
  const knownOrNewExporters = `(${readBeforeStep(startTime)} or ${aggregateStep('max', startTime)} > time() - ${MAX_GAP_SECONDS})`;
  return `max without () ${nest(
    joinAlternatives(
      [
        'The last scrape before the step did not have it.',
        `${count} unless ${counter} and on (instance) ${startTime}`,
      ],
      [
        'That scrape has failed, so an earlier one decides.',
        `${count} unless ${readBeforeStep(counter)} and on (instance) ${knownOrNewExporters}`,
      ],
    ),
  )}`;
}

/**
 * Returns the share of the time that a counter of seconds has counted: in the last three minutes
 * of a step, or in the whole step if that is more. A subquery could find the worst three minutes,
 * but would exceed the limits of VictoriaMetrics in a long time range.
 */
export function readShareOfTime(counter: string): string {
  const wholeStep = `${nest(countEvents(counter))} / scalar(clamp_min(vector($__interval_ms / 1000), 180))`;
  return `max without (period) ${nest(
    joinAlternatives(
      ['The last three minutes.', `rate(${counter}[3m] offset -$__interval)`],
      [
        'The whole step, which counts as three minutes if it is shorter.',
        `label_replace(${wholeStep}, "period", "step", "", "")`,
      ],
    ),
  )}`;
}
