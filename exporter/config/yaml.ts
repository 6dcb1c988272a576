import { isDeepStrictEqual } from 'node:util';
import {
  type Document,
  isAlias,
  isMap,
  isScalar,
  isSeq,
  Lexer,
  LineCounter,
  Parser,
  parseDocument,
  type Scalar,
  type YAMLMap,
} from 'yaml';
import { ConfigError } from './config-error.ts';
import { explainSyntaxError, findEnclosingKeys } from './yaml-syntax.ts';

// The YAML library needs 7 MB of memory, so this module is imported only for a file with content.

/**
 * The deepest nesting that a YAML file may have, because the parser keeps every open
 * collection in memory. Valid settings need four levels.
 */
const MAX_DEPTH = 32;

/**
 * One value of a YAML file. Keys are joined by dots: `dispatch: { interval: 1s }` is
 * `dispatch.interval`.
 */
export interface YamlSetting {
  readonly key: string;
  /**
   * The text of the value, or a list of texts. Undefined if the key has no value, as after
   * `dispatch:` with only comments below.
   */
  readonly value: string | readonly string[] | undefined;
  /**
   * Creates the error for an invalid value. It names the file, the line and the known part of
   * the key. The remedy must not quote a value of web.yml.
   */
  error(remedy: string): ConfigError;
}

/**
 * Parses the result of `readYamlText()`. Throws a ConfigError if it is invalid. An error repeats
 * only `knownKeys` and their sections, and any key below `SECTION.*`.
 */
export function parseYamlSettings(
  file: string,
  text: string,
  knownKeys: readonly string[],
): YamlSetting[] {
  const createError: ErrorFactory = ({ names, line }, remedy) => {
    const key = findKnownPart(names.join('.'), knownKeys);
    return new ConfigError(`${file}:${line}: ${key && `${key}: `}${remedy}`);
  };
  rejectDeepNesting(text, file);
  rejectNoBreakSpaces(text, file);
  const lines = new LineCounter();
  const document = parseWithoutStackTraces(text, lines);
  rejectSyntaxErrors(document, text, createError, lines);
  const { contents } = document;
  // An empty document that starts with `---` has a null scalar as its contents.
  if (contents === null || (isScalar(contents) && contents.value === null)) return [];
  if (!isMap(contents)) throw new ConfigError(`${file}:1: write "key: value" lines`);
  // Ansible writes `{}` if there are no settings.
  if (contents.items.length === 0) return [];
  const visitor = new SettingsVisitor(createError, lines);
  visitor.visit(contents, { names: [], line: 1 });
  return visitor.settings;
}

/**
 * Parses YAML with stack traces turned off. The library creates an Error per invalid
 * character, and their stacks would exhaust the heap.
 */
function parseWithoutStackTraces(text: string, lineCounter: LineCounter): Document {
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = 0;
  try {
    // The library's check for unique keys is quadratic, and takes 20 seconds for 30,000
    // keys. SettingsVisitor detects duplicates instead.
    return parseDocument(text, { lineCounter, prettyErrors: false, uniqueKeys: false });
  } finally {
    Error.stackTraceLimit = stackTraceLimit;
  }
}

/**
 * Throws a ConfigError if the YAML text is nested too deeply. It runs only the streaming
 * parser, so that it can stop before the heap is exhausted.
 */
function rejectDeepNesting(text: string, file: string): void {
  let line = 1;
  const parser = new Parser(() => (line += 1));
  for (const lexeme of new Lexer().lex(text)) {
    for (const _ of parser.next(lexeme));
    if (parser.stack.length > MAX_DEPTH)
      throw new ConfigError(
        `${file}:${line}: not valid YAML: nested too deeply. Close each [ and {`,
      );
  }
}

