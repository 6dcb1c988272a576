import type { FailingCheckJsonV1 } from '../../http/api/failing-checks-v1.ts';
import type {
  LinkJsonV1,
  NodeJsonV1,
  QuorumJsonV1,
  RebootLockJsonV1,
  ServiceJsonV1,
  StatusJsonV1,
  StatusLevelJsonV1,
} from '../../http/api/status-v1.ts';
import { describeAlertProgress } from '../../status/alert-progress.ts';
import { groupBy } from '../../util/group-by.ts';
import { formatList, pluralize } from '../../util/text.ts';
import { describeReportOrigin, formatDateAndTime } from '../report-origin.ts';
import {
  alignTableColumns,
  applyTextStyle,
  escapeControlCharactersInJson,
  type TerminalCapabilities,
  type TerminalTextStyle,
  wrapWithHangingIndent,
} from '../terminal.ts';

/** How the `status` command formats its text. */
export interface StatusTextOptions extends TerminalCapabilities {
  /** `--all`: long lists are not summarized. */
  readonly listsAll: boolean;
}

const MAX_NODE_NAMES = 8;
const MAX_SERVICE_ROWS = 8;
/** The most checks that are shown with their impact, cause and next step. */
const MAX_DETAILED_CHECKS = 4;
const LABEL_WIDTH = 'Reboot lock: '.length;

const STYLES: Readonly<Record<StatusLevelJsonV1, TerminalTextStyle | undefined>> = {
  ok: 'ok',
  info: undefined,
  unknown: 'warning',
  warning: 'warning',
  critical: 'critical',
};

const NODE_STYLES: Readonly<Record<NodeJsonV1['state'], TerminalTextStyle>> = {
  online: 'ok',
  noQuorum: 'critical',
  corosyncDown: 'critical',
  offline: 'critical',
  unknown: 'warning',
};

/** Formats the output of the `status` command. It says nothing that is not in the JSON. */
export function formatStatusText(
  json: StatusJsonV1,
  options: StatusTextOptions,
): string {
  const status = escapeControlCharactersInJson(json);
  const hasCause = hasFailingCause(status);
  const isOwnEntry = ({ causedBy }: FailingCheckJsonV1): boolean =>
    options.listsAll || !hasCause || causedBy === undefined;
  const checks = status.checks.filter(isOwnEntry);
  const notes = checks.filter(({ severity }) => severity === 'info');
  const failures = checks.filter(({ severity }) => severity !== 'info');
  const sections = [
    formatOverview(status, options),
    formatServices(status.services, options),
    formatChecks('Failing checks', failures, status, options),
    formatChecks(
      'Recent failures',
      status.pastChecks.filter(isOwnEntry),
      status,
      options,
    ),
    formatChecks('Notes', notes, status, options),
    formatUnreachableExporter(status, options),
  ];
  return `${sections
    .filter((lines) => lines.length > 0)
    .map((lines) => lines.join('\n'))
    .join('\n\n')}\n`;
}

/** Lists the checks that follow from the offline nodes that a check reports. */
const listConsequences = (
  { id, subjects }: FailingCheckJsonV1,
  { checks }: StatusJsonV1,
): readonly FailingCheckJsonV1[] =>
  checks.filter(
    ({ causedBy }) =>
      causedBy?.id === id && subjects.some(({ node }) => node === causedBy.node),
  );

/** Whether consequences are listed below their cause. A note is too easy to miss for that. */
const hasFailingCause = (status: StatusJsonV1): boolean =>
  status.checks.some(
    (check) => check.severity !== 'info' && listConsequences(check, status).length > 0,
  );

