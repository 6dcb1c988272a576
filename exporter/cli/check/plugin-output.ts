import { escapeControlCharacters } from '../terminal.ts';

// The format is that of https://www.monitoring-plugins.org/doc/guidelines.html

/**
 * The size limit of the whole Nagios plugin output. NRPE 3 and later pass on 64 KiB, but
 * Nagios 3 reads only 4 KiB.
 */
const MAX_OUTPUT_BYTES = 4_000;
/**
 * The size limit of the first line of plugin output, so that it fits into the 1 KiB packet of
 * NRPE 2 together with its performance data.
 */
const MAX_HEADLINE_BYTES = 900;
const MAX_LIST_BYTES = 300;
const MAX_TEXT_BYTES = 800;
const MAX_COMMAND_BYTES = 800;

const COMMAND_POINTER =
  'see the status page or corosync-exporter doctor. The command cannot be printed in plugin output.';

/**
 * One line of Nagios plugin output below the headline: the description of a problem and a
 * suggested command.
 */
export interface NagiosDetailLine {
  readonly checkId?: string;
  readonly text: string;
  /** The suggested shell command, which is printed unchanged or not at all. */
  readonly command: string;
}

/** The parts of the output of a Nagios-compatible plugin. */
export interface NagiosOutputParts {
  /** The first line up to the performance data: `STATUS - text`. */
  readonly headline: string;
  readonly perfdata: string;
  /**
   * The lines below the headline, the most important first. Lines that exceed the size limit
   * are replaced by a summary of how many were omitted.
   */
  readonly details: readonly NagiosDetailLine[];
  /** A last line that is never omitted. */
  readonly footer?: NagiosDetailLine | undefined;
}

/** Formats plugin output that monitoring systems can parse, and do not truncate. */
export function formatNagiosOutput(report: NagiosOutputParts): string {
  const { headline, perfdata, details, footer } = report;
  const lines = [`${truncate(sanitize(headline), MAX_HEADLINE_BYTES)} | ${perfdata}`];
  const lastLines = footer ? [formatDetail(footer)] : [];
  // Leaves room for the line that counts the omitted details.
  let freeBytes =
    MAX_OUTPUT_BYTES -
    Buffer.byteLength([...lines, ...lastLines].join('\n')) -
    (MAX_LIST_BYTES + 150);
  for (const [index, detail] of details.entries()) {
    const line = formatDetail(detail);
    freeBytes -= Buffer.byteLength(line) + 1;
    if (freeBytes < 0) {
      lines.push(summarizeOmitted(details.slice(index)));
      break;
    }
    lines.push(line);
  }
  return [...lines, ...lastLines].join('\n');
}

/** Joins items with commas as far as they fit into a headline, and counts the rest. */
export function joinListWithinByteLimit(items: readonly string[]): string {
  let text = truncate(items[0] ?? '', MAX_LIST_BYTES);
  for (let index = 1; index < items.length; index += 1) {
    const longer = `${text}, ${items[index]}`;
    if (Buffer.byteLength(longer) > MAX_LIST_BYTES)
      return `${text}, and ${items.length - index} more`;
    text = longer;
  }
  return text;
}

function formatDetail({ text, command }: NagiosDetailLine): string {
  const description = truncate(sanitize(text), MAX_TEXT_BYTES);
  if (command === '') return description;
  // A changed or shortened command could do something else than intended.
  const isPrintable =
    sanitize(command) === command && Buffer.byteLength(command) <= MAX_COMMAND_BYTES;
  return `${description} Next step: ${isPrintable ? command : COMMAND_POINTER}`;
}

function summarizeOmitted(details: readonly NagiosDetailLine[]): string {
  const counts = new Map<string | undefined, number>();
  for (const { checkId } of details)
    counts.set(checkId, (counts.get(checkId) ?? 0) + 1);
  const list = joinListWithinByteLimit(
    Array.from(counts, ([id, count]) => `${count} ${id}`),
  );
  return `Not shown: ${list}. See the status page or corosync-exporter doctor.`;
}

/**
 * Makes text safe for plugin output: escapes control characters and replaces "|", after which
 * monitoring systems read everything as performance data.
 */
const sanitize = (text: string): string =>
  escapeControlCharacters(text).replaceAll('|', ' ');

function truncate(text: string, maxBytes: number): string {
  if (Buffer.byteLength(text) <= maxBytes) return text;
  // encodeInto() does not split a character.
  const { read } = new TextEncoder().encodeInto(text, new Uint8Array(maxBytes - 3));
  return `${text.slice(0, read)}...`;
}
