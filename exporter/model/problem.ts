import { fillTemplate } from '../util/text.ts';
import type { CheckDefinition, Severity } from './check.ts';

/**
 * One failing result of a health check. The page, the metrics, `check`, `doctor` and
 * `may-reboot` all report the same problems.
 */
export interface Problem {
  readonly check: CheckDefinition;
  /** The affected node, resource or link, by the label names of the check. */
  readonly labels: Readonly<Record<string, string>>;
  /** The current severity, which can be lower while the alert is pending. */
  readonly severity: Severity;
  /** How long the problem must last before its alert fires. Infinity: it never fires. */
  readonly forSeconds: number;
  /**
   * The evidence, as a clause without a final period. It becomes a label, so it must not
   * contain a value that changes with every scrape.
   */
  readonly cause?: string | undefined;
  /** The next step: a shell command for the reporting node, and perhaps a comment. */
  readonly command: string;
  /** The nodes that may not reboot meanwhile. `others`: all except `labels.node`. */
  readonly blocksRebootOf: 'all' | 'others' | readonly string[];
  /**
   * For a problem that every exporter detects: the nodes that report it. This saves
   * series in large clusters. If none of them runs an exporter, all nodes report it.
   */
  readonly owners?: readonly string[] | undefined;
  /**
   * For a `perInstance` check that every exporter detects: the node whose exporter raises
   * the alert. If that node runs no exporter, the exporter with the lowest node ID does.
   */
  readonly alertingNode?: string | undefined;
  /** Replaces the check's `about` template where the labels cannot express the old text. */
  readonly legacyAbout?: string | undefined;
}

/** What a check result adds to the declaration of its check, or replaces in it. */
export interface ProblemDetails
  extends Pick<
    Problem,
    'cause' | 'command' | 'owners' | 'alertingNode' | 'legacyAbout'
  > {
  readonly blocksRebootOf?: Problem['blocksRebootOf'] | undefined;
  /** Replaces the delay of the check. Infinity makes this result informational. */
  readonly forSeconds?: number | undefined;
}

/** Creates a failing result of a check. */
export function createProblem<Label extends string>(
  check: CheckDefinition<Label>,
  labels: Readonly<Record<NoInfer<Label>, string | number>>,
  details: ProblemDetails,
): Problem {
  const forSeconds = details.forSeconds ?? check.forSeconds ?? Infinity;
  const severity = check.pendingSeverity ?? check.statusSeverity ?? check.severity;
  return {
    ...details,
    check,
    labels: Object.fromEntries(check.labels.map((name) => [name, `${labels[name]}`])),
    severity: forSeconds === Infinity ? 'info' : severity,
    forSeconds,
    blocksRebootOf: details.blocksRebootOf ?? check.blocksRebootOf ?? [],
  };
}

/** A problem whose timer is running, or has run out. */
export interface Alert extends Problem {
  readonly state: 'pending' | 'firing';
  /** Time since the check first failed. */
  readonly activeSeconds: number;
  /** The check is unknown or inhibited now, and the alert keeps its last state. */
  readonly isHeld: boolean;
}

/** Whether the operator needs to act on a problem, as opposed to just knowing about it. */
export const needsAction = ({ severity }: Problem): boolean => severity !== 'info';

/** Returns a key that is equal for all results of one check about the same object. */
export const getProblemKey = ({ check, labels }: Problem): string =>
  [check.id, ...Object.entries(labels).flat()].join('\0');

/** Returns the summary of a problem's check, with the label values filled in. */
export const formatSummary = ({ check, labels }: Problem): string =>
  fillTemplate(check.summary, (name) => labels[name] ?? '');

/** Returns the impact of a problem's check, with the label values filled in. */
export const formatImpact = ({ check, labels }: Problem): string =>
  fillTemplate(check.impact, (name) => labels[name] ?? '');
