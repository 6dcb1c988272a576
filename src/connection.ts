import { setImmediate, setTimeout as sleep } from 'node:timers/promises';
import koffi from 'koffi';
import { CallQueue } from './call-queue.ts';
import { CorosyncError, CsError } from './cs-error.ts';
import {
  bind,
  type Call,
  type NativeLibrary,
  type Out,
  type Pointer,
  type Prototype,
  type Wide,
} from './ffi.ts';
import { isServerResponding, shutdownSocket } from './libc.ts';
import { interruptSharedPoll, joinSharedPoll } from './shared-poll.ts';
import { type Dispatched, DispatchMode, type WaitOptions } from './types.ts';

declare const brand: unique symbol;
/** A handle of corosync's libraries: 64 bits that only they understand. */
export type Handle = bigint & { readonly [brand]: 'handle' };

/** The functions that every service has. */
export const callsOf = (library: NativeLibrary, service: string) => ({
  finalize: bind<[Handle]>(library, `${service}_finalize(uint64_t handle)`).code,
  dispatch: bind<[Handle, number]>(
    library,
    `${service}_dispatch(uint64_t handle, int dispatch_types)`,
  ),
  fd_get: bind<[Handle, Out<number>]>(
    library,
    `${service}_fd_get(uint64_t handle, _Out_ int *fd)`,
  ),
  context_set: bind<[Handle, bigint]>(
    library,
    `${service}_context_set(uint64_t handle, uintptr_t context)`,
  ),
  context_get: bind<[Handle, Out<Wide>]>(
    library,
    `${service}_context_get(uint64_t handle, _Out_ uintptr_t *context)`,
  ),
});
export type ServiceCalls = ReturnType<typeof callsOf>;

const {
  CS_DISPATCH_ONE,
  CS_DISPATCH_ALL,
  CS_DISPATCH_BLOCKING,
  CS_DISPATCH_ONE_NONBLOCKING,
} = DispatchMode;
const directModes: readonly number[] = [CS_DISPATCH_ALL, CS_DISPATCH_ONE_NONBLOCKING];
const waitingModes: readonly number[] = [CS_DISPATCH_ONE, CS_DISPATCH_BLOCKING];
/** libcpg does not check the mode and would wait forever. */
const invalidMode = { code: CsError.CS_ERR_INVALID_PARAM, events: [] };
/**
 * A waiting dispatch lets the event loop run after so many events. Without a limit, a flood
 * would starve the program. With one event per turn, a busy program would fall behind.
 */
const EVENTS_PER_TURN = 64;
/** How long closing waits before it probes corosync, and how long for the response. */
const PROBE_DELAY_MS = 1_000;
const PROBE_TIMEOUT_MS = 2_000;

/**
 * A connection to one of corosync's services. It runs its calls one at a time, in the order
 * in which they were made. One dispatch can run beside them.
 */
export abstract class Connection<Event> {
  protected readonly handle: Handle;
  /** Every call that can wait for corosync runs here: libqb mixes up concurrent requests. */
  protected readonly queue = new CallQueue();
  readonly #calls: ServiceCalls;
  readonly #callbacks: Callbacks<Event>;
  #dispatching = false;
  #dispatchCount = 0;
  #closed = false;

  constructor(calls: ServiceCalls, handle: Handle, callbacks: Callbacks<Event>) {
    this.#calls = calls;
    this.handle = handle;
    this.#callbacks = callbacks;
  }

  /** Runs the callbacks that are due and returns what they reported. Never waits. */
  dispatch(
    mode: typeof CS_DISPATCH_ALL | typeof CS_DISPATCH_ONE_NONBLOCKING,
  ): Dispatched<Event> {
    if (!directModes.includes(mode)) return invalidMode;
    this.#assertNotDispatching();
    return this.#dispatchNow(mode);
  }

