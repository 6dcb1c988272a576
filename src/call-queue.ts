/** Runs asynchronous calls one at a time, in the order in which they were made. */
export class CallQueue {
  /** Resolves when the last call has ended. Undefined while no call is running. */
  #end: Promise<unknown> | undefined;

  /** Starts a call at once, or when the earlier ones have succeeded or failed. */
  async run<T>(call: () => Promise<T>): Promise<T> {
    const result = this.#end ? this.#end.then(call) : call();
    const end = result.catch(() => {});
    this.#end = end;
    try {
      return await result;
    } finally {
      if (this.#end === end) this.#end = undefined;
    }
  }
}
