import { open, rename } from 'node:fs/promises';
import { dirname } from 'node:path';
import { log } from '../util/log.ts';

/** The file is written anew when it has grown by so much. */
const ROOM = 512 * 1024;

/** A file that has each record before the node can be reset. */
export class Journal {
  /** Settles when the disk has everything; undefined if it has. */
  writing: Promise<void> | undefined;
  readonly #file: string;
  readonly #all: () => readonly object[];
  #queue = '';
  /** The first write makes a new file. */
  #room = 0;
  #hasFailed = false;

  /** `all` returns the records for a new file. */
  constructor(file: string, all: () => readonly object[]) {
    this.#file = file;
    this.#all = all;
  }

  write(record: object): void {
    this.#queue += lineOf(record);
    this.writing ??= this.#flush();
  }

  /** The file has what is not true any more. */
  renew(): void {
    this.#room = 0;
    this.write({});
  }

  async #flush(): Promise<void> {
    while (this.#queue) {
      const text = this.#queue;
      this.#queue = '';
      this.#room -= text.length;
      try {
        await (this.#room > 0 ? save(this.#file, 'a', text) : this.#replace());
        this.#hasFailed = false;
      } catch (error) {
        if (!this.#hasFailed)
          log.warn(
            'Cannot write the event history; new events will be lost on restart',
            {
              error: (error as Error).message,
            },
          );
        this.#hasFailed = true;
        // What is missing on the disk is written with everything else.
        this.#room = 0;
      }
    }
    this.writing = undefined;
  }

  async #replace(): Promise<void> {
    const draft = `${this.#file}.new`;
    this.#room = ROOM;
    await save(draft, 'w', this.#all().map(lineOf).join(''));
    await rename(draft, this.#file);
    await save(dirname(draft), 'r');
  }
}

/** A line that a power cut left incomplete does not spoil the next one. */
const lineOf = (record: object): string => `\n${JSON.stringify(record)}`;

async function save(path: string, flags: string, text?: string): Promise<void> {
  const file = await open(path, flags, 0o640);
  try {
    if (text) await file.writeFile(text);
    await file.sync();
  } finally {
    await file.close();
  }
}
