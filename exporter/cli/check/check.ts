import { getLocalNodeName } from '../../corosync/config.ts';
import {
  type GroupedProblemsMessage,
  groupProblemsIntoMessages,
} from '../../health/messages.ts';
import { selectProblemsReportedByThisNode } from '../../health/ownership.ts';
import { listAllNamesOfNode } from '../../health/resource-managers.ts';
import type { ClusterState } from '../../health/state.ts';
import { serializeFailingChecksV1 } from '../../http/api/failing-checks-v1.ts';
import type { Severity } from '../../model/check.ts';
import {
  getProblemKey,
  needsOperatorAction,
  type Problem,
} from '../../model/problem.ts';
import { formatUnknownNodeError } from '../../reboot/unknown-node.ts';
import { removeSshToLocalNode } from '../../status/local-commands.ts';
import { listCurrentProblems } from '../../status/problems.ts';
import { formatList } from '../../util/text.ts';
import { HOUR_SECONDS, MINUTE_SECONDS } from '../../util/time.ts';
import type { ControlSocketFailure } from '../control-socket-failure.ts';
import { type CheckJsonV1, createCheckErrorJsonV1 } from './json-v1.ts';
import { createNodeProblemFilter } from './node-problems.ts';
import {
  formatNagiosOutput,
  joinListWithinByteLimit,
  type NagiosDetailLine,
} from './plugin-output.ts';

/** The result of the `check` command, which is a plugin for Nagios-compatible systems. */
export interface NagiosCheckResult {
  /** The exit status: 0 is OK, 1 WARNING, 2 CRITICAL and 3 UNKNOWN. */
  readonly status: number;
  /** `STATUS - text | perfdata`, followed by one line per problem. */
  readonly output: string;
}

/**
 * The exit status and status word of the Nagios plugin for each problem severity, the worst
 * first.
 */
const RESULTS = [
  { severity: 'critical', status: 2, word: 'CRITICAL' },
  { severity: 'warning', status: 1, word: 'WARNING' },
  { severity: 'unknown', status: 3, word: 'UNKNOWN' },
] as const;
const OK = { status: 0, word: 'OK' } as const;

/** The cluster's problems, grouped by how the `check` command reports them. */
interface SelectedProblems {
  /** The failing checks that determine the status. */
  readonly current: readonly Problem[];
  /** Firing alerts whose check cannot be evaluated now. They also determine the status. */
  readonly held: readonly Problem[];
  /**
   * Problems whose alert delay has not elapsed yet. They are listed, but do not affect the
   * exit status.
   */
  readonly pending: readonly Problem[];
  /**
   * Problems that the exporter on another node is responsible for reporting. They do not
   * affect the exit status on this node. Empty with `--now`.
   */
  readonly remote: readonly Problem[];
}

/** What the `check` command has found, before it is formatted as plugin output or JSON. */
interface CheckFindings {
  readonly result: (typeof RESULTS)[number] | typeof OK;
  readonly headline: string;
  readonly current: readonly GroupedProblemsMessage[];
  readonly held: readonly GroupedProblemsMessage[];
  readonly pending: readonly GroupedProblemsMessage[];
}

/**
 * Builds the Nagios plugin output and exit status from the firing alerts. With `now`, pending
 * alerts are included at their current severity, and so are those that another node reports.
 * With `node`, only the problems that concern that node are. `serviceFailure` says why the
 * running exporter could not be asked, if `state` was read directly.
 */
export function buildNagiosCheckResult(
  state: ClusterState,
  node?: string,
  now = false,
  serviceFailure?: ControlSocketFailure,
): NagiosCheckResult {
  const findings = collectFindings(state, node, now);
  if ('error' in findings) return createUnknownOutput(findings.error);
  const { result, headline, current, held, pending } = findings;
  const count = (severity: Severity): number =>
    [...current, ...held].filter((message) => message.severity === severity).length;
  const output = formatNagiosOutput({
    headline: `${result.word} - ${headline}${serviceFailure ? ' (evaluated without the service)' : ''}`,
    perfdata: formatPerfdata(count('critical'), count('warning')),
    details: [
      ...current.map((message) => toDetail(message, message.severity)),
      ...held.map((each) => toDetail(each, `${each.severity}, not confirmed now`)),
      ...pending.map((each) => toDetail(each, 'pending')),
    ],
    footer: serviceFailure && {
      text: `check evaluated the cluster alone, without alert delays, the event history or reports from other nodes. Cause: ${serviceFailure.cause}.`,
      command: serviceFailure.command,
    },
  });
  return { status: result.status, output };
}

/** Builds the output of `check --json`. The arguments are those of `buildNagiosCheckResult`. */
export function buildCheckJsonV1(
  state: ClusterState,
  node?: string,
  now = false,
  serviceFailure?: ControlSocketFailure,
): CheckJsonV1 {
  const findings = collectFindings(state, node, now);
  if ('error' in findings) return createCheckErrorJsonV1(findings.error);
  const { result, headline, current, held, pending } = findings;
  return {
    status: result.word,
    exitStatus: result.status,
    summary: headline,
    checks: serializeFailingChecksV1(current, state),
    unconfirmedChecks: serializeFailingChecksV1(held, state),
    pendingChecks: serializeFailingChecksV1(pending, state),
    exporterUnreachable: serviceFailure && {
      cause: serviceFailure.cause,
      command: serviceFailure.command,
    },
  };
}

