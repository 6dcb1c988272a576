/** Whether a value from a file, or from another program, is what it should be. */
export type Validator = (value: unknown) => boolean;

export const isString: Validator = (value) => typeof value === 'string';
export const isBoolean: Validator = (value) => typeof value === 'boolean';
export const isListOf =
  (check: Validator): Validator =>
  (value) =>
    Array.isArray(value) && value.every(check);
export const isStringList = isListOf(isString);
export const isNumberList = isListOf(Number.isFinite);

/** Empty if the text is not JSON. */
export function parseJsonObject(text: string): Readonly<Record<string, unknown>> {
  try {
    return Object(JSON.parse(text));
  } catch {
    return {};
  }
}
