import { setTimeout as sleep } from 'node:timers/promises';
import type { Lab } from '../lab/lab.ts';
import { type CommandResult, collectOutput } from '../lab/processes.ts';
import { MAX_LAG_BYTES, POSTGRES_ADDRESS, POSTGRES_BIN } from './postgres-server.ts';

const INTERVAL_MS = 1_000;
/** A commit that takes longer counts as hanging. */
const TIMEOUT_SECONDS = 5;
const LIST_REPLICAS = `select 'replicas ' || coalesce(string_agg(application_name, ' '), '') from pg_stat_replication
  where state = 'streaming' and pg_current_wal_lsn() - write_lsn <= ${MAX_LAG_BYTES}`;

/** What became of one commit. */
export interface Attempt {
  readonly startedAt: number;
  readonly isConfirmed: boolean;
  /** The nodes that replicate, according to the primary. Undefined if no primary has answered. */
  readonly replicas?: readonly string[] | undefined;
}

/** Commits one row each second through the address, from outside the cluster. */
export class PostgresClient {
  lastAttempt: Attempt = { startedAt: 0, isConfirmed: false };
  readonly #lab: Lab;
  #confirmedRows: number[] = [];
  #isRunning = true;
  readonly #ended: Promise<void>;

  constructor(lab: Lab) {
    this.#lab = lab;
    this.#ended = this.#commitRepeatedly();
  }

  async stop(): Promise<void> {
    this.#isRunning = false;
    await this.#ended;
  }

  /** Counts the confirmed rows that the primary lacks, each row only once. Undefined if it does not answer. */
  async countLostRows(): Promise<number | undefined> {
    const confirmed = [...this.#confirmedRows];
    const { code, stdout } = await this.#run('select n from beats');
    if (code !== 0) return undefined;
    const present = new Set(stdout.split('\n').map(Number));
    const lost = new Set(confirmed.filter((row) => !present.has(row)));
    this.#confirmedRows = this.#confirmedRows.filter((row) => !lost.has(row));
    return lost.size;
  }

  async #commitRepeatedly(): Promise<void> {
    for (let row = 1; this.#isRunning; row++) {
      const startedAt = Date.now();
      const { code, stdout } = await this.#run(
        LIST_REPLICAS,
        `insert into beats values (${row})`,
      );
      if (code === 0) this.#confirmedRows.push(row);
      const replicas = /^replicas (.*)/.exec(stdout)?.[1]?.split(' ').filter(Boolean);
      this.lastAttempt = { startedAt, isConfirmed: code === 0, replicas };
      await sleep(Math.max(0, startedAt + INTERVAL_MS - Date.now()));
    }
  }

  #run(...statements: readonly string[]): Promise<CommandResult> {
    return collectOutput(
      this.#lab.spawnOutside('timeout', [
        `${TIMEOUT_SECONDS}`,
        `${POSTGRES_BIN}/psql`,
        `host=${POSTGRES_ADDRESS} user=postgres connect_timeout=2`,
        '--no-psqlrc',
        '--no-align',
        '--tuples-only',
        ...statements.map((each) => `--command=${each}`),
      ]),
    );
  }
}