function collectFindings(
  state: ClusterState,
  node: string | undefined,
  now: boolean,
): CheckFindings | { readonly error: string } {
  const aliases = listAllNamesOfNode(state, node);
  // While Corosync is down, the node names may be unknown.
  if (state.up && node !== undefined && aliases.length === 0) {
    const known = state.configuration?.nodes.map(({ name }) => name);
    return { error: formatUnknownNodeError(known, node) };
  }
  const selected = selectProblems(state, node === undefined ? undefined : aliases, now);
  const current = groupProblemsIntoMessages(selected.current);
  const held = groupProblemsIntoMessages(selected.held);
  const severities = new Set([...current, ...held].map(({ severity }) => severity));
  const titles = [
    ...current.map(({ title, checkId }) => `${title} [${checkId}]`),
    ...held.map(({ title, checkId }) => `${title} [${checkId}, not confirmed now]`),
  ];
  return {
    result: RESULTS.find(({ severity }) => severities.has(severity)) ?? OK,
    headline:
      titles.length > 0
        ? joinListWithinByteLimit(titles)
        : describeOk(state, selected, node),
    current,
    held,
    pending: groupProblemsIntoMessages(selected.pending),
  };
}

const formatPerfdata = (critical: number, warning: number): string =>
  `critical=${critical};;0 warning=${warning};0`;

const createUnknownOutput = (text: string): NagiosCheckResult => ({
  status: 3,
  output: formatNagiosOutput({
    headline: `UNKNOWN - ${text}`,
    perfdata: formatPerfdata(0, 0),
    details: [],
  }),
});

function selectProblems(
  state: ClusterState,
  aliases: readonly string[] | undefined,
  now: boolean,
): SelectedProblems {
  const concernsNode = aliases && createNodeProblemFilter(state, aliases);
  const selectOwn = (problems: readonly Problem[]): readonly Problem[] => {
    if (concernsNode) return problems.filter(concernsNode);
    // Ownership only keeps a monitoring system from notifying once per node.
    return now ? problems : selectProblemsReportedByThisNode(state, problems);
  };

  const firing = removeSshToLocalNode(
    state.alerts.filter((alert) => alert.state === 'firing'),
    state,
  );
  const failing = listCurrentProblems(state).filter(
    ({ forSeconds }) => forSeconds !== Infinity,
  );
  const ownFailing = selectOwn(failing);
  const current = now
    ? ownFailing.filter(needsOperatorAction)
    : selectOwn(firing.filter(({ isHeld }) => !isHeld));
  const held = selectOwn(firing.filter(({ isHeld }) => isHeld));
  return {
    current,
    held,
    pending: subtract(ownFailing, [...current, ...held]),
    remote: concernsNode ? [] : subtract(failing, ownFailing),
  };
}

function subtract(
  problems: readonly Problem[],
  excluded: readonly Problem[],
): readonly Problem[] {
  const excludedKeys = new Set(excluded.map(getProblemKey));
  return problems.filter((problem) => !excludedKeys.has(getProblemKey(problem)));
}

/**
 * Returns the headline of an OK result of the `check` command. It names the alerts that are
 * pending or that another node reports, so that OK is not mistaken for healthy.
 */
function describeOk(
  state: ClusterState,
  { pending, remote }: SelectedProblems,
  node: string | undefined,
): string {
  const activeSeconds = new Map(
    state.alerts.map((alert) => [getProblemKey(alert), alert.activeSeconds]),
  );
  const describePending = (problems: readonly Problem[]): string => {
    const ages = problems.map((each) => activeSeconds.get(getProblemKey(each)) ?? 0);
    const seconds = Math.max(...ages);
    return seconds < 1 ? 'pending' : `pending for ${formatAge(seconds)}`;
  };
  const notes = [
    ...groupByCheck(pending).map(
      (each) => `${describePending(each)}: ${identify(each)}`,
    ),
    ...groupByCheck(remote).map(
      (each) => `reported by another node: ${identify(each)}`,
    ),
  ];
  const scope = node ?? (remote.length > 0 ? getLocalNodeName(state) : undefined);
  const title =
    scope === undefined ? 'no firing alerts' : `no firing alerts for ${scope}`;
  return notes.length === 0 ? title : `${title} (${joinListWithinByteLimit(notes)})`;
}

function groupByCheck(problems: readonly Problem[]): readonly (readonly Problem[])[] {
  const ids = new Set(problems.map(({ check }) => check.id));
  return Array.from(ids, (id) => problems.filter(({ check }) => check.id === id));
}

/**
 * Formats problems of one health check as the check's ID followed by the affected nodes,
 * resources or links, such as "PacemakerResourceDown web".
 */
function identify(problems: readonly Problem[]): string {
  const subjects = problems.flatMap(
    ({
      check: {
        labels: [name = ''],
      },
      labels,
    }) => {
      if (!labels[name]) return [];
      return name === 'link' || name === 'ring'
        ? `${name} ${labels[name]}`
        : labels[name];
    },
  );
  return `${problems[0]?.check.id} ${formatList([...new Set(subjects)])}`.trim();
}

function formatAge(seconds: number): string {
  if (seconds < 2 * MINUTE_SECONDS) return `${Math.floor(seconds)} s`;
  if (seconds < 2 * HOUR_SECONDS) return `${Math.floor(seconds / MINUTE_SECONDS)} min`;
  return `${Math.floor(seconds / HOUR_SECONDS)} h`;
}

const toDetail = (
  { checkId, title, impact, cause, command }: GroupedProblemsMessage,
  state: string,
): NagiosDetailLine => ({
  checkId,
  text: `${checkId} (${state}): ${title}. ${impact}${cause ? ` Cause: ${cause}.` : ''}`,
  command,
});
