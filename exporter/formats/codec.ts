// Declares how the types of the model are stored and sent. Each field has one row, with its key
// and the codec of its value. A field without a row, or with a codec of another type, does not
// compile.

import { isDeepStrictEqual } from 'node:util';
import {
  isBoolean,
  isDurationMs,
  isNumberList,
  isString,
  isStringList,
  isTimestampMs,
  type Validator,
} from '../util/validate.ts';

/** The result of decoding a malformed value. */
export const INVALID: unique symbol = Symbol('invalid');

/** In place of a key: the keys of this field's value are part of the surrounding object. */
export const INLINE: unique symbol = Symbol('inline');

/** Converts a value to and from its form in JSON. A missing key is undefined there. */
export interface Codec<Value> {
  readonly encode: (value: Value) => unknown;
  /** Accepts any input, which can come from another process or a damaged file. */
  readonly decode: (json: unknown) => Value | typeof INVALID;
}

/**
 * The row of each field of a type, in the order in which the keys are written. A row is a key
 * and a codec, or only the codec if the key is the name of the field.
 */
export type Rows<Value> = {
  readonly [Name in keyof Required<Value>]:
    | Codec<Value[Name]>
    | readonly [key: string | typeof INLINE, codec: Codec<Value[Name]>];
};

/** The rows of a type whose keys are the names of its fields. */
export type RowsWithoutKeys<Value> = {
  readonly [Name in keyof Required<Value>]: Codec<Value[Name]>;
};

type JsonObject = Record<string, unknown>;

const isObject = (json: unknown): json is JsonObject =>
  typeof json === 'object' && json !== null;

/** Declares a value that is written as it is, and that must pass a test when it is read. */
export const checked = <Value>(isValid: Validator): Codec<Value> => ({
  encode: (value) => value,
  decode: (json) => (isValid(json) ? (json as Value) : INVALID),
});

/** Any string. */
export const STRING: Codec<string> = checked(isString);
/** An array of strings. */
export const STRINGS: Codec<readonly string[]> = checked(isStringList);
/** `true` or `false`. */
export const BOOLEAN: Codec<boolean> = checked(isBoolean);
/** A whole number. */
export const INTEGER: Codec<number> = checked(Number.isInteger);
/** A finite number. */
export const NUMBER: Codec<number> = checked(Number.isFinite);
/** An array of finite numbers. */
export const NUMBERS: Codec<readonly number[]> = checked(isNumberList);
/** A time in milliseconds since the epoch. */
export const TIMESTAMP_MS: Codec<number> = checked(isTimestampMs);
/** A duration in milliseconds, which is not negative. */
export const DURATION_MS: Codec<number> = checked(isDurationMs);

/** Declares a value from a fixed set. */
export const oneOf = <const Value>(...values: readonly Value[]): Codec<Value> =>
  checked((json) => values.includes(json as Value));

/** Declares a field that is not written, and that always has this value when it is read. */
export const implied = <const Value>(value: Value): Codec<Value> => ({
  encode: () => undefined,
  decode: () => value,
});

/** Allows a value to be missing. */
export const optional = <Value>(codec: Codec<Value>): Codec<Value | undefined> => ({
  encode: (value) => (value === undefined ? undefined : codec.encode(value)),
  decode: (json) => (json === undefined ? undefined : codec.decode(json)),
});

/** Declares an optional value that is dropped if it is malformed, without invalidating its object. */
export const lenient = <Value>(codec: Codec<Value>): Codec<Value | undefined> => ({
  encode: optional(codec).encode,
  decode: (json) => decodeIfValid(codec, json),
});

/** Reads a missing value as `fallback`. */
export const withDefault = <Value>(
  fallback: NoInfer<Value>,
  { encode, decode }: Codec<Value>,
): Codec<Value> => ({
  encode,
  decode: (json) => (json === undefined ? fallback : decode(json)),
});

/** Like `withDefault`, but also omits a value that equals `fallback`. */
export const omittingDefault = <Value>(
  fallback: NoInfer<Value>,
  codec: Codec<Value>,
): Codec<Value> => ({
  encode: (value) =>
    isDeepStrictEqual(value, fallback) ? undefined : codec.encode(value),
  decode: withDefault(fallback, codec).decode,
});

/** Declares an array. One malformed element invalidates it. */
export const listOf = <Value>({
  encode,
  decode,
}: Codec<Value>): Codec<readonly Value[]> => ({
  encode: (values) => values.map(encode),
  decode(json) {
    if (!Array.isArray(json)) return INVALID;
    const values = json.map(decode);
    return values.includes(INVALID) ? INVALID : (values as Value[]);
  },
});

/** Declares an array whose malformed elements are skipped. */
export const lenientListOf = <Value>({
  encode,
  decode,
}: Codec<Value>): Codec<readonly Value[]> => ({
  encode: (values) => values.map(encode),
  decode: (json) =>
    Array.isArray(json)
      ? json.map(decode).filter((value): value is Value => value !== INVALID)
      : INVALID,
});

