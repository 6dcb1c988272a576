import { writeFileSync } from 'node:fs';
import { Socket } from 'node:net';
import { stripVTControlCharacters } from 'node:util';
import { exitImmediately } from '../../src/libc.ts';

const CONTROL_CHARACTERS = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu;

/** The parameters of the ANSI escape sequence that selects each style. */
const STYLE_CODES = { ok: '32', warning: '1;33', critical: '1;31', bold: '1' } as const;

/** A way to highlight text on a terminal: green, yellow, red or bold. */
export type TerminalTextStyle = keyof typeof STYLE_CODES;

/** Whether the output may be colored, and at which width its lines are wrapped. */
export interface TerminalCapabilities {
  readonly usesColor: boolean;
  /** The width of the terminal. Infinity for a pipe or file, so that grep finds whole sentences. */
  readonly columns: number;
}

/** Determines the color support and the width of stdout. It honors https://no-color.org. */
export function detectTerminalCapabilities(): TerminalCapabilities {
  const { isTTY = false, columns } = process.stdout;
  const { NO_COLOR, TERM } = process.env;
  return {
    usesColor: isTTY && !NO_COLOR && TERM !== 'dumb',
    columns: (isTTY && columns) || Infinity,
  };
}

/** Surrounds text with the ANSI escape sequences of a style, if the terminal uses color. */
export const applyTextStyle = (
  text: string,
  style: TerminalTextStyle | undefined,
  { usesColor }: TerminalCapabilities,
): string =>
  usesColor && style && text ? `\u001b[${STYLE_CODES[style]}m${text}\u001b[0m` : text;

/**
 * Breaks text at spaces into lines of at most `columns` characters. The first line starts
 * with `prefix`, and the others with as many spaces. A longer word is not split.
 */
export function wrapWithHangingIndent(
  prefix: string,
  text: string,
  columns: number,
): readonly string[] {
  if (prefix.length + text.length <= columns) return [prefix + text];
  const indent = measureWidth(prefix);
  const [first = '', ...words] = text.split(' ');
  const lines: string[] = [];
  let line = prefix + first;
  let width = indent + measureWidth(first);
  for (const word of words) {
    width += 1 + measureWidth(word);
    if (width <= columns) line += ` ${word}`;
    else {
      lines.push(line);
      line = ' '.repeat(indent) + word;
      width = indent + measureWidth(word);
    }
  }
  return [...lines, line];
}

/** Pads the cells of a table so that its columns line up, and returns one line per row. */
export function alignTableColumns(
  rows: readonly (readonly string[])[],
): readonly string[] {
  const widths = (rows[0] ?? []).map((_, column) =>
    rows.reduce((widest, row) => Math.max(widest, measureWidth(row[column] ?? '')), 0),
  );
  const pad = (cell: string, column: number): string =>
    cell + ' '.repeat((widths[column] ?? 0) - measureWidth(cell));
  return rows.map((row) => row.map(pad).join('  ').trimEnd());
}

const measureWidth = (text: string): number => stripVTControlCharacters(text).length;

/**
 * Replaces control characters, including line breaks, with escapes such as `\u001b`. Names
 * and exit reasons come from the cluster, and must not be able to control a terminal.
 */
export const escapeControlCharacters = (text: string): string =>
  text.replace(CONTROL_CHARACTERS, (character) =>
    // One escape per UTF-16 code unit, as in JSON.
    character
      .split('')
      .map((unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`)
      .join(''),
  );

/** Returns a copy of a JSON value in whose strings the control characters are escaped. */
export function escapeControlCharactersInJson<Json>(json: Json): Json {
  if (typeof json === 'string') return escapeControlCharacters(json) as Json;
  if (typeof json !== 'object' || json === null) return json;
  if (Array.isArray(json)) return json.map(escapeControlCharactersInJson) as Json;
  const copy = { ...json };
  for (const key in copy) copy[key] = escapeControlCharactersInJson(copy[key]);
  return copy;
}

/** Formats the output of `--json`: one line, with no raw control character that could reach a terminal. */
export const formatJsonLine = (value: object): string =>
  `${escapeControlCharacters(JSON.stringify(value))}\n`;

/** The errors of a write whose reader has left early, as `head` does. */
const CLOSED_PIPE_CODES: readonly unknown[] = ['EPIPE', 'ECONNRESET'];

/**
 * Writes text to stdout, and exits once all of it has been written, even to a slow pipe. If the
 * text is lost, as on a full disk, it says so on stderr and exits with `writeErrorStatus`.
 */
export function printAndExit(text: string, status: number, writeErrorStatus = 1): void {
  writeToStdout(text).then(
    () => exitImmediately(status),
    ({ code, message }: NodeJS.ErrnoException) => {
      if (CLOSED_PIPE_CODES.includes(code)) exitImmediately(status);
      else printErrorAndExit(`cannot write the output (${message})`, writeErrorStatus);
    },
  );
}

async function writeToStdout(text: string): Promise<void> {
  const { fd } = process.stdout;
  const isPipeOrTerminal = process.stdout instanceof Socket;
  // For a file, process.stdout reports success even if only the first part has fit on the disk.
  if (!isPipeOrTerminal) return writeFileSync(fd, Buffer.from(text));
  return new Promise((resolve, reject) => {
    process.stdout.on('error', reject);
    process.stdout.write(text, (error) => (error ? reject(error) : resolve()));
  });
}

/** Writes a message to stderr, and exits with a failing status. */
export function printErrorAndExit(message: string, status = 1): void {
  process.stderr.write(`corosync-exporter: ${escapeControlCharacters(message)}\n`, () =>
    exitImmediately(status),
  );
}
