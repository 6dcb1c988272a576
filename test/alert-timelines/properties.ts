import type { NodeState, State } from './ground-truth.ts';
import { END, listIds, type Timeline } from './timeline.ts';

/** The firing alerts at each evaluation, such as "CorosyncNodeWithoutQuorum node3". */
export type FiringAlerts = ReadonlyMap<number, ReadonlySet<string>>;

const LOST = 'CorosyncQuorumLost';
const SILENT = 'CorosyncSilent';
const SPLIT = 'CorosyncSplitBrain';

const isVisible = (node: NodeState): boolean =>
  node.hasExporter && node.isReachable && node.isTarget === true;
const hasQuorum = ({ nodes }: State): boolean => nodes.some(({ quorate }) => quorate);
const hasVisibleQuorum = ({ nodes }: State): boolean =>
  nodes.some((node) => node.quorate && isVisible(node));
const isSplit = ({ nodes }: State): boolean =>
  nodes.some(
    (a) => a.quorate && nodes.some((b) => b.quorate && !a.members?.includes(b.id)),
  );

/** Compares the alerts of a timeline with its ground truth. Returns when each violation began. */
export function findViolations(
  timeline: Timeline,
  truth: readonly State[],
  firing: FiringAlerts,
): ReadonlyMap<string, number> {
  /** Returns for how many seconds a condition has held: without a break, or in total. */
  const measure = (holds: (state: State) => boolean, inTotal = false) => {
    let count = 0;
    const counts = truth.map((state) => {
      count = holds(state) ? count + 1 : inTotal ? count : 0;
      return count;
    });
    return (time: number): number => counts[time] ?? 0;
  };
  const watched = measure((state) => state.hasPrometheus);
  const lost = measure((state) => !hasQuorum(state));
  const kept = measure(hasQuorum);
  const whole = measure((state) => !isSplit(state));
  const split = measure((state) => isSplit(state) && state.nodes.every(isVisible));
  const dark = measure(({ nodes }) => nodes.every((node) => !node.hasPower));
  const hiddenTotal = measure((state) => !hasVisibleQuorum(state), true);
  const lostTotal = measure(
    (state) =>
      !hasQuorum(state) && state.nodes.some((node) => node.members && isVisible(node)),
    true,
  );
  const nodes = listIds(timeline.size).map((id) => {
    const measureVisible = (holds: (node: NodeState, state: State) => boolean) =>
      measure((state) => {
        const node = state.nodes[id - 1] as NodeState;
        return isVisible(node) && holds(node, state);
      });
    return {
      alert: `CorosyncNodeWithoutQuorum node${id}`,
      firedAt: -END,
      quorate: measureVisible((node) => node.quorate === true),
      running: measureVisible((node) => node.daemon === 'running'),
      inquorate: measureVisible((node) => node.quorate === false),
      isolated: measureVisible(
        (node, state) => node.quorate === false && hasVisibleQuorum(state),
      ),
    };
  });

  const { scrapeInterval, evaluationInterval, override } = timeline;
  const deadline = 90 + 2 * scrapeInterval;
  const grace = 30 + 2 * scrapeInterval;
  const extraDelay = override === 'never' ? Infinity : (override ?? 0);
  const firstLossAt = truth.findIndex((state) =>
    state.nodes.some(({ quorate }) => quorate === false),
  );
  const violations = new Map<string, number>();
  let before: ReadonlySet<string> = new Set();
  let [saidLostAt, saidFlappingAt] = [-END, -END];
  for (const [time, alerts] of firing) {
    const forbid = (violation: string, occurs: boolean): void => {
      if (occurs && !violations.has(violation)) violations.set(violation, time);
    };
    const starts = (name: string): boolean => alerts.has(name) && !before.has(name);
    const isOverdue = (seconds: number): boolean =>
      Math.min(seconds, watched(time)) > deadline;
    const longest = (key: 'quorate' | 'running' | 'inquorate'): number =>
      Math.max(...nodes.map((node) => node[key](time)));
    // A Prometheus that has just started gets time to resolve an alert, but must not raise one.
    const isSettled = watched(time) > grace;
    const saysLost = alerts.has(LOST) || alerts.has(SILENT);
    if (saysLost) saidLostAt = time;
    if (alerts.has('CorosyncQuorumFlapping')) saidFlappingAt = time;
    const hiddenSeconds = hiddenTotal(time) - hiddenTotal(time - 150);

    forbid(
      'a visible loss of quorum has no alert',
      isOverdue(lost(time)) &&
        isOverdue(longest('inquorate') - extraDelay) &&
        !saysLost,
    );
    forbid(
      'a loss of quorum has no alert',
      !override && isOverdue(lost(time)) && time - saidLostAt >= grace,
    );
    forbid('a total power failure has no alert', isOverdue(dark(time)) && !saysLost);
    forbid(
      'flapping quorum has no alert',
      !override &&
        watched(time) > 300 &&
        lostTotal(time) - lostTotal(time - 300) > 180 &&
        lost(time) < deadline &&
        time - Math.max(saidLostAt, saidFlappingAt) >= 300,
    );
    forbid(
      `${LOST} despite a quorate node`,
      longest('quorate') > grace && (starts(LOST) || (isSettled && alerts.has(LOST))),
    );
    forbid(
      `${LOST} because of a short gap`,
      kept(time) > 150 && hiddenSeconds > 0 && hiddenSeconds <= 20 && starts(LOST),
    );
    forbid(
      `${SILENT} despite a running node`,
      longest('running') > grace &&
        (starts(SILENT) || (isSettled && alerts.has(SILENT))),
    );
    forbid(`${SPLIT} without a split brain`, whole(time) > grace && alerts.has(SPLIT));
    forbid(
      'a split brain has no alert',
      isOverdue(split(time) - 30 - evaluationInterval) && !alerts.has(SPLIT),
    );
    forbid(
      'planned work raises an alert',
      timeline.isPlanned === true && alerts.size > 0,
    );
    for (const node of nodes) {
      const fires = alerts.has(node.alert);
      if (fires) node.firedAt = time;
      const silentSeconds = time - Math.max(node.firedAt, saidLostAt);
      const lostAt = time - lost(time);
      forbid(
        'an override is ignored',
        (fires || alerts.has(LOST)) &&
          override !== undefined &&
          time - firstLossAt < extraDelay,
      );
      forbid(
        'a quorate node has an alert',
        fires && isSettled && node.quorate(time) > grace,
      );
      forbid(
        'an isolated node has no alert',
        !fires && isOverdue(node.isolated(time) - evaluationInterval - extraDelay),
      );
      forbid(
        'the alert of an inquorate node has resolved',
        !override &&
          silentSeconds > 60 &&
          Math.min(node.inquorate(time), watched(time)) > silentSeconds,
      );
      forbid(
        'a total loss is reported for one node',
        starts(node.alert) &&
          !saysLost &&
          lost(time) > 20 &&
          node.inquorate(time) > 0 &&
          node.inquorate(time) <= lost(time) &&
          node.quorate(lostAt) > grace,
      );
    }
    before = alerts;
  }
  return violations;
}
