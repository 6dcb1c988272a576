// How everything here reports what it found: in metrics for Prometheus, and in
// sentences and commands for people.

type Value = number | boolean | undefined;
export type Sample = readonly [
  labels: Readonly<Record<string, string | number>>,
  value: Value,
];

/**
 * By the name of each metric: a help text with one value, or with one for each set of
 * labels. An undefined value is omitted. A name that ends in _total is that of a
 * counter.
 */
export type Metrics = Readonly<
  Record<string, readonly [help: string, Value | readonly Sample[]]>
>;

/**
 * Something that is wrong. It is said once: the page, the metrics, `check`, `doctor`
 * and `may-reboot` only repeat it.
 */
export interface Problem {
  /** `unknown`: the exporter cannot see it. `info`: nobody has to do anything now. */
  readonly severity: 'critical' | 'warning' | 'unknown' | 'info';
  /** The name of a node, a service or whatever has the problem. */
  readonly about: string;
  /**
   * What follows that name. The same problem always has the same words, such as "cannot
   * fail over".
   */
  readonly what: string;
  /** The reason, as it can follow "because". Perhaps a sentence with advice follows. */
  readonly why?: string | undefined;
  readonly command: string;
  /**
   * Seconds that it has to last before somebody is called. By default, two minutes if it
   * is critical, and five minutes for a warning.
   */
  readonly patience?: number | undefined;
  /** Seconds that it has lasted, in whole minutes, if somebody has to hear of it. */
  readonly lasted?: number | undefined;
  /** How bad it is then, if that is worse. */
  readonly later?: Exclude<Problem['severity'], 'info'> | undefined;
  /**
   * Names of nodes that must not reboot meanwhile. `others`: all but the one that it is
   * about.
   */
  readonly needed: 'all' | 'others' | readonly string[];
}

/** Whoever looks for problems yields them, one after the other. */
export type Problems = Generator<Problem, void>;

/** What can follow after who has which problem. */
type Details = Pick<Problem, 'why' | 'command'> &
  Partial<Pick<Problem, 'needed' | 'patience' | 'later'>>;

export const HOUR_SECONDS = 3_600;

/** Such as `warning('node1', 'is missing', { command: 'ping node1' })`. */
export const problem = (
  severity: Problem['severity'],
  about: string,
  what: string,
  details: Details,
): Problem => ({ severity, about, what, needed: [], ...details });

type Say = (about: string, what: string, details: Details) => Problem;
export const critical: Say = (...words) => problem('critical', ...words);
export const warning: Say = (...words) => problem('warning', ...words);
export const info: Say = (...words) => problem('info', ...words);

/** Somebody has to do something about it. */
export const isUrgent = ({ severity }: Problem): boolean => severity !== 'info';

const severities = ['critical', 'warning', 'unknown', 'info'];

/** The worst first. */
export const bySeverity = (found: readonly Problem[]): readonly Problem[] =>
  severities.flatMap((each) => found.filter(({ severity }) => severity === each));

/** Problems that have one cause, in words. */
export interface Message extends Pick<Problem, 'severity' | 'why' | 'command'> {
  /** Such as "web and db cannot fail over". */
  readonly title: string;
  /** The title and the reason. */
  readonly text: string;
}

/** Says one cause once, whatever it does to how many nodes or services. */
export function messagesOf(problems: readonly Problem[]): readonly Message[] {
  const causeOf = ({ severity, what, why }: Problem) =>
    [severity, what, why].join('\0');
  const first = new Map(
    [...problems].reverse().map((problem) => [causeOf(problem), problem]),
  );
  return problems
    .filter((problem) => first.get(causeOf(problem)) === problem)
    .map((problem) => {
      const { severity, what, why, command } = problem;
      const names = problems
        .filter((each) => causeOf(each) === causeOf(problem))
        .map(({ about }) => about);
      const title = `${formatList(names)} ${names.length > 1 ? toPlural(what) : what}`;
      const text = why ? `${title}: ${why}.` : `${title}.`;
      return { severity, title, why, text, command };
    });
}

/** "is down" becomes "are down", and "ignores fencing" becomes "ignore fencing". */
export function toPlural(what: string): string {
  const irregular: Readonly<Record<string, string>> = {
    is: 'are',
    has: 'have',
    does: 'do',
  };
  return what.replace(/^\w+/, (verb) => irregular[verb] ?? verb.replace(/s$/, ''));
}

export interface Node {
  readonly id: number;
  /** Without a name in corosync.conf, the address of the first link. */
  readonly name: string;
}

/** How every metric names a node. */
export const nodeLabels = ({ id, name }: Node) => ({ node_id: id, node: name });

/** "node1, node2 and node3", or three of them and a count. */
export function formatList(words: readonly string[]): string {
  const shown =
    words.length > 4 ? [...words.slice(0, 3), `${words.length - 3} others`] : words;
  return shown.length < 2
    ? shown.join()
    : `${shown.slice(0, -1).join(', ')} and ${shown.at(-1)}`;
}

/** "node1 is", or "node1 and node2 are". */
export const formatListWithVerb = (words: readonly string[]): string =>
  `${formatList(words)} ${words.length === 1 ? 'is' : 'are'}`;

export const pluralize = (word: string, count: number): string =>
  count === 1 ? word : `${word}s`;

/**
 * A template for a command that somebody types. Each value stays one word, whatever a
 * node is called.
 */
export function sh(
  parts: TemplateStringsArray,
  ...values: readonly (string | undefined)[]
): string {
  return String.raw({ raw: parts }, ...values.map(toWord));
}

function toWord(value = ''): string {
  return /^[\p{L}\p{N}_.:@%+=,/-]+$/u.test(value)
    ? value
    : `'${value.replaceAll("'", "'\\''")}'`;
}

/** A command for a node, as it is typed on the one that serves the page. */
export const commandOnNode = (
  { id, name }: Node,
  localId: number | undefined,
  command: string,
): string => (id === localId ? command : `${sh`ssh ${name}`} ${command}`);
