// The questions that the oracle asks about a timeline. All times are in seconds.
import type { NodeState, State } from './ground-truth.ts';
import { type Condition, listSpans, type Span } from './spans.ts';
import { listIds, type Timeline } from './timeline.ts';

/** A period in which Alertmanager has an alert. */
export interface AlertPeriod {
  readonly name: string;
  /** Undefined in an alert about the whole cluster. */
  readonly node: string | undefined;
  readonly firedAt: number;
  readonly lastFiredAt: number;
  readonly resolvedAt: number;
}

/** What is wrong with an alert, and when. */
export interface Violation {
  readonly kind:
    | 'unpaged loss'
    | 'missed'
    | 'gap'
    | 'false'
    | 'ignored override'
    | 'planned work'
    | 'ends late'
    | 'never ends';
  /** The name of the alert, or the fault that lacks one. */
  readonly subject: string;
  readonly time: number;
}

/** What happened during a timeline, and the alerts that it raised. */
export interface Evidence {
  readonly timeline: Timeline;
  readonly truth: readonly State[];
  readonly alerts: readonly AlertPeriod[];
  /** How long a change can take to reach an alert: a scrape, its timeout and an evaluation. */
  readonly lag: number;
}

/** The `group_wait` of an ordinary Alertmanager. A shorter alert is never sent. */
export const GROUP_WAIT = 30;

export const isVisible = (node: NodeState): boolean =>
  node.hasExporter && node.isReachable && node.isTarget === true;
export const isRunning = (node: NodeState): boolean => node.members !== undefined;
export const isQuorate = (node: NodeState): boolean => node.quorate === true;
export const getNode = ({ nodes }: State, id: number): NodeState =>
  nodes[id - 1] as NodeState;

export const isWatched: Condition = ({ hasPrometheus }) => hasPrometheus;
export const seesAll: Condition = (state) =>
  isWatched(state) && state.nodes.every(isVisible);
export const isLost: Condition = ({ nodes }) => !nodes.some(isQuorate);
export const isSplit: Condition = ({ nodes }) =>
  nodes.some(
    (a) => a.quorate && nodes.some((b) => b.quorate && !a.members?.includes(b.id)),
  );
export const isWhole: Condition = ({ nodes }) =>
  nodes.every(({ members }) => members?.length === nodes.length);
export const isIsolated =
  (id: number): Condition =>
  (state) =>
    getNode(state, id).quorate === false && !isLost(state);
/** Prometheus runs, but reaches no node with this property. */
export const seesNo =
  (holds: (node: NodeState) => boolean): Condition =>
  (state) =>
    isWatched(state) && !state.nodes.some((node) => holds(node) && isVisible(node));

export const listStates = ({ truth }: Evidence, { from, to }: Span): readonly State[] =>
  truth.slice(Math.max(from, 0), to + 1);
export const countSeconds = (
  evidence: Evidence,
  span: Span,
  holds: Condition,
): number => listStates(evidence, span).filter(holds).length;
export const holdsThroughout = (
  evidence: Evidence,
  span: Span,
  holds: Condition,
): boolean => listStates(evidence, span).every(holds);
export const before = (to: number, seconds: number): Span => ({
  from: to - seconds,
  to,
});

/** Lists the nodes that Prometheus could see with this property during a whole span. */
export const listSteadyIds = (
  evidence: Evidence,
  span: Span,
  holds: (node: NodeState) => boolean,
): readonly number[] =>
  listIds(evidence.timeline.size).filter((id) =>
    holdsThroughout(evidence, span, (state) => {
      const node = getNode(state, id);
      return isWatched(state) && isVisible(node) && holds(node);
    }),
  );

/** Counts the periods without quorum of a node that overlap a span. */
export const countLosses = ({ truth }: Evidence, id: number, span: Span): number =>
  listSpans(truth, (state) => !isQuorate(getNode(state, id))).filter(
    ({ from, to }) => to >= span.from && from <= span.to,
  ).length;

export const selectAlerts = (
  { alerts }: Evidence,
  ...names: readonly string[]
): readonly AlertPeriod[] => alerts.filter(({ name }) => names.includes(name));

export const findFirstOpen = (
  alerts: readonly AlertPeriod[],
  { from, to }: Span,
): AlertPeriod | undefined =>
  alerts.find(({ firedAt, resolvedAt }) => firedAt <= to && resolvedAt > from);
