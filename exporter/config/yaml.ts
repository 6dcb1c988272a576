import { createReadStream } from 'node:fs';
import {
  type Document,
  isAlias,
  isMap,
  isScalar,
  isSeq,
  LineCounter,
  parseDocument,
  type Scalar,
  type YAMLMap,
} from 'yaml';
import { ConfigError } from './config-error.ts';

// The library needs 7 MB of memory, so only those load this module who have a file.

/** Larger files do not fit in the memory that the first line of main.ts grants. */
const MAX_KIB = 128;

/**
 * One value of a YAML file. Keys are joined by dots: `dispatch: { interval: 1s }` is
 * `dispatch.interval`.
 */
export interface YamlSetting {
  readonly key: string;
  /** Undefined if nothing is there, as after `dispatch:` with only comments below. */
  readonly value: string | readonly string[] | undefined;
  /**
   * Returns the error to throw if the value is wrong; it names the file, the line and
   * the key.
   */
  error(remedy: string): ConfigError;
}

/** Reads the settings of a YAML file in their order. */
export async function readYamlSettings(file: string): Promise<YamlSetting[]> {
  const text = await readText(file);
  const lines = new LineCounter();
  const document = parseDocument(text, {
    lineCounter: lines,
    prettyErrors: false,
    // The library compares each key with all others, which takes 20 seconds for 30,000
    // of them.
    uniqueKeys: false,
  });
  rejectMistakes(document, text, file, lines);
  const { contents } = document;
  // After `---`, nothing is a value, too.
  if (contents === null || (isScalar(contents) && contents.value === null)) return [];
  if (!isMap(contents)) throw new ConfigError(`${file}:1: write "key: value" lines`);
  const collector = new Collector(file, lines);
  collector.visit(contents, { path: '', line: 1 });
  return collector.settings;
}

/** By what is in the line. The library only says what YAML forbids. */
const remedies = [
  [/^ *\t/, '. Write spaces instead'],
  [/^```/, '. Remove the lines with ```'],
  [/: +[[*&!]/, '. Put the value in quotes'],
] as const;

function rejectMistakes(
  { errors: [mistake] }: Document,
  text: string,
  file: string,
  lines: LineCounter,
): void {
  if (mistake === undefined) return;
  const { line } = lines.linePos(mistake.pos[0]);
  const wrong = text.split('\n')[line - 1] ?? '';
  const [, remedy = ''] = remedies.find(([pattern]) => pattern.test(wrong)) ?? [];
  throw new ConfigError(`${file}:${line}: not valid YAML: ${mistake.message}${remedy}`);
}

/** Where a value is in the file. */
interface Place {
  readonly path: string;
  readonly line: number;
}

/** Walks through a document, and collects its values. */
class Collector {
  readonly settings: YamlSetting[] = [];
  readonly #anchors = new Map<string, string | undefined>();
  readonly #file: string;
  readonly #lines: LineCounter;

  constructor(file: string, lines: LineCounter) {
    this.#file = file;
    this.#lines = lines;
  }

  visit(node: unknown, place: Place): void {
    if (isMap(node) && node.items.length > 0) return this.#visitKeys(node, place);
    const error = (remedy: string) => this.#error(place, remedy);
    this.settings.push({ key: place.path, value: this.#read(node, place), error });
  }

  #visitKeys({ items }: YAMLMap, outer: Place): void {
    const names = new Set<string>();
    for (const { key, value } of items) {
      const name = this.#readText(key, outer) ?? '';
      const path = outer.path === '' ? name : `${outer.path}.${name}`;
      const place = { path, line: this.#lineOf(key) ?? outer.line };
      if (names.has(name)) throw this.#error(place, 'appears twice. Remove one');
      names.add(name);
      this.visit(value, place);
    }
  }

  #read(node: unknown, place: Place): YamlSetting['value'] {
    if (isMap(node)) return undefined;
    if (!isSeq(node)) return this.#readText(node, place);
    if (node.items.some(isMap))
      throw this.#error(place, 'write the lines below it without -');
    return node.items.map((item) => this.#readText(item, place) ?? '');
  }

  #readText(node: unknown, place: Place): string | undefined {
    if (node === null) return undefined;
    if (isAlias(node) && this.#anchors.has(node.source)) {
      return this.#anchors.get(node.source);
    }
    if (!isScalar(node)) throw this.#error(place, 'write a text in quotes');
    const text = textOf(node);
    if (text?.includes('\uFFFD')) throw this.#error(place, 'save the file in UTF-8');
    if (node.anchor) this.#anchors.set(node.anchor, text);
    return text;
  }

  #lineOf(key: unknown): number | undefined {
    if (!isScalar(key) || !key.range) return undefined;
    return this.#lines.linePos(key.range[0]).line;
  }

  #error({ path, line }: Place, remedy: string): ConfigError {
    return new ConfigError(`${this.#file}:${line}: ${path}: ${remedy}`);
  }
}

function textOf({ value, source }: Scalar): string | undefined {
  if (value === null) return undefined;
  // 1.10 is not 1.1.
  return typeof value === 'number' ? source : String(value);
}

async function readText(file: string): Promise<string> {
  const bytes = await readStart(file);
  if (bytes.length > MAX_KIB * 1024) {
    throw new ConfigError(`${file}: too large. Write at most ${MAX_KIB} KiB`);
  }
  const text = new TextDecoder(encodingOf(bytes)).decode(bytes);
  if (text.includes('\0')) {
    throw new ConfigError(`${file}: not a text file. Save it in UTF-8`);
  }
  // Text that was copied from a web page has no-break spaces.
  return text.replace(/\r\n?/g, '\n').replaceAll('\xA0', ' ');
}

/** Not readFile(): it never returns from /dev/zero. */
async function readStart(file: string): Promise<Buffer> {
  const stream = createReadStream(file, { end: MAX_KIB * 1024 });
  try {
    return Buffer.concat(await stream.toArray());
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    throw new ConfigError(
      `${file}: cannot be read (${code}). Check the path and the permissions`,
    );
  }
}

/** Some editors save UTF-16, with a mark at the beginning. */
function encodingOf(bytes: Buffer): string {
  const mark = bytes.toString('hex', 0, 2);
  if (mark === 'fffe') return 'utf-16le';
  return mark === 'feff' ? 'utf-16be' : 'utf-8';
}
