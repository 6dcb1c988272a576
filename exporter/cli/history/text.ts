import type { HistoryJsonV1, IncidentJsonV1 } from '../../http/api/history-v1.ts';
import { formatSecondsExactly } from '../../model/event-text.ts';
import { pluralize } from '../../util/text.ts';
import { describeReportOrigin, formatDateAndTime } from '../report-origin.ts';
import {
  alignTableColumns,
  applyTextStyle,
  escapeControlCharactersInJson,
  type TerminalCapabilities,
  wrapWithHangingIndent,
} from '../terminal.ts';

/** Formats the output of the `history` command: every incident, its downtime and its events. */
export function formatHistoryText(
  json: HistoryJsonV1,
  terminal: TerminalCapabilities,
): string {
  const history = escapeControlCharactersInJson(json);
  const {
    incidents,
    since,
    recordedSince,
    completeSince = recordedSince,
    error,
  } = history;
  const count = `${incidents.length || 'No'} ${pluralize('incident', incidents.length)}`;
  const period = since ? ` since ${formatDateAndTime(since)}` : '';
  const lines = [
    `History of ${describeReportOrigin(history)}`,
    `${count}${period}. Recording began at ${formatDateAndTime(recordedSince)}.`,
    ...(completeSince === recordedSince
      ? []
      : [`The history is complete since ${formatDateAndTime(completeSince)}.`]),
    ...(error ? [`New events may be lost: ${error}`] : []),
    ...incidents.flatMap((incident) => ['', ...formatIncident(incident, terminal)]),
  ];
  return `${lines.join('\n')}\n`;
}

function formatIncident(
  incident: IncidentJsonV1,
  terminal: TerminalCapabilities,
): readonly string[] {
  const { title, severity, firstEventAt, lastEventAt, offlineNodes } = incident;
  // The date is repeated only if the incident spans midnight.
  const isOneDay = firstEventAt.slice(0, 10) === lastEventAt.slice(0, 10);
  const formatTime = (time: string): string =>
    time.slice(isOneDay ? 11 : 0, 19).replace('T', ' ');
  const downtimeRows = incident.downtimes.map(
    ({ service, startedAt, seconds, ongoing, upperBound }) => [
      service,
      upperBound
        ? `at most ${formatSecondsExactly(seconds)} ${ongoing ? 'so far' : 'in total'}, counted from ${formatTime(startedAt)}`
        : `${formatSecondsExactly(seconds)} in total, first down at ${formatTime(startedAt)}${ongoing ? ', still down' : ''}`,
    ],
  );
  for (const service of incident.unknownDowntimes ?? [])
    downtimeRows.push([service, 'unknown']);
  const heading = `${formatDateAndTime(incident.time)}  ${title}`;
  const absence = incident.unreachable ? 'unreachable' : 'offline';
  return [
    applyTextStyle(heading, severity === 'info' ? 'bold' : severity, terminal),
    ...(offlineNodes.length > 0
      ? [`  Still ${absence}: ${offlineNodes.join(', ')}`]
      : []),
    ...(incident.quorumLosses?.length ? ['  Quorum:'] : []),
    ...(incident.quorumLosses ?? []).flatMap(({ startedAt, text }) =>
      wrapWithHangingIndent(`    ${formatTime(startedAt)}  `, text, terminal.columns),
    ),
    ...(downtimeRows.length > 0 ? ['  Downtime:'] : []),
    ...alignTableColumns(downtimeRows).map((row) => `    ${row}`),
    '  Timeline:',
    ...incident.events.flatMap(({ time, text, detail }) =>
      wrapWithHangingIndent(
        `    ${formatTime(time)}  `,
        detail ? `${text} (${detail})` : text,
        terminal.columns,
      ),
    ),
  ];
}