/** Declares an object that maps keys, such as node IDs, to values of one type. */
export const recordOf = <Value>(
  { encode, decode }: Codec<Value>,
  keyPattern?: RegExp,
): Codec<Readonly<Record<string, Value>>> => ({
  encode: (record) =>
    Object.fromEntries(
      Object.entries(record).map(([key, value]) => [key, encode(value)]),
    ),
  decode(json) {
    if (!isObject(json) || Array.isArray(json)) return INVALID;
    let record = json;
    for (const key of Object.keys(json)) {
      const value = decode(json[key]);
      if (value === INVALID || keyPattern?.test(key) === false) return INVALID;
      // Most values need no conversion, and then the object needs no copy.
      if (value === json[key]) continue;
      if (record === json) record = { ...json };
      record[key] = value;
    }
    return record as Record<string, Value>;
  },
});

/** Declares an object. Unknown keys are dropped, because a later version may add some. */
export function objectOf<Value>(declaration: NoInfer<Rows<Value>>): Codec<Value> {
  const rows = listRows(declaration);
  return {
    encode(value) {
      const json: JsonObject = {};
      for (const { name, key, encode } of rows) {
        const encoded = encode((value as JsonObject)[name]);
        if (key === INLINE) Object.assign(json, encoded);
        else if (encoded !== undefined) json[key] = encoded;
      }
      return json;
    },
    decode: createObjectDecoder<Value>(rows),
  };
}

/**
 * Most keys are optional and missing, and looking for each of them would double the time. So the
 * decoder visits the keys that are present, and knows in advance what a missing one means.
 */
function createObjectDecoder<Value>(rows: readonly Row[]): Codec<Value>['decode'] {
  const inlineRows = rows.filter(({ key }) => key === INLINE);
  const rowsByKey = new Map<unknown, Row & { readonly isRequired: boolean }>();
  const defaults: JsonObject = {};
  let requiredCount = 0;
  for (const row of rows.filter(({ key }) => key !== INLINE)) {
    const fallback = row.decode(undefined);
    rowsByKey.set(row.key, { ...row, isRequired: fallback === INVALID });
    if (fallback === INVALID) requiredCount += 1;
    else if (fallback !== undefined) defaults[row.name] = fallback;
  }
  return (json) => {
    if (!isObject(json)) return INVALID;
    const value = { ...defaults };
    let missingCount = requiredCount;
    for (const key in json) {
      const row = rowsByKey.get(key);
      if (row === undefined) continue;
      const decoded = row.decode(json[key]);
      if (decoded === INVALID) return INVALID;
      if (row.isRequired) missingCount -= 1;
      value[row.name] = decoded;
    }
    if (missingCount > 0) return INVALID;
    for (const { name, decode } of inlineRows) {
      value[name] = decode(json);
      if (value[name] === INVALID) return INVALID;
    }
    return value as Value;
  };
}

/** Declares an object that is only validated. It keeps its unknown keys, and their order. */
export function unchangedObjectOf<Value>(
  declaration: RowsWithoutKeys<Value>,
): Codec<Value> {
  const rows = listRows(declaration);
  return checked(
    (json) =>
      isObject(json) &&
      rows.every(({ name, decode }) => decode(json[name]) !== INVALID),
  );
}

/** Decodes a value. Returns undefined if it is malformed. */
export function decodeIfValid<Value>(
  { decode }: Pick<Codec<Value>, 'decode'>,
  json: unknown,
): Value | undefined {
  const value = decode(json);
  return value === INVALID ? undefined : value;
}

/** The codec of each member of a union, by its `kind`. */
export type CodecsByKind<Union extends { readonly kind: string }> = {
  readonly [Kind in Union['kind']]: Codec<Extract<Union, { readonly kind: Kind }>>;
};

/** Encodes a member of a union with the codec of its kind. */
export const encodeByKind = <Union extends { readonly kind: string }>(
  codecs: CodecsByKind<Union>,
  value: Union,
): unknown => codecs[value.kind as Union['kind']].encode(value as never);

/** Decodes a value with the first codec that accepts it. Returns undefined if none does. */
export function decodeFirstValid<Value>(
  codecs: readonly Pick<Codec<Value>, 'decode'>[],
  json: unknown,
): Value | undefined {
  for (const { decode } of codecs) {
    const value = decode(json);
    if (value !== INVALID) return value;
  }
  return undefined;
}

interface Row extends Codec<unknown> {
  readonly name: string;
  readonly key: string | typeof INLINE;
}

const listRows = (declaration: object): readonly Row[] =>
  Object.entries(declaration).map(([name, row]) => {
    const [key, { encode, decode }] = Array.isArray(row) ? row : [name, row];
    return { name, key, encode, decode };
  });
