import { readSync, writeSync } from 'node:fs';
import type realKoffi from 'koffi';
import { CsError } from '../../src/cs-error.ts';
import { DispatchMode } from '../../src/types.ts';

// Stand-ins for Corosync's libraries. The descriptors, poll(2) and memcpy(3) are real.

// biome-ignore lint/suspicious/noExplicitAny: the C prototype determines the types of the arguments
type NativeFunction = (...args: any[]) => unknown;

/** The libraries' side of a connection. */
export class FakeHandle {
  /** The callbacks that a dispatch will run. */
  readonly pending: (() => void)[] = [];
  /** The result of every call and dispatch, unless it is CS_OK. */
  code: number = CsError.CS_OK;
  readonly fd: number;
  readonly callbacks: Record<string, NativeFunction>;

  constructor(fd: number, callbacks: Record<string, NativeFunction>) {
    this.fd = fd;
    this.callbacks = callbacks;
  }

  /** Queues a callback. Without a name, it is a fragment, which runs none. */
  push(name = '', ...args: unknown[]): void {
    this.pending.push(() => this.callbacks[name]?.(0, ...args));
    this.#makeReadable();
  }

  /** Ends the connection, as the death of Corosync does. */
  end(): void {
    this.code = CsError.CS_ERR_LIBRARY;
    this.#makeReadable();
  }

  dispatch(mode: number): number {
    if (this.code !== CsError.CS_OK) return this.code;
    const isAll = mode === DispatchMode.CS_DISPATCH_ALL;
    const due = this.pending.splice(0, isAll ? this.pending.length : 1);
    if (due.length === 0) return isAll ? CsError.CS_OK : CsError.CS_ERR_TRY_AGAIN;
    if (this.pending.length === 0) readSync(this.fd, Buffer.alloc(8));
    for (const callback of due) callback();
    return CsError.CS_OK;
  }

  #makeReadable(): void {
    writeSync(this.fd, BigUint64Array.of(1n));
  }
}

/** What the libraries have seen, and how they respond. */
export const libraries = {
  /** By the value of the handle, which starts at 1. */
  handles: new Map<number, FakeHandle>(),
  /** The calls on the thread pool, in the order in which they started. */
  calls: [] as string[],
  /** Responses by the name of the C function. They may return a promise or a result code. */
  responses: {} as Record<string, NativeFunction>,
};

/** Returns a replacement for koffi, in which a pointer is the value that it points to. */
export function createFakeKoffi(koffi: typeof realKoffi): object {
  const { handles, calls } = libraries;
  const loadLibc = () => {
    const libc = koffi.load(null);
    const shutdown = (fd: number) =>
      [...handles.values()].findLast((handle) => handle.fd === fd)?.end();
    return {
      func: (prototype: string, ...types: [string, string[]]) =>
        prototype.includes('shutdown') ? shutdown : libc.func(prototype, ...types),
    };
  };

  function call(name: string, [first, ...args]: Parameters<NativeFunction>): unknown {
    if (/^[a-z]+_(model_)?initialize/.test(name)) {
      const fd = koffi.load(null).func('int eventfd(unsigned int, int)')(0, 0);
      const callbacks = args.find((arg) => typeof arg === 'object') ?? {};
      first[0] = handles.size + 1;
      handles.set(first[0], new FakeHandle(fd, callbacks));
      return CsError.CS_OK;
    }
    const handle = handles.get(Number(first)) as FakeHandle;
    if (name.endsWith('_dispatch')) return handle.dispatch(args[0]);
    if (name.endsWith('_fd_get')) {
      args[0][0] = handle.fd;
      return CsError.CS_OK;
    }
    const { code } = handle;
    if (name.endsWith('_finalize') && !name.includes('iter'))
      handle.code = CsError.CS_ERR_BAD_HANDLE;
    return code === CsError.CS_OK ? libraries.responses[name]?.(...args) : code;
  }

  function func(prototype: string) {
    const name = /(\w+)\(/.exec(prototype)?.[1] ?? prototype;
    const async = (...args: Parameters<NativeFunction>) => {
      const done = args.pop();
      calls.push(name);
      // As on the thread pool, the library reads its arguments later.
      setImmediate(async () =>
        done(undefined, (await call(name, args)) ?? CsError.CS_OK),
      );
    };
    const direct: NativeFunction = (...args) => call(name, args);
    return Object.assign(direct, { info: { name }, async });
  }

  const same = (value: unknown) => value;
  const helpers = 'struct array pointer proto register unregister decode'.split(' ');
  return {
    ...Object.fromEntries(helpers.map((name) => [name, same])),
    config: koffi.config,
    load: (path: string | null) => (path === null ? loadLibc() : { func }),
  };
}
