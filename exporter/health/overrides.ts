import type { Problem } from '../model/problem.ts';

/** Selects the results of one check, optionally only those for one node or resource. */
export interface CheckResultSelector {
  readonly checkId: string;
  /**
   * The node, resource or other object to which the selection is limited. It is compared with
   * the value of each label of the check except `node_id`.
   */
  readonly subject?: string | undefined;
}

/** A line of exporter.yml that changes how long a check must fail before it fires. */
export interface AlertDelayOverride {
  /** The key as the operator wrote it. */
  readonly key: string;
  readonly selector: CheckResultSelector;
  /** The new delay. Infinity mutes the check. */
  readonly forSeconds: number;
}

const MUTED = 'muted in exporter.yml';

/**
 * Applies the matching alert delay from exporter.yml to a problem. An entry for one node or
 * resource wins over a general one. A muted problem becomes informational: it remains on the
 * status page, and still blocks reboots. `failing` are the other problems, whose mute this one can
 * inherit.
 */
export function applyAlertDelayOverrides(
  problem: Problem,
  overrides: readonly AlertDelayOverride[],
  failing: readonly Problem[] = [],
): Problem {
  if (overrides.length === 0) return problem;
  const override =
    findOverride(problem, overrides) ?? findInheritedMute(problem, overrides, failing);
  if (override === undefined) return problem;
  const { forSeconds } = override;
  if (forSeconds !== Infinity) {
    // An informational problem remains so until its new delay has elapsed.
    const { check, severity } = problem;
    const pending =
      severity === 'info' ? { ...check, pendingSeverity: severity } : check;
    return { ...problem, check: pending, forSeconds, deferredUntil: undefined };
  }
  const cause = problem.cause ? `${problem.cause} (${MUTED})` : MUTED;
  return { ...problem, forSeconds, severity: 'info', cause };
}

const findOverride = (
  problem: Problem,
  overrides: readonly AlertDelayOverride[],
): AlertDelayOverride | undefined =>
  overrides
    .filter(({ selector }) => matches(selector, problem))
    .sort((a, b) => getSpecificity(b) - getSpecificity(a))[0];

function findInheritedMute(
  { check }: Problem,
  overrides: readonly AlertDelayOverride[],
  failing: readonly Problem[],
): AlertDelayOverride | undefined {
  if (check.isMutedWith === undefined) return undefined;
  const source = failing.find((each) => each.check.id === check.isMutedWith);
  const override = source && findOverride(source, overrides);
  return override?.forSeconds === Infinity ? override : undefined;
}

function matches({ checkId, subject }: CheckResultSelector, problem: Problem): boolean {
  if (checkId !== problem.check.id) return false;
  // A node ID could be mistaken for the number of a link or volume.
  const { node_id: _, ...labels } = problem.labels;
  return subject === undefined || Object.values(labels).includes(subject);
}

const getSpecificity = ({ selector }: AlertDelayOverride): number =>
  Number(selector.subject !== undefined);
