import { getReadingValue } from '../collectors/corosync/daemon.ts';
import { subjects } from '../collectors/corosync/state.ts';
import {
  type ClusterState,
  describeResourceManagers,
  type HealthSettings,
} from '../collectors/index.ts';
import {
  bySeverity,
  HOUR_SECONDS,
  info,
  isUrgent,
  type Metrics,
  type Problem,
  type Problems,
} from '../model/legacy-report.ts';
import {
  problemsOf as problemsOfServices,
  type ResourceManager,
} from '../model/service.ts';
import { nameOf } from './alert-tracker.ts';

const { configuration, disk, health, links, membership, votes } = subjects;

/** All that is wrong in the cluster, the worst first. */
export function evaluateChecks(
  state: ClusterState,
  manager = describeResourceManagers(state),
): readonly Problem[] {
  const told = new Map(state.alerts.map((alert) => [nameOf(alert), alert]));
  const found = findAll(state, manager).map((problem) => {
    const known = heed(problem, state.settings);
    return told.get(nameOf(known)) ?? known;
  });
  return bySeverity(found);
}

function findAll(state: ClusterState, manager: ResourceManager): readonly Problem[] {
  for (const cause of causes) {
    const found = [...cause(state, manager)];
    if (found.length > 0) return found;
  }
  return [...everything(state, manager)];
}

/** Somebody is called later or never. The page still shows the problem. */
function heed(problem: Problem, { problems: waits }: HealthSettings): Problem {
  const { about, what, why, severity, later } = problem;
  const patience = waits[`${about} ${what}`] ?? waits[what];
  if (patience === undefined) return problem;
  const isMeant = 'exporter.yml says that this is meant';
  return patience === 'never'
    ? {
        ...problem,
        severity: 'info',
        later: undefined,
        why: why ? `${why}. ${isMeant}` : isMeant,
      }
    : {
        ...problem,
        patience,
        later: later ?? (severity === 'info' ? 'warning' : undefined),
      };
}

/** The first of these explains all the rest, or makes it uncertain. */
const causes: readonly ((state: ClusterState, manager: ResourceManager) => Problems)[] =
  [
    health.silence,
    votes.agreement,
    configuration.removal,
    links.silentMembers,
    (state, manager) => votes.lostQuorum(state, effectOf(manager)),
  ];

/** What a lost quorum does to the services of this node. */
function effectOf({
  ignoresQuorum,
  freezesWithoutQuorum: freezes,
  watchdog,
}: ResourceManager): string {
  if (ignoresQuorum) return 'Pacemaker ignores that';
  if (freezes) return 'Pacemaker leaves running services alone, and recovers none';
  return watchdog ?? 'Services that need quorum are blocked here';
}

interface Subject {
  metrics(state: ClusterState): Metrics;
  problems?(state: ClusterState): Problems;
}
/** These can be the reason for problems with services. */
const first: readonly Subject[] = [disk, membership];
const others: readonly Subject[] = Object.values<Subject>(subjects).filter(
  (subject) => !first.includes(subject),
);

/** Of two that are equally bad, the first one is more likely to be the cause. */
function* everything(state: ClusterState, manager: ResourceManager): Problems {
  const { problems, services } = manager;
  const before = [
    ...votes.doubles(state, manager),
    ...first.flatMap((each) => [...(each.problems?.(state) ?? [])]),
    ...problems,
  ];
  yield* before;
  // Nothing might fail over then, which is no news. After three days, it is normal.
  const isWorkedOn = before
    .map((problem) => heed(problem, state.settings))
    .some(({ what, severity, later }) =>
      severity === 'info' ? later && /^is in (st|m)/.test(what) : what === 'is missing',
    );
  for (const problem of problemsOfServices(services))
    yield isWorkedOn && problem.what === 'cannot fail over'
      ? { ...problem, patience: 72 * HOUR_SECONDS }
      : problem;
  for (const subject of others) yield* subject.problems?.(state) ?? [];
  yield* membership.losses(state);
  yield* vainSelections(state);
}

/** Perhaps `true`, or a pattern for another program. */
function* vainSelections({ stats, pacemaker, settings }: ClusterState): Problems {
  const { attributes, clusterAttributes = [] } = getReadingValue(pacemaker) ?? {};
  const selections = {
    'collector.stats': [stats, 'corosync-cmapctl -m stats'],
    'pacemaker.attributes': [
      settings.attributes && attributes && [...attributes, ...clusterAttributes],
      'crm_mon --one-shot --show-node-attributes',
    ],
  } as const;
  for (const [name, [found, command]] of Object.entries(selections))
    if (found && Object.keys(found).length === 0)
      yield info(name, 'selects nothing', {
        command,
        patience: HOUR_SECONDS,
        later: 'warning',
      });
}

/** The cluster needs the node with these names while the problem lasts. */
export function blocksReboot(
  names: readonly string[],
  { about, needed }: Problem,
): boolean {
  if (needed === 'all') return true;
  if (needed === 'others') return !names.includes(about);
  return needed.some((node) => names.includes(node));
}

/**
 * Each manager can have a name of its own for a node. None if nobody knows the node.
 */
export function findNodeAliases(
  { configuration, localId }: ClusterState,
  manager: ResourceManager,
  name?: string,
): readonly string[] {
  const all = [...(configuration?.nodes ?? []), ...manager.nodes];
  const id = name === undefined ? localId : all.find((node) => node.name === name)?.id;
  if (id === undefined) return [];
  return all.filter((node) => node.id === id).map((node) => node.name);
}

/** Each node reports those of itself and its services: that saves most series. */
export function selectOwnedProblems(
  state: ClusterState,
  problems: readonly Problem[],
): readonly Problem[] {
  const isShared = ({ needed }: Problem) =>
    typeof needed === 'string' || needed.length === 0;
  if (problems.every(isShared)) return problems;
  const manager = describeResourceManagers(state);
  // About the rest, such as a copy of data, each node knows something else.
  const known = new Set([
    ...manager.services.flatMap(({ names }) => names),
    ...[...(state.configuration?.nodes ?? []), ...manager.nodes].map(
      ({ name }) => name,
    ),
  ]);
  const own = findNodeAliases(state, manager);
  const watched = Object.keys(state.views).flatMap((id) =>
    findNodeAliases({ ...state, localId: Number(id) }, manager),
  );
  return problems.filter(
    (problem) =>
      isShared(problem) ||
      !known.has(problem.about) ||
      own.some((name) => problem.needed.includes(name)) ||
      // Its node is gone, or has no exporter, as a remote one.
      (problem.severity === 'critical' &&
        !watched.some((name) => problem.needed.includes(name))),
  );
}

const labelsOf = ({ about, what, severity }: Problem) => ({
  about,
  problem: what,
  severity,
});

export const metrics = (state: ClusterState): Metrics => ({
  corosync_exporter_problem: [
    'Something that is wrong in the cluster, as this node sees it. Always 1.',
    selectOwnedProblems(state, evaluateChecks(state).filter(isUrgent)).map((each) => [
      labelsOf(each),
      1,
    ]),
  ],
});

/** They are there even if the judge has failed. */
export const alerts = {
  metrics: (state: ClusterState): Metrics => ({
    corosync_exporter_alert: [
      'Seconds that a problem has lasted of which somebody has to hear.',
      selectOwnedProblems(state, state.alerts).map((each) => [
        labelsOf(each),
        each.lasted ?? 0,
      ]),
    ],
  }),
};
