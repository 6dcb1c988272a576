import { csErrorName } from '../../src/index.ts';

/** How long failures must repeat before they are a problem. */
const LASTING_MS = 30_000;

/** A C function that has failed, and its `cs_error_t`. */
export interface IpcFailure {
  readonly call: string;
  readonly code: number;
}

/** The failed dispatches and calls of one connection since it last worked. */
export class FailureStreak {
  /** When the streak began, on the monotonic clock. */
  #startedAt: number | undefined;
  #description: string | undefined;
  #totalCount = 0;

  /** The number of failures in this streak and all earlier ones. */
  get totalCount(): number {
    return this.#totalCount;
  }

  /**
   * Names the function and the code once the failures span 30 seconds. The text then stays the
   * same, because it becomes the value of a label.
   */
  get lastingFailure(): string | undefined {
    return this.#description;
  }

  add({ call, code }: IpcFailure): void {
    this.#totalCount += 1;
    this.#startedAt ??= performance.now();
    if (performance.now() - this.#startedAt >= LASTING_MS)
      this.#description ??= `${call} returns ${csErrorName(code)}`;
  }

  end(): void {
    this.#startedAt = undefined;
    this.#description = undefined;
  }
}
