import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const LINES_PER_LOG = 25;
const LOG_FILES = ['*/corosync.log', '*/pacemaker/log/pacemaker.log'];
/** Pacemaker logs each change of the CIB with this priority, which would hide the rest. */
const PACEMAKER_DETAIL = '\tinfo: ';

const recentLogs = new Set<LabLogs>();

/** The ends of the logs of a lab. They outlast its files, so that a failed test can print them. */
export class LabLogs {
  readonly #name: string;
  readonly #directory: string;
  readonly #readers = new Map<string, () => readonly string[]>();
  #finalText: string | undefined;

  constructor(name: string, directory: string) {
    this.#name = name;
    this.#directory = directory;
    recentLogs.add(this);
  }

  /** Lists the logs of this process's running labs, and of those removed since `forgetClosed`. */
  static list(): LabLogs[] {
    return [...recentLogs];
  }

  /** Forgets the logs of the labs that have been removed. */
  static forgetClosed(): void {
    for (const logs of recentLogs) if (logs.isClosed) recentLogs.delete(logs);
  }

  get isClosed(): boolean {
    return this.#finalText !== undefined;
  }

  /** Adds a log that is not in a file. */
  add(title: string, readLines: () => readonly string[]): void {
    this.#readers.set(title, readLines);
  }

  /** Keeps the present text. Call it before the lab's files are removed. */
  close(): void {
    this.#finalText = this.format();
    this.#readers.clear();
  }

  /** Returns the last lines of each log, below its title. */
  format(): string {
    if (this.#finalText !== undefined) return this.#finalText;
    const files = globSync(LOG_FILES, { cwd: this.#directory }).toSorted();
    return [
      ...files.map((file) => this.#formatEnd(file, this.#readLines(file))),
      ...this.#readers.entries().map(([title, read]) => this.#formatEnd(title, read())),
    ].join('\n');
  }

  #readLines(file: string): string[] {
    return readFileSync(join(this.#directory, file), 'utf8')
      .trimEnd()
      .split('\n')
      .filter((line) => !line.includes(PACEMAKER_DETAIL));
  }

  #formatEnd(title: string, lines: readonly string[]): string {
    return [`--- lab ${this.#name}, ${title}`, ...lines.slice(-LINES_PER_LOG)].join(
      '\n',
    );
  }
}