  /**
   * Waits for callbacks until one came or, with CS_DISPATCH_BLOCKING, until the connection
   * ends. endDispatch() and close() end it earlier. With `onEvent`, events go there as they
   * come, and the promise resolves without them. An exception in `onEvent` rejects the
   * promise, and with CS_DISPATCH_BLOCKING also ends the connection.
   */
  async dispatchWaiting(
    mode: typeof CS_DISPATCH_ONE | typeof CS_DISPATCH_BLOCKING,
    onEvent?: (event: Event) => void,
    { signal }: WaitOptions = {},
  ): Promise<Dispatched<Event>> {
    if (!waitingModes.includes(mode)) return invalidMode;
    this.#assertNotDispatching();
    const events: Event[] = [];
    if (this.#closed) return { code: CsError.CS_ERR_BAD_HANDLE, events };
    const deliver = onEvent ?? ((event: Event) => events.push(event));
    this.#dispatching = true;
    try {
      for (;;) {
        const { code, events: next } = await this.#dispatchNext(signal);
        for (const event of next) deliver(event);
        if (code !== CsError.CS_OK || mode === CS_DISPATCH_ONE) return { code, events };
      }
    } catch (error) {
      // Corosync would queue the further events without a limit.
      if (mode === CS_DISPATCH_BLOCKING && !this.#closed && !signal?.aborted)
        this.endDispatch();
      throw error;
    } finally {
      this.#dispatching = false;
    }
  }

  /**
   * CS_DISPATCH_BLOCKING for `for await`. It takes an event from corosync only when the loop
   * asks for one, so leaving the loop loses none. close() ends the loop. If the connection
   * ends otherwise, it throws CorosyncError.
   */
  async *events({ signal }: WaitOptions = {}): AsyncGenerator<Event, void, undefined> {
    this.#assertNotDispatching();
    this.#dispatching = true;
    try {
      for (;;) {
        const { code, events } = await this.#dispatchNext(signal);
        yield* events;
        if (this.#closed) return;
        if (code !== CsError.CS_OK)
          throw new CorosyncError(this.#calls.dispatch.symbol, code);
      }
    } finally {
      this.#dispatching = false;
    }
  }

  /**
   * Shuts the connection down, without waiting for corosync. A waiting dispatch and the
   * unfinished calls end with CS_ERR_LIBRARY. Afterwards, it can only be closed.
   */
  endDispatch(): void {
    shutdownSocket(this.fdGet());
    if (this.#dispatching) interruptSharedPoll();
  }

  /**
   * A file descriptor that becomes readable when callbacks are due. Do not read from
   * it.
   */
  fdGet(): number {
    const fd: Out<number> = [null];
    callNow(this.#calls.fd_get, this.handle, fd);
    return fd[0] as number;
  }

  /** Stores a pointer-sized value with the handle. */
  contextSet(context: bigint): void {
    callNow(this.#calls.context_set, this.handle, context);
  }

  contextGet(): bigint {
    const context: Out<Wide> = [null];
    callNow(this.#calls.context_get, this.handle, context);
    return BigInt(context[0] as Wide);
  }

  /**
   * Ends a waiting dispatch, and frees the connection after the earlier calls, also if
   * corosync has ended it. Resolves with the result code of `*_finalize`; cpg_finalize
   * waits for corosync. Beside a waiting dispatch, it gives up on a frozen corosync with
   * CS_ERR_LIBRARY, and unread messages are lost.
   */
  close(): Promise<number> {
    if (this.#closed) return this.queue.run(async () => CsError.CS_OK);
    this.#closed = true;
    // Not endDispatch(): corosync would discard the messages that it has not read yet.
    if (this.#dispatching) interruptSharedPoll();
    return this.runClosingCall(async () => {
      const code = await this.finalize();
      this.#callbacks.release();
      return code;
    });
  }

  /** Closes the connection at the end of the scope of `await using`. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  protected finalize(): Promise<number> {
    return this.#calls.finalize(this.handle);
  }

  /** Queues a call. Beside a waiting dispatch, a frozen corosync ends it and those before it. */
  protected runClosingCall<T>(call: () => Promise<T>): Promise<T> {
    const ended = new AbortController();
    // This rejects when the call has ended, or has freed the handle.
    if (this.#dispatching) this.#endDispatchIfFrozen(ended.signal).catch(() => {});
    return this.queue.run(call).finally(() => ended.abort());
  }

  /** A timeout would also lose the messages that corosync holds back in a membership change. */
  async #endDispatchIfFrozen(signal: AbortSignal): Promise<void> {
    do await sleep(PROBE_DELAY_MS, undefined, { signal });
    while (await isServerResponding(this.fdGet(), PROBE_TIMEOUT_MS, signal));
    this.endDispatch();
  }

  #assertNotDispatching(): void {
    if (this.#dispatching)
      throw new Error('A dispatch is already waiting on this connection');
  }

  /**
   * Does what CS_DISPATCH_ONE does, but waits outside the library. There, each connection
   * would occupy a thread, whose callbacks deadlock with process.exit().
   */
  async #dispatchNext(signal: AbortSignal | undefined): Promise<Dispatched<Event>> {
    if (this.#dispatchCount % EVENTS_PER_TURN === 0) await setImmediate();
    this.#dispatchCount += 1;
    while (!this.#closed) {
      signal?.throwIfAborted();
      const result = this.#dispatchNow(CS_DISPATCH_ONE_NONBLOCKING);
      if (result.code !== CsError.CS_ERR_TRY_AGAIN) return result;
      await joinSharedPoll(this.fdGet(), signal);
    }
    return { code: CsError.CS_ERR_LIBRARY, events: [] };
  }

  #dispatchNow(mode: number): Dispatched<Event> {
    const events: Event[] = [];
    this.#callbacks.sink = (event) => events.push(event);
    const code = this.#calls.dispatch.direct(this.handle, mode);
    this.#callbacks.rethrow();
    return { code, events };
  }
}

/** For calls that never wait. */
function callNow<Args extends unknown[]>(call: Call<Args>, ...args: Args): void {
  const code = call.direct(...args);
  if (code !== CsError.CS_OK) throw new CorosyncError(call.symbol, code);
}

/**
 * The C callbacks of one connection. They copy what corosync reports, and a dispatch
 * returns it.
 */
export class Callbacks<Event> {
  sink: ((event: Event) => void) | undefined;
  #pointers: Pointer[] = [];
  #error: unknown;

  /**
   * Registers a C callback. `translate` makes an event of its arguments, which are
   * valid only until it returns.
   */
  // biome-ignore lint/suspicious/noExplicitAny: the prototype determines the types of the arguments
  register(type: Prototype, translate: (...args: any[]) => Event): Pointer {
    const callback = (...args: unknown[]) => {
      // koffi swallows exceptions in callbacks.
      try {
        this.sink?.(translate(...args));
      } catch (error) {
        this.#error ??= error;
      }
    };
    const pointer = koffi.register(callback, koffi.pointer(type));
    this.#pointers.push(pointer);
    return pointer;
  }

  /** Throws the first exception since the last call. */
  rethrow(): void {
    const error = this.#error;
    this.#error = undefined;
    if (error !== undefined) throw error;
  }

  /** Frees the slots in koffi, which has 8192 of them. */
  release(): void {
    for (const pointer of this.#pointers) koffi.unregister(pointer);
    this.#pointers = [];
  }
}

/** libqb creates handles without a lock: two at a time can break each other. */
const opening = new CallQueue();

/** Opens a connection, after those before it. If that fails, nothing is left behind. */
export async function openHandle<Event>(
  { finalize }: Pick<ServiceCalls, 'finalize'>,
  callbacks: Callbacks<Event>,
  open: (handle: Out<Wide>) => Promise<void>,
): Promise<Handle> {
  const handle: Out<Wide> = [null];
  try {
    await opening.run(() => open(handle));
  } catch (error) {
    // Some calls leave the handle open if corosync answers with an error.
    if (handle[0]) await finalize(BigInt(handle[0]) as Handle);
    callbacks.release();
    throw error;
  }
  return BigInt(handle[0] as Wide) as Handle;
}
