import type { State } from './ground-truth.ts';

/** A period of a timeline, including both of these seconds. */
export interface Span {
  readonly from: number;
  readonly to: number;
}

/** A condition on one second of a timeline. */
export type Condition = (state: State) => boolean;

/** Lists the periods in which a condition holds without a break. */
export function listSpans(truth: readonly State[], holds: Condition): readonly Span[] {
  const spans: { from: number; to: number }[] = [];
  for (const [time, state] of truth.entries()) {
    if (!holds(state)) continue;
    const last = spans.at(-1);
    if (last?.to === time - 1) last.to = time;
    else spans.push({ from: time, to: time });
  }
  return spans;
}