function formatOverview(
  status: StatusJsonV1,
  options: StatusTextOptions,
): readonly string[] {
  const { level, summary, detail } = status.health;
  const { lastFencing } = status;
  const fields: Readonly<Record<string, readonly (string | undefined)[]>> = {
    Cluster: [describeReportOrigin(status)],
    Health: [
      `${applyTextStyle(level.toUpperCase(), level, options)} - ${summary}`,
      detail,
    ],
    Quorum: [describeVotes(status.quorum, options)],
    Nodes: describeNodes(status.nodes, options),
    DC: [status.nodes.find(({ dc }) => dc)?.name],
    'Last fenced': [
      lastFencing &&
        `${lastFencing.node}, by ${lastFencing.by} at ${formatDateAndTime(lastFencing.time)}`,
    ],
    Links: [
      ...status.links.map((link) => describeLink(link, options)),
      status.linkHint,
    ],
    Watchdog: [status.watchdog],
    'Reboot lock': [describeRebootLock(status.rebootLock)],
  };
  return Object.entries(fields).flatMap(([label, texts]) =>
    texts
      .filter((text) => text !== undefined)
      .flatMap((text, index) =>
        wrapWithHangingIndent(
          (index === 0 ? `${label}:` : '').padEnd(LABEL_WIDTH),
          text,
          options.columns,
        ),
      ),
  );
}

function describeVotes(
  { quorate, votes, expectedVotes, neededVotes }: QuorumJsonV1,
  options: StatusTextOptions,
): string {
  if (quorate === undefined) return applyTextStyle('unknown', 'warning', options);
  const state = quorate
    ? applyTextStyle('quorate', 'ok', options)
    : applyTextStyle('no quorum', 'critical', options);
  return votes === undefined
    ? state
    : `${state}, ${votes} of ${expectedVotes} votes, ${neededVotes} needed`;
}

/** Returns one line for each state, such as "online: node1, node2". */
function describeNodes(
  nodes: readonly NodeJsonV1[],
  options: StatusTextOptions,
): readonly string[] {
  const groups = groupBy(nodes, ({ stateText, note, unclean }) => {
    const condition = unclean ? 'UNCLEAN' : note;
    return condition ? `${stateText} (${condition})` : stateText;
  });
  return Array.from(groups, ([text, group]) => {
    const [shown, hidden] = splitAtLimit(group, MAX_NODE_NAMES, options);
    const names = shown.map(({ name }) => name).join(', ');
    const { state, note, unclean } = group[0];
    const style =
      (note || unclean) && state === 'online' ? 'warning' : NODE_STYLES[state];
    const more = hidden.length > 0 ? ` and ${hidden.length} more` : '';
    return `${applyTextStyle(text, style, options)}: ${names}${more}`;
  });
}

const describeLink = (
  { number, level, stateText, measurementsText }: LinkJsonV1,
  options: StatusTextOptions,
): string =>
  `link ${number}: ${applyTextStyle(stateText, STYLES[level], options)}${measurementsText ? `; from here: ${measurementsText}` : ''}`;

function describeRebootLock({ state, node, expiresAt }: RebootLockJsonV1): string {
  if (state !== 'held') return state;
  return `held by ${node}${expiresAt ? ` until ${formatDateAndTime(expiresAt)}` : ''}`;
}

/** Formats a table of the services. In a long list, those with the same status share a row. */
function formatServices(
  services: readonly ServiceJsonV1[],
  options: StatusTextOptions,
): readonly string[] {
  if (services.length === 0) return [];
  const merges = !options.listsAll && services.length > MAX_SERVICE_ROWS;
  const groups = groupBy(services, (service) =>
    merges
      ? `${service.level} ${service.stateText} ${service.note} ${service.failoverText}`
      : service,
  );
  const [shown, hidden] = splitAtLimit([...groups.values()], MAX_SERVICE_ROWS, options);
  const heading = ['SERVICE', 'STATE', 'NODES', 'FAILOVER'].map((text) =>
    applyTextStyle(text, 'bold', options),
  );
  const hiddenCount = hidden.flat().length;
  return [
    ...alignTableColumns([
      heading,
      ...shown.map((each) => toServiceRow(each, options)),
    ]),
    ...(hiddenCount > 0
      ? [`and ${hiddenCount} more ${pluralize('service', hiddenCount)}`]
      : []),
    ...(merges ? [`To list all ${services.length} services, add --all.`] : []),
  ];
}

function toServiceRow(
  group: readonly [ServiceJsonV1, ...ServiceJsonV1[]],
  options: StatusTextOptions,
): readonly string[] {
  const [
    { name, level, stateText, note, nodesText, lastNode, failoverText },
    ...others
  ] = group;
  const highlight = (text: string): string =>
    applyTextStyle(text, STYLES[level], options);
  const nodes =
    others.length === 0
      ? nodesText || (lastNode && `last on ${lastNode}`)
      : formatList([...new Set(group.flatMap((service) => service.nodes))].sort());
  return [
    others.length === 0 ? name : `${name} and ${others.length} more`,
    failoverText ? `${stateText}${note ? ` (${note})` : ''}` : highlight(stateText),
    nodes || '-',
    failoverText ? highlight(failoverText) : '-',
  ];
}

