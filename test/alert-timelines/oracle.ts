// Compares the alerts of a timeline with what really happened. It knows the times that the manual
// states, and nothing about the rules. All times are in seconds.
import {
  type AlertPeriod,
  before,
  countLosses,
  countSeconds,
  type Evidence,
  findFirstOpen,
  GROUP_WAIT,
  getNode,
  holdsThroughout,
  isIsolated,
  isLost,
  isQuorate,
  isRunning,
  isSplit,
  isWatched,
  isWhole,
  listSteadyIds,
  seesAll,
  seesNo,
  selectAlerts,
  type Violation,
} from './evidence.ts';
import type { State } from './ground-truth.ts';
import {
  checkInterruptions,
  INTERRUPTED,
  isFalseInterruption,
  listDueInterruptions,
  outlastsInterruption,
} from './interruptions.ts';
import { type Condition, listSpans, type Span } from './spans.ts';
import { END, EVALUATION_INTERVAL, listIds, type Timeline } from './timeline.ts';

/** The judgement on one timeline. */
export interface Verdict {
  readonly violations: readonly Violation[];
  /** For each loss of quorum of over two minutes that opened a page, how long that took. */
  readonly pageDelays: readonly number[];
  /** The number of losses of quorum that had to raise CorosyncQuorumInterrupted. */
  readonly dueInterruptions: number;
}

const LOST = 'CorosyncQuorumLost';
const SILENT = 'CorosyncSilent';
const SPLIT = 'CorosyncSplitBrain';
const FLAPPING = 'CorosyncQuorumFlapping';
const ISOLATED = 'CorosyncNodeWithoutQuorum';

/** The longest time without data that must not end an alert. */
const MAX_BLIND_SECONDS = 120;

/**
 * Returns the first second of a fault at which no alert is open, after one has begun during that
 * fault. An alert is open from `wait` after it has fired.
 */
function findGap(
  alerts: readonly AlertPeriod[],
  { from, to }: Span,
  wait: number,
): number | undefined {
  const sent = alerts.filter(({ firedAt, resolvedAt }) => firedAt + wait < resolvedAt);
  let openUntil = sent.find(({ firedAt }) => firedAt >= from)?.resolvedAt ?? Infinity;
  for (const { firedAt, resolvedAt } of sent)
    if (firedAt + wait <= openUntil) openUntil = Math.max(openUntil, resolvedAt);
  return openUntil <= to ? openUntil : undefined;
}

/** Checks that the receiver has an open alert during a fault, unless Prometheus was long down. */
function* checkStaysOpen(
  evidence: Evidence,
  subject: string,
  alerts: readonly AlertPeriod[],
  fault: Span,
): Iterable<Violation> {
  const time = findGap(alerts, fault, 0) ?? findGap(alerts, fault, GROUP_WAIT);
  if (time === undefined) return;
  const downSeconds = countSeconds(evidence, before(time, 300), (s) => !isWatched(s));
  if (downSeconds <= MAX_BLIND_SECONDS) yield { kind: 'gap', subject, time };
}

/** Checks that a fault which Prometheus can see raises its own alert in time, and keeps it. */
function* checkOwnAlert(
  evidence: Evidence,
  subject: string,
  alerts: readonly AlertPeriod[],
  fault: Span,
  delay: number,
): Iterable<Violation> {
  const due = { from: fault.from, to: fault.from + delay + 2 * evidence.lag };
  const isDue = due.to < fault.to && holdsThroughout(evidence, due, seesAll);
  if (isDue && !findFirstOpen(alerts, due))
    yield { kind: 'missed', subject, time: due.to };
  const time = findGap(alerts, fault, 0);
  if (time === undefined) return;
  const blindSeconds = countSeconds(evidence, before(time, 200), (s) => !seesAll(s));
  if (blindSeconds + evidence.timeline.scrapeInterval <= MAX_BLIND_SECONDS)
    yield { kind: 'gap', subject, time };
}

