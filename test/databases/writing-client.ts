import { setTimeout as sleep } from 'node:timers/promises';
import type { Lab } from '../lab/lab.ts';
import { type CommandResult, collectOutput } from '../lab/processes.ts';

const INTERVAL_MS = 1_000;

/** The commands with which a client uses a database, through its address. */
export interface ClientCommands {
  /** Stores a number, and succeeds only if the database has confirmed it. */
  write(number: number): readonly string[];
  /** Prints all stored numbers, one on each line. */
  readonly read: readonly string[];
  /** Writes a megabyte or so of other data, as fast as the database takes it. */
  readonly load: readonly string[];
}

/** Writes one number each second, from outside the cluster. */
export class WritingClient {
  /** Whether a second connection writes without a pause. */
  isLoading = false;
  /** How often `load` has succeeded. */
  loadCount = 0;
  readonly #lab: Lab;
  readonly #commands: ClientCommands;
  readonly #confirmed: number[] = [];
  readonly #ended: Promise<unknown>;
  #confirmedAt = Date.now();
  #longestGapMs = 0;
  #isRunning = true;

  constructor(lab: Lab, commands: ClientCommands) {
    this.#lab = lab;
    this.#commands = commands;
    this.#ended = Promise.all([this.#writeRepeatedly(), this.#loadRepeatedly()]);
  }

  get confirmedCount(): number {
    return this.#confirmed.length;
  }

  /** Returns the longest time without a confirmed write since the last call. */
  takeLongestGapMs(): number {
    const gapMs = Math.max(this.#longestGapMs, Date.now() - this.#confirmedAt);
    this.#longestGapMs = 0;
    return gapMs;
  }

  /** Lists the confirmed numbers that the database lacks. */
  async listLostWrites(): Promise<number[]> {
    const confirmed = [...this.#confirmed];
    const { code, stdout, stderr } = await this.#run(this.#commands.read, 30);
    if (code !== 0) throw new Error(`The client cannot read: ${stderr}`);
    const present = new Set(stdout.split('\n').map(Number));
    return confirmed.filter((number) => !present.has(number));
  }

  async stop(): Promise<void> {
    this.#isRunning = false;
    await this.#ended;
  }

  async #writeRepeatedly(): Promise<void> {
    for (let number = 1; this.#isRunning; number++) {
      const startedAt = Date.now();
      if ((await this.#run(this.#commands.write(number), 5)).code === 0) {
        this.#confirmed.push(number);
        this.#longestGapMs = this.takeLongestGapMs();
        this.#confirmedAt = Date.now();
      }
      await sleep(Math.max(0, startedAt + INTERVAL_MS - Date.now()));
    }
  }

  async #loadRepeatedly(): Promise<void> {
    while (this.#isRunning) {
      if (this.isLoading && (await this.#run(this.#commands.load, 10)).code === 0)
        this.loadCount++;
      else await sleep(INTERVAL_MS);
    }
  }

  #run(command: readonly string[], seconds: number): Promise<CommandResult> {
    return collectOutput(this.#lab.spawnOutside('timeout', [`${seconds}`, ...command]));
  }
}
