import { allChecks } from '../health/catalog.ts';
import { getDisplayedFiringSeverity } from '../health/severity.ts';
import type { Severity } from '../model/check.ts';
import type { Alert, Problem } from '../model/problem.ts';
import { fillTemplate } from '../util/text.ts';

// Releases 0.5.0 and 0.6.0 identified a problem by an English phrase and its subject, such
// as "node3" and "is missing". Metrics, settings and files of those releases still use them.

/** The labels with which releases before 0.7.0 identified a problem. */
export interface LegacyProblemLabels {
  readonly about: string;
  readonly problem: string;
}

/**
 * Returns the labels `about` and `problem`, with which releases before 0.7.0 identified a
 * problem, such as "node3" and "is missing". A check that has no such old wording uses its ID
 * as `problem`.
 */
export function getLegacyLabels({
  check,
  labels,
  legacyAbout,
}: Problem): LegacyProblemLabels {
  const [template, phrase = check.id] = check.legacy ?? [];
  if (legacyAbout !== undefined) return { about: legacyAbout, problem: phrase };
  const about =
    template === undefined
      ? Object.values(labels).join(' ') || 'Cluster'
      : fillTemplate(template, (name) => labels[name] ?? '');
  return { about, problem: phrase };
}

/**
 * Selects problems by the English wording that release 0.6.0 used as a key in exporter.yml,
 * as in `node3 is in standby`.
 */
export interface LegacyOverrideKeyPattern {
  readonly phrase: string;
  /**
   * The node or resource at the start of the key, such as `node3` in `node3 is in standby`.
   * Undefined selects all nodes and resources.
   */
  readonly subject?: string | undefined;
}

/**
 * Whether a problem matches an exporter.yml key in the wording of release 0.6.0, such as
 * `node3 is in standby`. The description must be equal, and so must the node or resource if
 * the key names one.
 */
export function matchesLegacySelector(
  { phrase, subject }: LegacyOverrideKeyPattern,
  problem: Problem,
): boolean {
  if (problem.check.legacy?.[1] !== phrase) return false;
  return subject === undefined || subject === getLegacyLabels(problem).about;
}

/**
 * Parses a key such as `web and db cannot fail over`, which operators copied from the page
 * of release 0.6.0. The result is empty if the key does not end in a known phrase.
 */
export function parseLegacyOverrideKey(
  key: string,
): readonly LegacyOverrideKeyPattern[] {
  const phrases = [...new Set(allChecks.flatMap(({ legacy }) => legacy?.[1] ?? []))];
  const ending = phrases
    .flatMap((phrase) => [phrase, toPlural(phrase)])
    // The longest match wins: "would run twice" also ends in "run twice".
    .sort((a, b) => b.length - a.length)
    .find((phrase) => ` ${key}`.endsWith(` ${phrase}`));
  if (ending === undefined) return [];
  const prefix = key.slice(0, -ending.length).trim();
  // The "and" in "Link 0 between node1 and node2" does not separate two subjects.
  const subjects = prefix.split(/, |(?<!between \S+) and /);
  return phrases
    .filter((phrase) => phrase === ending || toPlural(phrase) === ending)
    .flatMap((phrase) =>
      subjects.map((subject) => ({ phrase, subject: subject || undefined })),
    );
}

const IRREGULAR_PLURALS: Readonly<Record<string, string>> = {
  is: 'are',
  has: 'have',
  does: 'do',
};

const toPlural = (phrase: string): string =>
  phrase.replace(/^\w+/, (verb) => IRREGULAR_PLURALS[verb] ?? verb.replace(/s$/, ''));

/**
 * Whether all nodes and resources named in an exporter.yml key in the wording of release
 * 0.6.0, such as `node3 is in standby`, are in `knownNames`.
 */
export function legacySelectorNamesKnownObjects(
  { phrase, subject = '' }: LegacyOverrideKeyPattern,
  knownNames: ReadonlySet<string>,
): boolean {
  return allChecks.some(({ legacy }) => {
    if (legacy?.[1] !== phrase) return false;
    const [, ...names] = new RegExp(`^${fillTemplate(legacy[0], () => '(.+?)')}$`).exec(
      subject,
    ) ?? ['', ''];
    // Some subjects have more parts than their template: "DRBD on node1", "r0/1".
    const parts = names.flatMap((name) => name.split(/ on |\/(?=\d+$)/));
    return parts.every((part) => knownNames.has(part));
  });
}

/** A problem in the JSON form of release 0.6.0. */
export interface LegacyProblemJson {
  readonly severity: Severity;
  readonly about: string;
  readonly what: string;
  readonly why?: string | undefined;
  readonly command: string;
  readonly needed: Problem['blocksRebootOf'];
  readonly patience?: number | undefined;
  readonly later?: Severity | undefined;
  readonly lasted?: number | undefined;
}

/**
 * Converts a problem to the JSON form of release 0.6.0, in which the file with the alert
 * timers stores it.
 */
export function serializeLegacyProblem(problem: Problem): LegacyProblemJson {
  const { about, problem: what } = getLegacyLabels(problem);
  const { check, severity, forSeconds } = problem;
  return {
    severity,
    about,
    what,
    why: problem.cause,
    command: problem.command,
    needed: problem.blocksRebootOf,
    patience: forSeconds,
    later: check.pendingSeverity && getDisplayedFiringSeverity(check),
  };
}

/** Serializes a firing alert for /api/v1/state. */
export const serializeLegacyAlert = (alert: Alert): LegacyProblemJson => ({
  ...serializeLegacyProblem(alert),
  lasted: getAlertSecondsFlooredToMinute(alert),
});

/** Returns the duration of an alert in seconds, rounded down to minutes as in 0.6.0. */
export const getAlertSecondsFlooredToMinute = ({ activeSeconds }: Alert): number =>
  60 * Math.floor(activeSeconds / 60);

/**
 * Removes duplicates from problems that have the same `about` and `problem` labels, by which
 * releases before 0.7.0 identified them. The first one is kept.
 */
export function dedupeByLegacyLabels<T extends Problem>(problems: readonly T[]): T[] {
  const seen = new Set<string>();
  return problems.filter((problem) => {
    const key = Object.values(getLegacyLabels(problem)).join('\0');
    return !seen.has(key) && seen.add(key);
  });
}