/** Text that is copied from a web page can have them. YAML takes them for a part of a key or value. */
function rejectNoBreakSpaces(text: string, file: string): void {
  const index = text.split('\n').findIndex((line) => /^[^#]*\u00A0/.test(line));
  if (index >= 0)
    throw new ConfigError(
      `${file}:${index + 1}: replace each no-break space (U+00A0) with a plain space`,
    );
}

function rejectSyntaxErrors(
  { errors: [error], contents }: Document,
  text: string,
  createError: ErrorFactory,
  lines: LineCounter,
): void {
  if (error === undefined) return;
  const { line } = lines.linePos(error.pos[0]);
  const source = text.split('\n')[line - 1] ?? '';
  const names = findEnclosingKeys(contents, error.pos[0]);
  throw createError({ names, line }, explainSyntaxError(error, source));
}

/** The nested keys and the line number of a value. */
interface Location {
  readonly names: readonly string[];
  readonly line: number;
}

type ErrorFactory = (location: Location, remedy: string) => ConfigError;

/**
 * Returns the known sections and key with which a key starts. A typo can turn a password, a hash or
 * a private key into the rest, and errors end up in the journal and in bug reports.
 */
function findKnownPart(key: string, knownKeys: readonly string[]): string {
  if (knownKeys.includes(`${key.split('.', 1)}.*`)) return key;
  let known = '';
  for (const name of key.split('.')) {
    const next = known ? `${known}.${name}` : name;
    if (!knownKeys.some((each) => `${each}.`.startsWith(`${next}.`))) break;
    known = next;
  }
  return known;
}

/** Flattens a YAML document into a list of settings. */
class SettingsVisitor {
  readonly settings: YamlSetting[] = [];
  readonly #anchors = new Map<string, string | undefined>();
  /** The settings so far, which can be spelled with dots or nested. */
  readonly #valuesByPath = new Map<
    string,
    { line: number; texts: readonly string[] }
  >();
  readonly #error: ErrorFactory;
  readonly #lines: LineCounter;

  constructor(createError: ErrorFactory, lines: LineCounter) {
    this.#error = createError;
    this.#lines = lines;
  }

  visit(node: unknown, location: Location): void {
    if (isMap(node) && node.items.length > 0) return this.#visitKeys(node, location);
    const error = (remedy: string) => this.#error(location, remedy);
    const { names, line } = location;
    const path = names.join('.');
    const value = this.#read(node, location);
    const texts = [value ?? []].flat();
    const earlier = this.#valuesByPath.get(path);
    if (earlier && value === undefined) return;
    if (earlier && !isDeepStrictEqual(earlier.texts, texts))
      throw error(`line ${earlier.line} gives it another value. Remove one`);
    if (value !== undefined) this.#valuesByPath.set(path, { line, texts });
    this.settings.push({ key: path, value, error });
  }

  #visitKeys({ items }: YAMLMap, outer: Location): void {
    const names = new Set<string>();
    for (const { key, value } of items) {
      const name = this.#readText(key, outer) ?? '';
      const location = {
        names: outer.names[0] ? [...outer.names, name] : [name],
        line: this.#findLine(key) ?? outer.line,
      };
      if (names.has(name)) throw this.#error(location, 'appears twice. Remove one');
      names.add(name);
      this.visit(value, location);
    }
  }

  #read(node: unknown, location: Location): YamlSetting['value'] {
    if (isMap(node)) return undefined;
    if (!isSeq(node)) return this.#readText(node, location);
    if (node.items.some(isMap))
      throw this.#error(location, 'write the lines below it without -');
    return node.items.map((item) => this.#readText(item, location) ?? '');
  }

  #readText(node: unknown, location: Location): string | undefined {
    if (node === null) return undefined;
    if (isAlias(node) && this.#anchors.has(node.source)) {
      return this.#anchors.get(node.source);
    }
    if (!isScalar(node)) throw this.#error(location, 'write a string in quotes');
    const text = getScalarText(node);
    if (text?.includes('\uFFFD')) throw this.#error(location, 'save the file in UTF-8');
    if (node.anchor) this.#anchors.set(node.anchor, text);
    return text;
  }

  #findLine(key: unknown): number | undefined {
    if (!isScalar(key) || !key.range) return undefined;
    return this.#lines.linePos(key.range[0]).line;
  }
}

function getScalarText({ value, source }: Scalar): string | undefined {
  if (value === null) return undefined;
  // A number keeps its spelling, so that 1.10 does not become 1.1.
  return typeof value === 'number' ? source : String(value);
}
