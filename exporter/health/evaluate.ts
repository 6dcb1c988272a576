import { collectors, listEnabledCollectors } from '../collectors/index.ts';
import type { Problem } from '../model/problem.ts';
import type { ResourceManagerState } from '../model/service.ts';
import { findAlertLimitProblems } from './alert-limit.ts';
import { exporterCheckInputs } from './check-inputs.ts';
import { exporterChecks } from './checks.ts';
import { attributeToAbsentNodes } from './consequences.ts';
import {
  createIsInhibitedPredicate,
  extendAlertDelaysDuringPlannedWork,
} from './inhibition.ts';
import { applyAlertDelayOverrides } from './overrides.ts';
import { getCombinedResourceManagerState } from './resource-managers.ts';
import { type CheckSource, runChecks, type UnknownCheck } from './run-checks.ts';
import { sortBySeverity } from './severity.ts';
import type { ClusterSnapshot } from './state.ts';
import { acceptUsuallyOffNodes, dropOldFailuresOfMutedNodes } from './usually-off.ts';

/** The outcome of running all health checks on one snapshot. */
export interface HealthCheckResults {
  /** The combined services and nodes, on which the checks ran. */
  readonly manager: ResourceManagerState;
  /** The failing checks that are not inhibited, the most severe first. */
  readonly problems: readonly Problem[];
  /**
   * Whether it is unknown if an earlier problem still exists, because its health check cannot
   * be evaluated now or is inhibited by another one.
   */
  isUnknown(problem: Problem): boolean;
  /** The checks that cannot be evaluated completely now, by their IDs. */
  readonly unknownChecks: ReadonlyMap<string, UnknownCheck>;
  /** The errors of the snapshot's collectors, and those thrown during this evaluation. */
  readonly collectorErrors: Readonly<Record<string, string>>;
}

/** The exporter's own checks. They run last, because they report the errors of the others. */
export const exporterCheckSource: CheckSource<ClusterSnapshot> = {
  name: 'health',
  checks: [...exporterChecks],
  checkInputs: exporterCheckInputs,
};

/**
 * Runs the health checks of all collectors. It drops the problems that another failing check
 * inhibits, and applies the alert delays and mutes from exporter.yml.
 */
export function evaluateChecks(state: ClusterSnapshot): HealthCheckResults {
  const collectorErrors = { ...state.collectorErrors };
  const recordError = (collector: string, error: unknown): void => {
    collectorErrors[collector] ??= String(error);
  };
  const manager = getCombinedResourceManagerState(state, recordError);
  const enabled = listEnabledCollectors(state.settings.disabledCollectors);
  const results = runChecks(enabled, state, manager);
  const unknownChecks = new Map(results.unknownChecks);
  // The data of a collector that has thrown an error can be incomplete.
  for (const { name, checks } of collectors)
    if (name in collectorErrors)
      for (const check of checks)
        if (!unknownChecks.has(check.id))
          unknownChecks.set(check.id, { check, missingInputs: [] });
  for (const [name, error] of results.errors) recordError(name, error);
  // Unlike an exception, this makes no check unknown: the snapshot omits what is affected.
  if (state.libraryFailure) recordError('corosync', state.libraryFailure);
  const runOwnChecks = () =>
    runChecks([exporterCheckSource], { ...state, collectorErrors }, manager);
  let own = runOwnChecks();
  for (const [name, error] of own.errors) recordError(name, error);
  // One of the exporter's own checks reports these errors too.
  if (own.errors.size > 0) own = runOwnChecks();
  for (const [id, check] of own.unknownChecks) unknownChecks.set(id, check);
  const failing = [...results.failing, ...own.failing];

  const isInhibited = createIsInhibitedPredicate(failing);
  const override = (problem: Problem) =>
    applyAlertDelayOverrides(problem, state.settings.overrides, failing);
  const reported = failing.filter((problem) => !isInhibited(problem));
  const attributed = attributeToAbsentNodes(reported, state, manager);
  const overridden = extendAlertDelaysDuringPlannedWork(
    attributed,
    override,
    state.settings.usuallyOff,
  ).map(override);
  const delayed = dropOldFailuresOfMutedNodes(
    acceptUsuallyOffNodes(overridden, state),
    state,
  );
  const problems = delayed.concat(findAlertLimitProblems(state, delayed).map(override));
  return {
    manager,
    problems: sortBySeverity(listLikelyCausesFirst(problems)),
    isUnknown: (problem) => unknownChecks.has(problem.check.id) || isInhibited(problem),
    unknownChecks,
    collectorErrors,
  };
}

export const listLikelyCausesFirst = (
  problems: readonly Problem[],
): readonly Problem[] => [
  ...problems.filter(({ check }) => check.isLikelyCause),
  ...problems.filter(({ check }) => !check.isLikelyCause),
];
