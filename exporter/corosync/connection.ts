import type { Connection } from '../../src/connection.ts';
import { CorosyncError, CsError, csErrorName, DispatchMode } from '../../src/index.ts';
import { log } from '../util/log.ts';
import type { CommonConnectionMethodName } from './client.ts';
import { FailureStreak } from './failure-streak.ts';
import { awaitOrAbandonCall } from './hung-calls.ts';
import { type IpcEvent, logDispatchedEvents, logFailedCall } from './ipc-log.ts';

/** The values of the label `library`: one for each IPC connection that has metrics. */
export const connectionNames = [
  'quorum',
  'votequorum',
  'cpg',
  'cmap',
  'cmap_stats',
] as const;

/** The name of one of the exporter's IPC connections to Corosync. */
export type ConnectionName = (typeof connectionNames)[number];

/** The part of a snapshot that describes the exporter's IPC connections to Corosync. */
export interface IpcConnectionsState {
  /** The connections that are open now. */
  readonly connected: readonly ConnectionName[];
  /** The connections whose events cannot be read now. `cpg` includes that of the reboot lock. */
  readonly failingDispatches?: readonly ConnectionName[];
  readonly connectionStats: Readonly<Record<ConnectionName, ConnectionStats>>;
}

/** Counters for the connection to one Corosync service, since the exporter started. */
export interface ConnectionStats {
  readonly connected: boolean;
  readonly connects: number;
  readonly dispatches: number;
  /** Failed dispatch calls, by the name of the result code. */
  readonly dispatchErrors: Readonly<Record<string, number>>;
  /** Other failed calls, by the C function and then by the name of the result code. */
  readonly callErrors: Readonly<Record<string, Readonly<Record<string, number>>>>;
}

/** How a `ReconnectingIpcConnection` connects to its Corosync service and handles its events. */
export interface IpcConnectionCallbacks<Conn, Event> {
  connect(): Promise<Conn>;
  /** Corosync can run without this service, so a failure to connect is no fault. */
  readonly isOptional?: boolean;
  /**
   * Prepares each new connection. It runs once, before the connection is used for any other
   * request.
   */
  setUp?(connection: Conn): Promise<void> | void;
  /**
   * Receives the dispatched events, in order. `heldBackMs` says for how long the dispatches had
   * been failing, if they had.
   */
  handle?(event: Event, heldBackMs: number | undefined): void;
}

const RECONNECT_DELAY_MS = 1_000;
/**
 * The wait before reconnecting after Corosync has refused a connection. It is longer than the
 * usual delay, because Corosync logs an error for each refusal.
 */
const REFUSED_RECONNECT_DELAY_MS = 30_000;
/**
 * How long a request to Corosync must have been running before `abortIfStalled()` shuts its
 * connection down.
 */
const STALL_TIMEOUT_MS = 1_000;

/** Result codes after which the connection is dead. */
const FATAL_CODES: ReadonlySet<number> = new Set([
  CsError.CS_ERR_LIBRARY,
  CsError.CS_ERR_BAD_HANDLE,
]);
/** Result codes of a connection attempt that a quick retry would not change. */
const REFUSAL_CODES: ReadonlySet<number> = new Set([
  CsError.CS_ERR_ACCESS,
  CsError.CS_ERR_NOT_SUPPORTED,
  CsError.CS_ERR_NO_SPACE,
  CsError.CS_ERR_NO_MEMORY,
]);
/**
 * Result codes of a connection attempt that are no fault of the library. Corosync is busy or
 * lacks the service, or `CorosyncConnectionFailed` reports them.
 */
const UNAVAILABLE_CODES: ReadonlySet<number> = new Set([
  ...REFUSAL_CODES,
  CsError.CS_ERR_NOT_EXIST,
  CsError.CS_ERR_TRY_AGAIN,
]);

/**
 * An IPC connection to one Corosync service. It connects on first use, reconnects after a
 * failure, runs one call at a time, and counts calls that fail.
 */
export class ReconnectingIpcConnection<
  Conn extends Pick<Connection<Event>, CommonConnectionMethodName>,
  Event extends IpcEvent,
