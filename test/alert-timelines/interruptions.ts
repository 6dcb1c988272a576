// The oracle's judgement on CorosyncQuorumInterrupted. Its exceptions are the limits that
// docs/development/design/alert-evaluation.md states. All times are in seconds.
import {
  type AlertPeriod,
  before,
  type Evidence,
  findFirstOpen,
  GROUP_WAIT,
  getNode,
  holdsThroughout,
  isLost,
  isQuorate,
  isRunning,
  isVisible,
  isWatched,
  listStates,
  selectAlerts,
  type Violation,
} from './evidence.ts';
import type { NodeState } from './ground-truth.ts';
import { listSpans, type Span } from './spans.ts';
import { END, listIds } from './timeline.ts';

export const INTERRUPTED = 'CorosyncQuorumInterrupted';

/** The time within which all nodes must have lost quorum. */
const RANGE = 240;
/** How long the alert lasts. */
const DURATION = 600;

/** Whether a node loses quorum during a span, in another way than by the end of its Corosync. */
const losesQuorum = ({ truth }: Evidence, id: number, { from, to }: Span): boolean =>
  truth
    .map((state, time) => ({ time, ...getNode(state, id) }))
    .filter(({ daemon }) => daemon !== 'frozen')
    .some(
      ({ time, quorate }, index, all) =>
        time >= from && time <= to && quorate === false && all[index - 1]?.quorate,
    );

/** Returns the second by which Prometheus has scraped a node with this property, within a span. */
function findScrape(
  evidence: Evidence,
  id: number,
  span: Span,
  holds: (node: NodeState) => boolean,
): number | undefined {
  const period = listSpans(listStates(evidence, span), (state) => {
    const node = getNode(state, id);
    return isWatched(state) && isVisible(node) && holds(node);
  }).find(({ from, to }) => to - from >= evidence.lag);
  return period && Math.max(span.from, 0) + period.from + evidence.lag;
}

/** Whether some node has recently lost quorum, and Prometheus has seen none that kept it. */
function isInterrupted(evidence: Evidence, time: number): boolean {
  const { size } = evidence.timeline;
  const span = before(time, RANGE);
  const others = listIds(size).filter((id) => !losesQuorum(evidence, id, span));
  return (
    others.length < size &&
    others.every((id) => findScrape(evidence, id, span, isQuorate) === undefined)
  );
}

/** Whether an alert has no reason. One that has expired while Prometheus was down may resume. */
export const isFalseInterruption = (
  evidence: Evidence,
  { firedAt: time }: AlertPeriod,
): boolean =>
  !isInterrupted(evidence, time) &&
  !selectAlerts(evidence, INTERRUPTED).some(
    ({ firedAt, lastFiredAt }) =>
      time < firedAt + DURATION &&
      !holdsThroughout(evidence, { from: lastFiredAt, to: time }, isWatched),
  );

/** Whether the alert has outlasted both its duration and the last loss. */
export const outlastsInterruption = (
  evidence: Evidence,
  { firedAt, lastFiredAt }: AlertPeriod,
): boolean => lastFiredAt - firedAt > DURATION && !isInterrupted(evidence, lastFiredAt);

const isCounting = (node: NodeState): boolean => isRunning(node) && node.hasExporter;

/** Returns the second by which a loss must have raised the alert, unless a limit applies. */
function findDeadline(evidence: Evidence, loss: Span): number | undefined {
  const { timeline, truth, lag } = evidence;
  const holds = (id: number, span: Span, test: (node: NodeState) => boolean): boolean =>
    holdsThroughout(evidence, span, (state) => test(getNode(state, id)));
  const ids = listIds(timeline.size);
  const losers = ids.filter((id) => losesQuorum(evidence, id, before(loss.from, 0)));
  const lastCalm = before(loss.from - 1, lag);
  const last = Math.min(lastCalm.from + RANGE, truth.length - 1);
  for (let time = loss.to + lag; time <= last; time += 1) {
    const evaluation = before(time, lag);
    const range = before(time, RANGE + lag);
    const showsLoss = (id: number): boolean =>
      holds(id, range, isCounting) &&
      findScrape(evidence, id, lastCalm, isRunning) !== undefined &&
      findScrape(evidence, id, { from: loss.from, to: time }, isRunning) !== undefined;
    const isAway = (id: number): boolean => holds(id, range, (node) => !node.quorate);
    if (
      losers.some((id) => findScrape(evidence, id, evaluation, isQuorate)) &&
      ids.every((id) => (losers.includes(id) ? showsLoss(id) : isAway(id)))
    )
      return time;
  }
  return undefined;
}

/** Lists the losses of quorum that must raise the alert, each from its start to its deadline. */
export const listDueInterruptions = (evidence: Evidence): readonly Span[] =>
  listSpans(evidence.truth, isLost).flatMap((loss) => {
    const to = findDeadline(evidence, loss);
    return to === undefined ? [] : { from: loss.from, to };
  });

/** Checks that each loss raises an alert that is sent, and that the first one lasts. */
export function* checkInterruptions(evidence: Evidence): Iterable<Violation> {
  const alerts = selectAlerts(evidence, INTERRUPTED);
  const sent = alerts.filter(
    ({ firedAt, resolvedAt }) => firedAt + GROUP_WAIT < resolvedAt,
  );
  for (const due of listDueInterruptions(evidence))
    if (!findFirstOpen(sent, due))
      yield { kind: 'missed', subject: INTERRUPTED, time: due.to };
  const [first] = alerts;
  if (first === undefined) return;
  const { firedAt, resolvedAt: time } = first;
  if (
    time < Math.min(firedAt + DURATION, END) &&
    holdsThroughout(evidence, before(time, 60), isWatched)
  )
    yield { kind: 'gap', subject: INTERRUPTED, time };
}