/** Lists the losses of quorum of over two minutes during which Prometheus ran until the page. */
function listLongLosses(evidence: Evidence): readonly (Span & { pagedAt?: number })[] {
  if (evidence.timeline.override) return [];
  const pages = selectAlerts(evidence, LOST, SILENT);
  return listSpans(evidence.truth, isLost).flatMap(({ from, to }) => {
    const page = findFirstOpen(pages, { from, to: to + evidence.lag });
    const untilPage = { from, to: Math.min(to, page?.firedAt ?? to) };
    return to - from >= 120 && holdsThroughout(evidence, untilPage, isWatched)
      ? { from, to, ...(page && { pagedAt: page.firedAt }) }
      : [];
  });
}

function* checkLosses(evidence: Evidence): Iterable<Violation> {
  for (const { from, to, pagedAt } of listLongLosses(evidence))
    if (pagedAt === undefined)
      yield {
        kind: to - from >= 180 ? 'unpaged loss' : 'missed',
        subject: LOST,
        time: from,
      };
  if (evidence.timeline.override) return;
  const pages = selectAlerts(evidence, LOST, SILENT);
  for (const loss of listSpans(evidence.truth, isLost))
    yield* checkStaysOpen(evidence, 'lost quorum', pages, loss);
}

/** Checks that a cluster which visibly has no quorum for three of five minutes gets some page. */
function* checkFlapping(evidence: Evidence): Iterable<Violation> {
  if (evidence.timeline.override) return;
  const pages = selectAlerts(evidence, LOST, SILENT, FLAPPING);
  for (const { to: time } of listSpans(evidence.truth, isLost)) {
    const span = before(time, 300);
    if (
      holdsThroughout(evidence, span, seesAll) &&
      countSeconds(evidence, span, isLost) > 180 &&
      !findFirstOpen(pages, { ...span, to: time + evidence.lag })
    )
      yield { kind: 'missed', subject: FLAPPING, time };
  }
}

function* checkNodes(evidence: Evidence): Iterable<Violation> {
  const { timeline, truth } = evidence;
  // An alert about the past does not tell that a node is still away.
  const alerts = evidence.alerts.filter(({ name }) => name !== INTERRUPTED);
  if (timeline.override || timeline.isPlanned) return;
  // Only a health check can report a missing node.
  const hasChecks = timeline.faults.every(({ kind }) => kind !== 'evaluation');
  for (const id of listIds(timeline.size)) {
    const covering = alerts.filter(({ node }) => !node || node === `node${id}`);
    const absences = listSpans(truth, (state) => {
      const { hasPower, quorate } = getNode(state, id);
      return hasChecks && (!hasPower || quorate === false);
    });
    for (const absence of absences)
      yield* checkStaysOpen(evidence, 'absent node', covering, absence);
    const own = covering.filter(({ name }) => name === ISOLATED);
    for (const isolation of listSpans(truth, isIsolated(id)))
      yield* checkOwnAlert(evidence, ISOLATED, own, isolation, 20);
  }
}

function* checkSplitBrains(evidence: Evidence): Iterable<Violation> {
  for (const split of listSpans(evidence.truth, isSplit))
    yield* checkOwnAlert(evidence, SPLIT, selectAlerts(evidence, SPLIT), split, 90);
}

const getNodeId = ({ node }: AlertPeriod): number => Number(node?.replace('node', ''));

