import koffi from 'koffi';
import { hasFunction, lazily, openLibrary, type Pointer } from './ffi.ts';

/** The room for a ucontext_t, which has 968 bytes. */
const CONTEXT_SIZE = 1024;
/** The offsets of uc_link, uc_stack.ss_sp and uc_stack.ss_size, in words of 64 bits. */
const [UC_LINK, SS_SP, SS_SIZE] = [1, 2, 4];
/** Only `*_dispatch` needs a large stack, and it is never chained. */
const STACK_SIZE = 256 << 10;
/** The room for the words that makecontext(3) writes to the top of a stack. */
const STACK_TOP_SIZE = 128;

/** The arguments of a chained call: integers and pointers. */
export type ChainedArguments = readonly [bigint, bigint, bigint, bigint, bigint];

/**
 * Calls a C function many times in one job of Node's thread pool, which costs much less than
 * a job for each call. Each call is a context of makecontext(3), whose `uc_link` is the next
 * one. The return values are lost.
 */
export class CallChain {
  readonly #function: Pointer;
  readonly #calls: readonly {
    readonly context: Pointer;
    readonly args: ChainedArguments;
  }[];
  /** The contexts of the calls, that of the pool's thread, and then the stack. */
  readonly #words: BigUint64Array;
  readonly #threadContext: Pointer;

  /** Check `isSupported` first. The memory that `calls` point to must outlive the chain. */
  constructor(function_: Pointer, calls: readonly ChainedArguments[]) {
    const contextsSize = (calls.length + 1) * CONTEXT_SIZE;
    this.#function = function_;
    this.#words = new BigUint64Array((contextsSize + STACK_SIZE) / 8);
    const start = koffi.address(this.#words);
    this.#threadContext = start + BigInt(calls.length * CONTEXT_SIZE);
    this.#calls = calls.map((args, i) => {
      const context = start + BigInt(i * CONTEXT_SIZE);
      native().getcontext(context);
      this.#setField(i, SS_SP, start + BigInt(contextsSize));
      // The calls share one stack. Each starts below those that have yet to run.
      this.#setField(
        i,
        SS_SIZE,
        BigInt(STACK_SIZE - (calls.length - i) * STACK_TOP_SIZE),
      );
      return { context, args };
    });
  }

  /** musl lacks these functions, and glibc documents 64-bit arguments only for x86-64. */
  static get isSupported(): boolean {
    return support().isSupported;
  }

  /** Makes the first `count` calls, in order. One run must end before the next starts. */
  run(count: number): Promise<void> {
    const { makecontext, swapcontext } = native();
    let next = this.#threadContext;
    for (let i = count - 1; i >= 0; i -= 1) {
      const call = this.#calls[i];
      if (call === undefined) throw new RangeError(`The chain has no call ${i}`);
      this.#setField(i, UC_LINK, next);
      makecontext(call.context, this.#function, call.args.length, ...call.args);
      next = call.context;
    }
    return new Promise((resolve, reject) => {
      // The callback keeps the memory from being collected while the thread uses it.
      swapcontext.async(this.#threadContext, next, (error: unknown) =>
        this.#words && error ? reject(error) : resolve(),
      );
    });
  }

  #setField(call: number, field: number, value: bigint): void {
    this.#words[(call * CONTEXT_SIZE) / 8 + field] = value;
  }
}

const support = lazily(() => ({
  isSupported:
    process.arch === 'x64' && hasFunction(openLibrary(null), 'gnu_get_libc_version'),
}));

// ucontext.h

const native = lazily(() => {
  const library = openLibrary(null);
  return {
    getcontext: library.func('int getcontext(void *context)'),
    // On x86-64, integers are passed to a variadic function as to any other.
    makecontext: library.func(
      'void makecontext(void *context, void *function, int count, uint64_t, uint64_t, uint64_t, uint64_t, uint64_t)',
    ),
    swapcontext: library.func('int swapcontext(void *current, void *next)'),
  };
});