> {
  readonly name: ConnectionName;
  readonly failures = new FailureStreak();
  readonly #options: IpcConnectionCallbacks<Conn, Event>;
  #connection: Conn | undefined;
  /**
   * The connection on which a callback passed to `use()` is now running, and when that
   * callback started.
   */
  #activeTask: { readonly connection: Conn; readonly startedAt: number } | undefined;
  /** Limits the wait for the running task, once its connection is dead. */
  #limitWaitForTask: (() => void) | undefined;
  #retryAt = 0;
  #connectErrorCode: number | undefined;
  /**
   * The end of the queue of callbacks passed to `use()`: it settles when the last one is
   * done. The library orders single calls, but a callback also needs its connection to stay.
   */
  #queue: Promise<unknown> = Promise.resolve();
  #connects = 0;
  #dispatches = 0;
  #lastDispatchCode: number = CsError.CS_OK;
  /** Since when the dispatches on the open connection have failed, on the monotonic clock. */
  #dispatchFailingSince: number | undefined;
  #dispatchErrors: ConnectionStats['dispatchErrors'] = {};
  #callErrors: ConnectionStats['callErrors'] = {};

  constructor(name: ConnectionName, options: IpcConnectionCallbacks<Conn, Event>) {
    this.name = name;
    this.#options = options;
  }

  get connected(): boolean {
    return this.#connection !== undefined;
  }

  /** The `cs_error_t` of the last connection attempt, if it failed. */
  get connectErrorCode(): number | undefined {
    return this.#connectErrorCode;
  }

  /** Whether the last dispatch on the open connection has failed, so that events can be queued. */
  get hasDispatchFailed(): boolean {
    return this.#dispatchFailingSince !== undefined;
  }

  /** Whether the events cannot be read, or the calls keep failing. */
  get isFailing(): boolean {
    return this.hasDispatchFailed || this.failures.lastingFailure !== undefined;
  }

  /** Whether the last attempt to connect or to dispatch has failed, and is yet to be repeated. */
  get awaitsRetry(): boolean {
    return !this.connected || this.#lastDispatchCode !== CsError.CS_OK;
  }

  /** The earliest time for the next connection attempt, on the monotonic clock. */
  get retryAt(): number {
    return this.connected ? Number.POSITIVE_INFINITY : this.#retryAt;
  }

  /** The file descriptor that becomes readable when events are queued. */
  get descriptor(): number | undefined {
    return this.#connection?.fdGet();
  }

  get stats(): ConnectionStats {
    return {
      connected: this.connected,
      connects: this.#connects,
      dispatches: this.#dispatches,
      dispatchErrors: this.#dispatchErrors,
      callErrors: this.#callErrors,
    };
  }

  /**
   * Runs a task on the connection, after all earlier tasks. Resolves to undefined if there
   * is no connection, or if a call to Corosync fails or is abandoned.
   */
  use<T>(task: (connection: Conn) => Promise<T>): Promise<T | undefined> {
    const result = this.#queue.then(() => this.#runOrAbandon(task));
    this.#queue = result.catch(() => {});
    return result;
  }

  /** Connects, unless the connection is open or it is too early for another attempt. */
  async connect(): Promise<void> {
    await this.use(async () => {});
  }

  /**
   * Shuts the connection down if a callback passed to `use()` has been waiting for Corosync
   * for more than a second. The `use()` calls queued behind it resolve to undefined.
   */
  abortIfStalled(): void {
    const task = this.#activeTask;
    if (!task || performance.now() - task.startedAt < STALL_TIMEOUT_MS) return;
    this.#retryAt = performance.now() + RECONNECT_DELAY_MS;
    log.debug('Ending a connection whose call is stalled', { library: this.name });
    task.connection.endDispatch();
  }

  /** Dispatches all queued events to the handler. It never blocks. */
  drain(): void {
    if (this.#connection) this.#dispatch(this.#connection, { isDead: false });
  }

  #dispatch(connection: Conn, { isDead }: { isDead: boolean }): void {
    const { code, events } = connection.dispatch(DispatchMode.CS_DISPATCH_ALL);
    this.#dispatches += 1;
    logDispatchedEvents(this.name, events);
    const failingSince = this.#dispatchFailingSince;
    const heldBackMs =
      failingSince === undefined ? undefined : performance.now() - failingSince;
    this.#noteDispatchResult(code);
    if (isDead || FATAL_CODES.has(code)) this.#drop(connection);
    for (const event of events) this.#options.handle?.(event, heldBackMs);
  }

  #noteDispatchResult(code: number): void {
    this.#lastDispatchCode = code;
    if (code === CsError.CS_OK) {
      this.#dispatchFailingSince = undefined;
      return;
    }
    this.#dispatchFailingSince ??= performance.now();
    log.debug('Dispatch failed', { library: this.name, code: csErrorName(code) });
    this.#dispatchErrors = addError(this.#dispatchErrors, code);
    const service = this.name === 'cmap_stats' ? 'cmap' : this.name;
    this.failures.add({ call: `${service}_dispatch`, code });
  }

  #runOrAbandon<T>(task: (connection: Conn) => Promise<T>): Promise<T | undefined> {
    return new Promise((resolve, reject) => {
      const result = this.#run(task);
      result.then(resolve, reject);
      this.#limitWaitForTask = () =>
        void awaitOrAbandonCall(this.name, result).then(() => resolve(undefined));
    });
  }

  async #run<T>(task: (connection: Conn) => Promise<T>): Promise<T | undefined> {
    let connection: Conn | undefined;
    try {
      connection = await this.#open();
      if (connection === undefined) return undefined;
      this.#activeTask = { connection, startedAt: performance.now() };
      return await task(connection);
    } catch (error) {
      if (!(error instanceof CorosyncError)) throw error;
      logFailedCall(this.name, error);
      this.#countCallError(error);
      const isUnavailable =
        !connection && (this.#options.isOptional || UNAVAILABLE_CODES.has(error.code));
      if (isUnavailable) this.failures.end();
      else this.failures.add(error);
      // A last dispatch handles the events that the library still delivers, and counts its
      // result code, as if the poll loop had been the first to notice the failure.
      if (connection && connection === this.#connection && FATAL_CODES.has(error.code))
        this.#dispatch(connection, { isDead: true });
      return undefined;
    } finally {
      if (connection === this.#connection) this.#activeTask = undefined;
      // The connection was dropped while the task was using it.
      else await connection?.close();
    }
  }

  async #open(): Promise<Conn | undefined> {
    if (performance.now() < this.retryAt) return this.#connection;
    this.#retryAt = performance.now() + RECONNECT_DELAY_MS;
    this.#connectErrorCode = undefined;
    log.debug('Connecting to Corosync', { library: this.name });
    let connection: Conn | undefined;
    try {
      connection = await this.#options.connect();
      this.#activeTask = { connection, startedAt: performance.now() };
      await this.#options.setUp?.(connection);
    } catch (error) {
      if (error instanceof CorosyncError) {
        this.#connectErrorCode = error.code;
        if (REFUSAL_CODES.has(error.code))
          this.#retryAt = performance.now() + REFUSED_RECONNECT_DELAY_MS;
      }
      // abortIfStalled() must not touch a connection that is being closed.
      this.#activeTask = undefined;
      await connection?.close();
      throw error;
    }
    this.#connection = connection;
    this.#connects += 1;
    log.debug('Connected to Corosync', { library: this.name });
    return connection;
  }

  /** Forgets a dead connection at once, and closes it when its last call has returned. */
  #drop(connection: Conn): void {
    this.#connection = undefined;
    this.#dispatchFailingSince = undefined;
    if (this.#activeTask === undefined) void connection.close();
    else this.#limitWaitForTask?.();
    this.#activeTask = undefined;
  }

  #countCallError({ call, code }: CorosyncError): void {
    this.#callErrors = {
      ...this.#callErrors,
      [call]: addError(this.#callErrors[call] ?? {}, code),
    };
  }
}

/** Returns new counters, because earlier snapshots hold the old ones. */
function addError(
  counts: Readonly<Record<string, number>>,
  code: number,
): Readonly<Record<string, number>> {
  const name = csErrorName(code);
  return { ...counts, [name]: (counts[name] ?? 0) + 1 };
}