/** Whether nothing that Prometheus could have seen justifies the start of an alert. */
function isFalse(evidence: Evidence, alert: AlertPeriod): boolean {
  const { timeline, lag } = evidence;
  const countRecent = (holds: Condition, delay = 0): number =>
    countSeconds(
      evidence,
      before(alert.firedAt, delay + lag + timeline.scrapeInterval + 50),
      holds,
    );
  switch (alert.name) {
    case LOST:
      return countRecent(isLost) === 0 && countRecent(seesNo(isQuorate)) < 30;
    case SILENT:
      return countRecent(seesNo(isRunning)) < 30;
    case SPLIT:
      return countRecent(isSplit, 90) < 30;
    case ISOLATED:
      return countRecent(isIsolated(getNodeId(alert))) === 0;
    case INTERRUPTED:
      return isFalseInterruption(evidence, alert);
    case FLAPPING: {
      const span = before(alert.firedAt, 300 + lag);
      return listSteadyIds(evidence, span, isRunning).some(
        (id) => countLosses(evidence, id, span) < 3,
      );
    }
    default:
      return alert.name === 'CorosyncClusterLabelAmbiguous';
  }
}

/** Whether an alert still fires when Prometheus has long seen the end of its fault. */
function endsLate(evidence: Evidence, alert: AlertPeriod): boolean {
  const { timeline, lag } = evidence;
  const last = (seconds: number): Span => before(alert.lastFiredAt, seconds + lag);
  switch (alert.name) {
    case LOST:
      return listSteadyIds(evidence, last(65 + lag), isQuorate).length > 0;
    case SILENT: {
      const delay = timeline.override === 120 ? 120 : 20;
      return listSteadyIds(evidence, last(delay + 35 + lag), isRunning).length > 0;
    }
    case SPLIT:
      return holdsThroughout(
        evidence,
        last(160 + lag),
        (s) => isWatched(s) && !isSplit(s),
      );
    case ISOLATED:
      return listSteadyIds(evidence, last(timeline.scrapeInterval), isQuorate).includes(
        getNodeId(alert),
      );
    case INTERRUPTED:
      return outlastsInterruption(evidence, alert);
    case FLAPPING:
      return (
        holdsThroughout(evidence, last(160), seesAll) &&
        listIds(timeline.size).every((id) => countLosses(evidence, id, last(300)) <= 1)
      );
    default:
      return holdsThroughout(evidence, last(180), (s) => seesAll(s) && isWhole(s));
  }
}

/** Whether an alert about a loss of quorum comes sooner than exporter.yml allows. */
function ignoresOverride({ timeline, truth }: Evidence, alert: AlertPeriod): boolean {
  const { override } = timeline;
  if (override === undefined || ![LOST, ISOLATED].includes(alert.name)) return false;
  const firstLossAt = truth.findIndex(({ nodes }) =>
    nodes.some(({ quorate }) => quorate === false),
  );
  return override === 'never' || alert.firedAt - firstLossAt < override;
}

function* checkAlerts(evidence: Evidence): Iterable<Violation> {
  for (const alert of evidence.alerts) {
    const { name: subject, firedAt: time, lastFiredAt } = alert;
    if (evidence.timeline.isPlanned) yield { kind: 'planned work', subject, time };
    else if (isFalse(evidence, alert)) yield { kind: 'false', subject, time };
    if (ignoresOverride(evidence, alert))
      yield { kind: 'ignored override', subject, time };
    if (endsLate(evidence, alert)) {
      const kind = lastFiredAt + EVALUATION_INTERVAL > END ? 'never ends' : 'ends late';
      yield { kind, subject, time: lastFiredAt };
    }
  }
}

/** Judges the alerts of a timeline, which are ordered by their start. */
export function findViolations(
  timeline: Timeline,
  truth: readonly State[],
  alerts: readonly AlertPeriod[],
): Verdict {
  const lag = timeline.scrapeInterval + 10 + EVALUATION_INTERVAL;
  const evidence = { timeline, truth, alerts, lag };
  const checks = [
    checkLosses,
    checkFlapping,
    checkInterruptions,
    checkNodes,
    checkSplitBrains,
    checkAlerts,
  ];
  return {
    violations: checks.flatMap((check) => [...check(evidence)]),
    dueInterruptions: listDueInterruptions(evidence).length,
    pageDelays: listLongLosses(evidence).flatMap(({ from, pagedAt = from }) =>
      pagedAt > from ? pagedAt - from : [],
    ),
  };
}
