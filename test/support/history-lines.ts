// Reads the body of /api/v1/history as an operator would: by its lines.

import type { HistoryJsonV1 } from '../../exporter/http/api/history-v1.ts';

/** One line of an incident. It can cover several nodes. */
export interface HistoryLine {
  /** In milliseconds since the epoch. */
  readonly time: number;
  readonly text: string;
  readonly detail?: string | undefined;
}

/** How one node has left, according to a line. `failed` is any other unplanned departure. */
export interface ListedDeparture {
  readonly time: number;
  readonly node: string;
  readonly kind: keyof typeof DEPARTURE_PATTERNS;
}

/** The first pattern that matches a line decides. Its group has the nodes. */
const DEPARTURE_PATTERNS = {
  shutDown:
    /^(?:Corosync stopped on ([^,]+(?:, (?!which)[^,]+)*)|(.+) (?:was|were) shut down)/,
  crashed:
    /^(.+?) (?:(?:probably )?crashed|(?:was|were) (?:isolated, then reset|probably reset))/,
  failed:
    /^(?:Corosync on (.+) was (?:probably )?paused|(.+?) (?:left unexpectedly|left because|lost contact|(?:was|were) (?:isolated|fenced)))/,
  left: /^(.+) left\b/,
} as const;

/** Lists the lines of all incidents, oldest first. */
export function listHistoryLines(body: string): HistoryLine[] {
  const { incidents }: HistoryJsonV1 = JSON.parse(body);
  return incidents
    .flatMap(({ events }) => events)
    .map((event) => ({ ...event, time: Date.parse(event.time) }))
    .sort((a, b) => a.time - b.time);
}

/** Lists the departures in some lines. `allNodes` replaces words such as "All 3 nodes". */
export function listDepartures(
  lines: readonly HistoryLine[],
  allNodes: readonly string[],
): ListedDeparture[] {
  return lines.flatMap(({ time, text }) => {
    for (const [kind, pattern] of Object.entries(DEPARTURE_PATTERNS)) {
      const names = pattern.exec(text)?.slice(1).join('');
      if (names === undefined) continue;
      const nodes = / nodes$/.test(names) ? allNodes : names.split(/, | and /);
      return nodes.map((node) => ({ time, node, kind }) as ListedDeparture);
    }
    return [];
  });
}

/** Whether a node has left without a clean stop of Corosync. */
export const isFailure = ({ kind }: ListedDeparture): boolean =>
  kind === 'crashed' || kind === 'failed';
