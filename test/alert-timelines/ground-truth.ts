// What really happens during a timeline. Nothing here uses the exporter or its rules.
import { END, type Fault, listIds, type Timeline } from './timeline.ts';

/** The seconds until Corosync notices a failure, a clean departure, and a new member. */
const [FAILURE_DELAY, LEAVE_DELAY, JOIN_DELAY] = [8, 1, 2];
const WATCHDOG_SECONDS = 60;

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
  secondsWithoutQuorum: number;
  wasReset: boolean;
}

const isActive = ({ at, seconds, flaps }: Fault, time: number): boolean =>
  time >= at &&
  time < at + seconds &&
  (!flaps || (time - at) % (flaps.down + flaps.up) < flaps.down);

const listActiveKinds = (faults: readonly Fault[], time: number): Fault['kind'][] =>
  faults.filter((fault) => isActive(fault, time)).map(({ kind }) => kind);

function applyFaults(faults: readonly Fault[], id: number, time: number): NodeState {
  const own = faults.filter(({ nodes }) => nodes?.includes(id) !== false);
  const active = new Set(listActiveKinds(own, time));
  const hasPower =
    !active.has('power') &&
    !(active.has('reboot') && listActiveKinds(own, time - 5).includes('reboot'));
  // A node that boots starts its exporter after Corosync.
  const isBooting = [...active, ...listActiveKinds(own, time - 2)].some(
    (kind) => kind === 'power' || kind === 'reboot',
  );
  return {
    id,
    daemon:
      active.has('power') || active.has('crash')
        ? 'crashed'
        : active.has('stop') || active.has('reboot')
          ? 'stopped'
          : active.has('freeze')
            ? 'frozen'
            : 'running',
    hasPower,
    hasExporter: !isBooting && !active.has('exporter'),
    isReachable: hasPower && !active.has('unreachable'),
    failsEvaluation: active.has('evaluation'),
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
  const { size, votes, targets, watchdogBootSeconds } = timeline;
  const faults = [...timeline.faults];
  const ids = listIds(size);
  const views: View[] = ids.map(() => ({
    members: ids,
    hasSeenAll: true,
    outdatedSeconds: 0,
    secondsWithoutPower: 0,
    secondsWithoutQuorum: 0,
    wasReset: false,
  }));
  const states: State[] = [];
  let isDiscovered = true;
  for (let time = 0; time <= END; time += 1) {
    const active = new Set(listActiveKinds(faults, time));
    const nodes = ids.map((id) => applyFaults(faults, id, time));
    const hasPrometheus = !active.has('prometheus');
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
      const hasDeviceVote =
        !active.has('qnetd') && node.members.join() === winner?.join();
      const total = node.members.length + (hasDeviceVote ? deviceVotes : 0);
      node.quorate =
        votes === 'two_node' ? view.hasSeenAll : 2 * total > size + deviceVotes;
    }
    for (const { id, quorate } of nodes) {
      const view = views[id - 1] as View;
      view.secondsWithoutQuorum = quorate === false ? view.secondsWithoutQuorum + 1 : 0;
      if (!watchdogBootSeconds || view.wasReset) continue;
      view.wasReset = view.secondsWithoutQuorum >= WATCHDOG_SECONDS;
      if (view.wasReset)
        faults.push({
          kind: 'power',
          nodes: [id],
          at: time + 1,
          seconds: watchdogBootSeconds,
        });
    }
    states.push({ hasPrometheus, nodes });
  }
  return states;
}