function formatChecks(
  heading: string,
  checks: readonly FailingCheckJsonV1[],
  status: StatusJsonV1,
  options: StatusTextOptions,
): readonly string[] {
  if (checks.length === 0) return [];
  const [shown, hidden] = splitShownAndHiddenChecks(checks, options);
  const counts = Array.from(
    groupBy(hidden, ({ id }) => id),
    ([id, group]) => `${group.length} ${id}`,
  );
  return [
    applyTextStyle(`${heading}:`, 'bold', options),
    ...shown.flatMap((check) => formatCheck(check, status, options)),
    ...(hidden.length > 0
      ? wrapWithHangingIndent(
          '  ',
          `Not shown: ${counts.join(', ')}. To list them, add --all.`,
          options.columns,
        )
      : []),
  ];
}

/** In a long list, shows one result per check, so that a mass failure does not hide its cause. */
function splitShownAndHiddenChecks(
  checks: readonly FailingCheckJsonV1[],
  options: StatusTextOptions,
): readonly [readonly FailingCheckJsonV1[], readonly FailingCheckJsonV1[]] {
  if (options.listsAll || checks.length <= MAX_DETAILED_CHECKS) return [checks, []];
  const shown = [...groupBy(checks, ({ id }) => id).values()]
    .map(([first]) => first)
    .slice(0, MAX_DETAILED_CHECKS);
  return [shown, checks.filter((check) => !shown.includes(check))];
}

function formatCheck(
  check: FailingCheckJsonV1,
  status: StatusJsonV1,
  options: StatusTextOptions,
): readonly string[] {
  const { id, severity, summary, impact, cause, command } = check;
  const wrap = (prefix: string, text: string): readonly string[] =>
    wrapWithHangingIndent(prefix, text, options.columns);
  const label = applyTextStyle(severity.toUpperCase(), STYLES[severity], options);
  const consequences = hasFailingCause(status) ? listConsequences(check, status) : [];
  const [shown, hidden] = splitAtLimit(consequences, MAX_DETAILED_CHECKS, options);
  return [
    ...wrap(`  ${label} `, `${summary} [${id}${describeAlert(check, status)}]`),
    ...wrap('    Impact:    ', impact),
    ...(cause ? wrap('    Cause:     ', `${cause}.`) : []),
    // A command is not wrapped, so that it can be copied.
    ...(command ? [`    Next step: ${command}`] : []),
    ...(consequences.length > 0 ? ['    Consequences:'] : []),
    ...shown.flatMap((each) => wrap('      - ', `${each.summary} [${each.id}]`)),
    ...(hidden.length > 0
      ? [`      and ${hidden.length} more. To list them, add --all.`]
      : []),
  ];
}

function describeAlert(
  { alert, since, firesAt = '' }: FailingCheckJsonV1,
  { time }: StatusJsonV1,
): string {
  if (alert === 'none' || since === undefined) return '';
  const progress = {
    state: alert,
    since: Date.parse(since),
    firesAt: Date.parse(firesAt),
  };
  return `, ${describeAlertProgress(progress, Date.parse(time))}`;
}

function formatUnreachableExporter(
  { exporterUnreachable: failure }: StatusJsonV1,
  options: StatusTextOptions,
): readonly string[] {
  if (failure === undefined) return [];
  return [
    ...wrapWithHangingIndent(
      `${applyTextStyle('Incomplete:', 'warning', options)} `,
      `status read the cluster alone, without alert timers, the event history or reports from other nodes. Cause: ${failure.cause}.`,
      options.columns,
    ),
    `Next step:  ${failure.command}`,
  ];
}

const splitAtLimit = <Item>(
  items: readonly Item[],
  limit: number,
  { listsAll }: StatusTextOptions,
): readonly [shown: readonly Item[], hidden: readonly Item[]] =>
  listsAll ? [items, []] : [items.slice(0, limit), items.slice(limit)];
