// What really happens during a timeline. Nothing here uses the exporter or its rules.
import { END, type Fault, listIds, type Timeline } from './timeline.ts';

/** The seconds until Corosync notices a failure, a clean departure, and a new member. */
const [FAILURE_DELAY, LEAVE_DELAY, JOIN_DELAY] = [8, 1, 2];

/** One node at one second. */
export interface NodeState {
  readonly id: number;
  readonly daemon: 'running' | 'frozen' | 'crashed' | 'stopped';
  readonly hasPower: boolean;
  readonly hasExporter: boolean;
  readonly isReachable: boolean;
  readonly failsEvaluation: boolean;
  /** Nodes with the same value can reach each other. */
  readonly network: string;
  isTarget?: boolean;
  /** Undefined unless Corosync is running, like `quorate`. */
  members?: readonly number[];
  quorate?: boolean;
}

/** The cluster and its Prometheus at one second. */
export interface State {
  readonly hasPrometheus: boolean;
  readonly nodes: readonly NodeState[];
}

/** What a node's Corosync remembers from one second to the next. */
interface View {
  members: readonly number[];
  hasSeenAll: boolean;
  outdatedSeconds: number;
  secondsWithoutPower: number;
}

const isActive = ({ at, seconds, flaps }: Fault, time: number): boolean =>
  time >= at &&
  time < at + seconds &&
  (!flaps || (time - at) % (flaps.down + flaps.up) < flaps.down);

function applyFaults({ faults }: Timeline, id: number, time: number): NodeState {
  const own = faults.filter(({ nodes }) => nodes?.includes(id) !== false);
  const has = (kind: Fault['kind'], at = time): boolean =>
    own.some((fault) => fault.kind === kind && isActive(fault, at));
  const hasPower = !has('power') && !(has('reboot') && has('reboot', time - 5));
  // A node that boots starts its exporter after Corosync.
  const isBooting = [time, time - 2].some(
    (at) => has('power', at) || has('reboot', at),
  );
  return {
    id,
    daemon:
      has('power') || has('crash')
        ? 'crashed'
        : has('stop') || has('reboot')
          ? 'stopped'
          : has('freeze')
            ? 'frozen'
            : 'running',
    hasPower,
    hasExporter: !isBooting && !has('exporter'),
    isReachable: hasPower && !has('unreachable'),
    failsEvaluation: has('evaluation'),
    network: own
      .filter((fault) => isActive(fault, time))
      .flatMap(({ groups }) => groups?.findIndex((group) => group.includes(id)) ?? [])
      .join(),
  };
}

function updateView(view: View, node: NodeState, nodes: readonly NodeState[]): void {
  view.secondsWithoutPower = node.hasPower ? 0 : view.secondsWithoutPower + 1;
  if (node.daemon === 'crashed' || node.daemon === 'stopped')
    Object.assign(view, { members: [node.id], hasSeenAll: false, outdatedSeconds: 0 });
  if (node.daemon !== 'running') return;
  const actual = nodes
    .filter(({ daemon, network }) => daemon === 'running' && network === node.network)
    .map(({ id }) => id);
  const gone = nodes.filter(
    ({ id }) => view.members.includes(id) && !actual.includes(id),
  );
  const delay =
    gone.length === 0
      ? JOIN_DELAY
      : gone.every(({ daemon }) => daemon === 'stopped')
        ? LEAVE_DELAY
        : FAILURE_DELAY;
  view.outdatedSeconds =
    actual.join() === view.members.join() ? 0 : view.outdatedSeconds + 1;
  if (view.outdatedSeconds > delay)
    Object.assign(view, { members: actual, outdatedSeconds: 0 });
  view.hasSeenAll ||= view.members.length === nodes.length;
  node.members = view.members;
}

/** Returns the state at each second of a timeline. */
export function computeGroundTruth(timeline: Timeline): readonly State[] {
  const { size, votes, targets, faults } = timeline;
  const ids = listIds(size);
  const views: View[] = ids.map(() => ({
    members: ids,
    hasSeenAll: true,
    outdatedSeconds: 0,
    secondsWithoutPower: 0,
  }));
  const states: State[] = [];
  let isDiscovered = true;
  for (let time = 0; time <= END; time += 1) {
    const has = (kind: Fault['kind']): boolean =>
      faults.some((fault) => fault.kind === kind && isActive(fault, time));
    const nodes = ids.map((id) => applyFaults(timeline, id, time));
    const hasPrometheus = !has('prometheus');
    // Prometheus asks http_sd once a minute, and keeps the last answer until it restarts.
    if (!hasPrometheus) isDiscovered = false;
    else if (time % 60 === 0 || !states.at(-1)?.hasPrometheus)
      isDiscovered ||= nodes
        .slice(0, 2)
        .some(
          (node) => node.hasExporter && node.isReachable && node.daemon === 'running',
        );
    for (const node of nodes) updateView(views[node.id - 1] as View, node, nodes);
    // ffsplit votes for the largest partition, and among equals for the one with the lowest ID.
    const [winner] = nodes
      .flatMap(({ members }) => (members ? [members] : []))
      .sort((a, b) => b.length - a.length || Math.min(...a) - Math.min(...b));
    for (const node of nodes) {
      const view = views[node.id - 1] as View;
      node.isTarget = {
        static: true,
        shipped: isDiscovered || node.id <= 2,
        http_sd: isDiscovered,
        dynamic: view.secondsWithoutPower <= 60,
      }[targets];
      if (!node.members) continue;
      const deviceVotes = Number(votes === 'qdevice');
      const hasDeviceVote = !has('qnetd') && node.members.join() === winner?.join();
      const total = node.members.length + (hasDeviceVote ? deviceVotes : 0);
      node.quorate =
        votes === 'two_node' ? view.hasSeenAll : 2 * total > size + deviceVotes;
    }
    states.push({ hasPrometheus, nodes });
  }
  return states;
}
