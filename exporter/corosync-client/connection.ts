import type { Connection } from '../../src/connection.ts';
import { CorosyncError, CsError, csErrorName, DispatchMode } from '../../src/index.ts';
import type { Sample } from '../model/metric.ts';
import type { Metrics } from '../model/transitional.ts';
import type { CommonMethods } from './client.ts';

export const connectionNames = [
  'quorum',
  'votequorum',
  'cpg',
  'cmap',
  'cmap_stats',
] as const;
export type ConnectionName = (typeof connectionNames)[number];

export interface ConnectionsState {
  readonly connected: readonly ConnectionName[];
  readonly services: Readonly<Record<ConnectionName, ConnectionStats>>;
}

/** What happened on the connection to a service since the exporter started. */
export interface ConnectionStats {
  readonly connected: boolean;
  readonly connects: number;
  readonly dispatches: number;
  /** By the name of the result code. */
  readonly dispatchErrors: Readonly<Record<string, number>>;
  /** By the C function and the name of the result code. */
  readonly callErrors: Readonly<Record<string, Readonly<Record<string, number>>>>;
}

const RETRY = 1_000;
/** Corosync logs an error for every connection that it refuses. */
const RETRY_REFUSED = 30_000;
/**
 * Every call but cpg_iteration_next notices within two seconds that corosync is gone.
 */
const STUCK = 5_000;
const PATIENCE = 1_000;

const { CS_OK, CS_ERR_LIBRARY, CS_ERR_BAD_HANDLE } = CsError;
const { CS_ERR_ACCESS, CS_ERR_NOT_SUPPORTED, CS_ERR_NO_SPACE, CS_ERR_NO_MEMORY } =
  CsError;
/** After these results the connection is dead. */
const fatal: readonly number[] = [CS_ERR_LIBRARY, CS_ERR_BAD_HANDLE];
/** These do not go away by themselves. */
const refusals: readonly number[] = [
  CS_ERR_ACCESS,
  CS_ERR_NOT_SUPPORTED,
  CS_ERR_NO_SPACE,
  CS_ERR_NO_MEMORY,
];

/** How to use one of corosync's services. */
export interface ConnectionOptions<Conn, Event> {
  connect(): Promise<Conn>;
  /** What is done once on each new connection. */
  setUp?(connection: Conn): Promise<void> | void;
  /** Takes the events, in their order. */
  handle?(event: Event): void;
}

/**
 * One of corosync's services. Connects on first use, and again after the connection was
 * lost. Counts what happens.
 */
export class ManagedConnection<
  Conn extends Pick<Connection<Event>, CommonMethods>,
  Event,
