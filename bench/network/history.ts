import type { Exporter } from '../../test/lab/exporter.ts';
import { pollUntil } from '../../test/lab/processes.ts';
import type { Flap } from './cluster.ts';

const TIMEOUT_MS = 180_000;
const POLL_INTERVAL_MS = 3_000;

/** An event in /api/v1/history. */
interface HistoryEvent {
  readonly time: string;
  readonly text: string;
}

/** How long the histories of all nodes took to agree, or why they did not. */
export type HistoryAgreement =
  { readonly seconds: number } | { readonly mismatch: string };

/** Waits until all nodes list the same events about nodes, with a departure for each flap. */
export async function waitForSameHistory(
  exporters: readonly Exporter[],
  flaps: readonly Flap[],
): Promise<HistoryAgreement> {
  const start = performance.now();
  let mismatch: string | undefined;
  const agrees = async (): Promise<boolean> => {
    mismatch = findMismatch(await Promise.all(exporters.map(readNodeEvents)), flaps);
    return mismatch === undefined;
  };
  await pollUntil(agrees, TIMEOUT_MS, POLL_INTERVAL_MS);
  return mismatch === undefined
    ? { seconds: (performance.now() - start) / 1000 }
    : { mismatch };
}

/** Formats the result of `waitForSameHistory` for a table. */
export const formatHistoryAgreement = (agreement: HistoryAgreement): string =>
  'seconds' in agreement
    ? `${agreement.seconds.toFixed(0)} s`
    : `not within ${TIMEOUT_MS / 1000} s: ${agreement.mismatch}`;

/** Reads the events whose subject is a node, such as "node5 joined". */
async function readNodeEvents(exporter: Exporter): Promise<HistoryEvent[]> {
  const { body } = await exporter.scrape('/api/v1/history');
  const incidents: readonly { events: HistoryEvent[] }[] = JSON.parse(body).incidents;
  return incidents
    .flatMap(({ events }) => events)
    .filter(({ text }) => /^node\d/.test(text));
}

function findMismatch(
  histories: readonly (readonly HistoryEvent[])[],
  flaps: readonly Flap[],
): string | undefined {
  for (const [index, events] of histories.entries()) {
    const lost = flaps.filter((flap) => !events.some((event) => isDuring(flap, event)));
    if (lost.length > 0)
      return `node${index + 1} lacks ${lost.length} of ${flaps.length} flaps`;
  }
  for (const text of new Set(histories.flat().map((event) => event.text))) {
    const counts = histories.map(
      (events) => events.filter((event) => event.text === text).length,
    );
    if (new Set(counts).size > 1)
      return `the nodes list "${text}" ${counts.join(', ')} times`;
  }
  return undefined;
}

const isDuring = ({ nodeid, downAt, upAt }: Flap, event: HistoryEvent): boolean =>
  event.text.startsWith(`node${nodeid}`) &&
  Date.parse(event.time) >= downAt &&
  Date.parse(event.time) <= upAt;
