import { collectors, listEnabledCollectors } from '../collectors/index.ts';
import { getProblemKey, type Problem } from '../model/problem.ts';
import type { ResourceManagerState } from '../model/service.ts';
import { findAlertLimitProblems } from './alert-limit.ts';
import {
  createIsInhibitedPredicate,
  extendAlertDelaysDuringPlannedWork,
} from './inhibition.ts';
import { applyAlertDelayOverrides } from './overrides.ts';
import { findExporterProblems } from './problems.ts';
import { getCombinedResourceManagerState } from './resource-managers.ts';
import { sortBySeverity } from './severity.ts';
import type { ClusterState } from './state.ts';

/** The outcome of running all health checks on one snapshot. */
export interface HealthCheckResults {
  /** The failing checks that are not inhibited, the most severe first. */
  readonly problems: readonly Problem[];
  /**
   * Whether it is unknown if an earlier problem still exists, because its health check cannot
   * be evaluated now or is inhibited by another one.
   */
  isUnknown(problem: Problem): boolean;
  /** The errors of the snapshot's collectors, and those thrown during this evaluation. */
  readonly collectorErrors: Readonly<Record<string, string>>;
}

/**
 * Runs the health checks of all collectors. It drops the problems that another failing check
 * inhibits, and applies the alert delays and mutes from exporter.yml.
 */
export function evaluateChecks(state: ClusterState): HealthCheckResults {
  const collectorErrors = { ...state.collectorErrors };
  const recordError = (collector: string, error: unknown): void => {
    collectorErrors[collector] ??= String(error);
  };
  const manager = getCombinedResourceManagerState(state, recordError);
  const results = runCollectorChecks(state, manager, recordError);
  const failing = [
    ...results.failing,
    ...findExporterProblems({ ...state, collectorErrors }, manager),
  ];
  const unknownIds = new Set([
    ...results.unknownIds,
    ...collectors
      .filter(({ name }) => name in collectorErrors)
      .flatMap(({ checks }) => checks.map(({ id }) => id)),
  ]);

  const isInhibited = createIsInhibitedPredicate(failing);
  const override = (problem: Problem) =>
    applyAlertDelayOverrides(problem, state.settings.overrides);
  const reported = failing.filter((problem) => !isInhibited(problem));
  const delayed = extendAlertDelaysDuringPlannedWork(reported, override).map(override);
  const problems = delayed.concat(findAlertLimitProblems(state, delayed).map(override));
  return {
    problems: sortBySeverity(listLikelyCausesFirst(problems)),
    isUnknown: (problem) => unknownIds.has(problem.check.id) || isInhibited(problem),
    collectorErrors,
  };
}

/**
 * Lists everything that is wrong now, the most severe first, including informational
 * problems. A problem whose alert is firing has the severity of that alert.
 */
export function listProblems(state: ClusterState): readonly Problem[] {
  const firing = new Map(
    state.alerts
      .filter((alert) => alert.state === 'firing')
      .map((alert) => [getProblemKey(alert), alert.severity]),
  );
  const problems = evaluateChecks(state).problems.map((problem) => {
    const severity = firing.get(getProblemKey(problem)) ?? problem.severity;
    return severity === problem.severity ? problem : { ...problem, severity };
  });
  return sortBySeverity(listLikelyCausesFirst(problems));
}

function runCollectorChecks(
  state: ClusterState,
  manager: ResourceManagerState,
  onError: (collector: string, error: unknown) => void,
): { failing: readonly Problem[]; unknownIds: readonly string[] } {
  const failing: Problem[] = [];
  const unknownIds: string[] = [];
  for (const collector of listEnabledCollectors(state.settings.disabledCollectors)) {
    try {
      for (const problem of collector.findProblems(state, manager))
        failing.push(problem);
      for (const { id } of collector.findUnknownChecks?.(state) ?? [])
        unknownIds.push(id);
    } catch (error) {
      onError(collector.name, error);
    }
  }
  return { failing, unknownIds };
}

const listLikelyCausesFirst = (problems: readonly Problem[]): readonly Problem[] => [
  ...problems.filter(({ check }) => check.isLikelyCause),
  ...problems.filter(({ check }) => !check.isLikelyCause),
];