> {
  readonly name: ConnectionName;
  readonly #options: ConnectionOptions<Conn, Event>;
  #connection: Conn | undefined;
  /** The connection that a call is using, and since when. */
  #used: { readonly connection: Conn; readonly since: number } | undefined;
  #stuck: NodeJS.Timeout | undefined;
  #retryAt = 0;
  /** Why the last attempt to connect failed: a cs_error_t, or 0. */
  failure = 0;
  /**
   * Settles when the last task is done. The libraries allow one call at a time on a
   * connection, besides dispatch.
   */
  #idle: Promise<unknown> = Promise.resolve();
  readonly #counts = {
    connects: 0,
    dispatches: 0,
    dispatchErrors: {} as Record<string, number>,
    callErrors: {} as Record<string, Record<string, number>>,
  };

  constructor(name: ConnectionName, options: ConnectionOptions<Conn, Event>) {
    this.name = name;
    this.#options = options;
  }

  get connected(): boolean {
    return this.#connection !== undefined;
  }

  /** When to connect, on the clock of performance.now(). */
  get retryAt(): number {
    return this.connected ? Number.POSITIVE_INFINITY : this.#retryAt;
  }

  /** Becomes readable when events are due. */
  get descriptor(): number | undefined {
    return this.#connection?.fdGet();
  }

  get state(): ConnectionStats {
    return { connected: this.connected, ...this.#counts };
  }

  /**
   * Runs a task on the connection, after those before it. Resolves to undefined without
   * a connection, or if a call fails.
   */
  use<T>(task: (connection: Conn) => Promise<T>): Promise<T | undefined> {
    const result = this.#idle.then(() => this.#run(task));
    this.#idle = result.catch(() => {});
    return result;
  }

  /**
   * Ends the connection if a task has waited on it for more than a second. The tasks
   * after it do nothing.
   */
  abortIfStalled(): void {
    if (this.#used === undefined || performance.now() - this.#used.since < PATIENCE)
      return;
    this.#retryAt = performance.now() + RETRY;
    this.#used.connection.endDispatch();
  }

  /** Runs the callbacks that are due. Never blocks. */
  drain(): void {
    if (this.#connection === undefined) return;
    const { code, events } = this.#connection.dispatch(DispatchMode.CS_DISPATCH_ALL);
    this.#counts.dispatches += 1;
    if (code !== CS_OK) count(this.#counts.dispatchErrors, csErrorName(code));
    if (fatal.includes(code)) this.#drop(this.#connection);
    for (const event of events) this.#options.handle?.(event);
  }

  async #run<T>(task: (connection: Conn) => Promise<T>): Promise<T | undefined> {
    let connection: Conn | undefined;
    try {
      connection = await this.#open();
      if (connection === undefined) return undefined;
      this.#used = { connection, since: performance.now() };
      return await task(connection);
    } catch (error) {
      if (!(error instanceof CorosyncError)) throw error;
      this.#counts.callErrors[error.call] ??= {};
      count(
        this.#counts.callErrors[error.call] as Record<string, number>,
        csErrorName(error.code),
      );
      if (connection !== undefined && fatal.includes(error.code))
        this.#drop(connection);
      return undefined;
    } finally {
      this.#used = undefined;
      clearTimeout(this.#stuck);
      // It died meanwhile.
      if (connection !== this.#connection) await connection?.close();
    }
  }

  async #open(): Promise<Conn | undefined> {
    if (performance.now() < this.retryAt) return this.#connection;
    this.#retryAt = performance.now() + RETRY;
    this.failure = 0;
    let connection: Conn | undefined;
    try {
      connection = await this.#options.connect();
      this.#used = { connection, since: performance.now() };
      await this.#options.setUp?.(connection);
    } catch (error) {
      if (error instanceof CorosyncError) {
        this.failure = error.code;
        if (refusals.includes(error.code))
          this.#retryAt = performance.now() + RETRY_REFUSED;
      }
      // Nobody may hang up what is closing.
      this.#used = undefined;
      await connection?.close();
      throw error;
    }
    this.#connection = connection;
    this.#counts.connects += 1;
    return connection;
  }

  /**
   * Forgets a dead connection at once, and closes it when its last call has returned.
   */
  #drop(connection: Conn): void {
    if (connection !== this.#connection) return;
    this.#connection = undefined;
    if (this.#used === undefined) return void connection.close();
    this.#stuck = setTimeout(() => {
      throw new Error(`A call to corosync's ${this.name} service never returned`);
    }, STUCK);
  }
}

function count(counts: Record<string, number>, key: string): void {
  counts[key] = (counts[key] ?? 0) + 1;
}

/** What quorum_dispatch(3) and cpg_dispatch(3) can return besides CS_OK. */
const dispatchCodes = [
  'CS_ERR_TRY_AGAIN',
  'CS_ERR_INVALID_PARAM',
  'CS_ERR_ACCESS',
  'CS_ERR_LIBRARY',
  'CS_ERR_INTERRUPT',
  'CS_ERR_NOT_SUPPORTED',
  'CS_ERR_MESSAGE_ERROR',
  'CS_ERR_NO_MEMORY',
];

export function metrics({ services }: ConnectionsState): Metrics {
  const libraries = connectionNames.map((library) => ({
    library,
    ...services[library],
  }));
  return {
    corosync_library_connected: [
      '1 if this Corosync library is connected, else 0.',
      libraries.map(({ library, connected }) => [{ library }, connected]),
    ],
    corosync_library_connects_total: [
      'Connections made to Corosync.',
      libraries.map(({ library, connects }) => [{ library }, connects]),
    ],
    corosync_dispatches_total: [
      'Times that the exporter read events from Corosync.',
      libraries.map(({ library, dispatches }) => [{ library }, dispatches]),
    ],
    corosync_dispatch_errors_total: [
      'Times that reading events failed.',
      libraries.flatMap(({ library, dispatchErrors: errors }) => {
        const codes = library === 'quorum' || library === 'cpg' ? dispatchCodes : [];
        return [...new Set([...codes, ...Object.keys(errors)])].map(
          (code): Sample => [{ library, code }, errors[code] ?? 0],
        );
      }),
    ],
    corosync_call_errors_total: [
      'Other calls to Corosync that failed.',
      libraries.flatMap(({ library, callErrors }) =>
        Object.entries(callErrors).flatMap(([call, codes]) =>
          Object.entries(codes).map(
            ([code, count]): Sample => [{ library, call, code }, count],
          ),
        ),
      ),
    ],
  };
}
