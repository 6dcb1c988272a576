/**
 * Runs event handlers and other steps so that an exception ends neither the process nor the
 * steps that follow. A step counts as failing from its exception until it next succeeds,
 * because the data that it maintains may be incomplete until then.
 */
export class NamedStepExceptionGuard {
  readonly #errorsByStep = new Map<string, unknown>();
  readonly #onError: (error: unknown) => void;

  /** Creates a guard that passes each exception to `onError`, normally to log it. */
  constructor(onError: (error: unknown) => void) {
    this.#onError = onError;
  }

  /** The last exception of each step that is failing. */
  get errors(): readonly unknown[] {
    return [...this.#errorsByStep.values()];
  }

  /** Whether the last run of a step threw an exception. */
  isFailing(step: string): boolean {
    return this.#errorsByStep.has(step);
  }

  /** Runs a step. Returns its result, or undefined if it throws. */
  run<T>(step: string, task: () => T): T | undefined {
    try {
      const result = task();
      this.#errorsByStep.delete(step);
      return result;
    } catch (error) {
      this.#errorsByStep.set(step, error);
      this.#onError(error);
      return undefined;
    }
  }
}
