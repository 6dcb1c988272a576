/** Checks that a value from a file or from another program has the expected type. */
export type Validator = (value: unknown) => boolean;

/** Whether a value is a string. */
export const isString: Validator = (value) => typeof value === 'string';

/** Whether a value is a boolean. */
export const isBoolean: Validator = (value) => typeof value === 'boolean';

/** Creates a validator for arrays whose elements all pass the given validator. */
export const isListOf =
  (isElement: Validator): Validator =>
  (value) =>
    Array.isArray(value) && value.every(isElement);

/** Whether a value is an array of strings. */
export const isStringList = isListOf(isString);

/** Whether a value is an array of finite numbers. */
export const isNumberList = isListOf(Number.isFinite);

/** Parses a JSON object. Text that is not valid JSON yields an empty object. */
export function parseJsonObject(text: string): Readonly<Record<string, unknown>> {
  try {
    return Object(JSON.parse(text));
  } catch {
    return {};
  }
}

/**
 * Whether a value is a time in milliseconds since the epoch, before the year 5000. `Date` can
 * still represent it after a clock offset or a duration has been added.
 */
export const isTimestampMs: Validator = (value) =>
  typeof value === 'number' && Math.abs(value) < 1e14;

/** Whether a value is a duration in milliseconds, from 0 to about 30 years. */
export const isDurationMs: Validator = (value) =>
  typeof value === 'number' && value >= 0 && value < 1e12;
