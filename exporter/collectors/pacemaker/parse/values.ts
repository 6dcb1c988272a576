import type { XmlAttributeValue } from './xml.ts';

// The spellings of booleans, roles, scores, times and texts in Pacemaker's XML.

/** The number that Pacemaker uses for INFINITY in scores and fail counts. */
export const SCORE_INFINITY = 1_000_000;

/** Converts a Pacemaker score, such as `100` or `-INFINITY`, to a number. */
export const parseScore = (score: XmlAttributeValue): number =>
  Number(`${score}`.replace(/infinity/i, `${SCORE_INFINITY}`));

/** Whether a boolean attribute in crm_mon's output is true. */
export const isCrmMonTrue = (value: XmlAttributeValue): boolean => value === 'true';

/** Whether a duration such as `15s` or `0` is set, and is not zero. */
export const isNonZeroDuration = (value: XmlAttributeValue): boolean =>
  /[1-9]/.test(value ?? '');

const SECONDS_PER_UNIT: ReadonlyMap<string, number> = new Map([
  ['ms', 0.001],
  ['msec', 0.001],
  ['', 1],
  ['s', 1],
  ['sec', 1],
  ['m', 60],
  ['min', 60],
  ['h', 3600],
  ['hr', 3600],
]);

/**
 * Converts a duration such as `90`, `15s` or `2min` to seconds. Undefined for a negative
 * value, and for other notations, such as ISO 8601.
 */
export function parsePacemakerDurationSeconds(
  value: XmlAttributeValue,
): number | undefined {
  const [, count, unit = ''] =
    /^\s*(\d+)\s*([a-z]*)$/.exec(value?.toLowerCase() ?? '') ?? [];
  const factor = SECONDS_PER_UNIT.get(unit);
  return count === undefined || factor === undefined
    ? undefined
    : Number(count) * factor;
}

function createKeywordTest(
  ...keywords: string[]
): (value: XmlAttributeValue) => boolean {
  const accepted = new Set(keywords);
  return (value) => accepted.has(value?.toLowerCase() ?? '');
}

/** Whether a value in the CIB is one of Pacemaker's spellings of true. */
export const isCibTrue = createKeywordTest('true', 'yes', 'on', 'y', '1');

/** Whether a value in the CIB is one of Pacemaker's spellings of false. */
export const isCibFalse = createKeywordTest('false', 'no', 'off', 'n', '0');

/** Whether a value is the promoted role (`Master` in Pacemaker 2.0) or the promote action. */
export const isPromotedRole = createKeywordTest('promoted', 'master', 'promote');

/** Whether a value is the unpromoted role (`Slave` in Pacemaker 2.0). */
export const isUnpromotedRole = createKeywordTest('unpromoted', 'slave');

/**
 * Parses a time in crm_mon's output, such as `Mon Dec 21 18:36:07 2026` or `2026-12-21
 * 18:35:39Z`, to Unix time in milliseconds, and anything else to 0. Times are in UTC, because
 * pacemaker-status runs crm_mon in that time zone.
 */
export function parseTime(text: XmlAttributeValue): number {
  const hasTimeZone = /Z$|[+-]\d\d:?\d\d$/.test(`${text}`);
  return Date.parse(hasTimeZone ? `${text}` : `${text} UTC`) || 0;
}

const CHARACTERS_BY_ENTITY: ReadonlyMap<string, string> = new Map([
  ['&lt;', '<'],
  ['&gt;', '>'],
  ['&quot;', '"'],
  ['&apos;', "'"],
  ['&amp;', '&'],
]);

const MAX_CODE_POINT = 0x10_ffff;

/**
 * Returns an agent's exit reason, with spaces for control characters. crm_mon escapes it twice,
 * and the XML parser decodes it once. Since Pacemaker 2.1.8, a tab is escaped too, as `&#x09;`.
 */
export const parseExitReason = (text: string): string =>
  text
    .replace(/&(?:[a-z]+|#\d+|#x[\da-fA-F]+);/g, decodeReference)
    .replace(/\p{Cc}/gu, ' ');

/** Decodes `&amp;`, `&#9;` or `&#x09;`. A reference that names no character stays as it is. */
function decodeReference(reference: string): string {
  if (!reference.startsWith('&#'))
    return CHARACTERS_BY_ENTITY.get(reference) ?? reference;
  // The leading zero turns `x09` into a hexadecimal number.
  const codePoint = Number(`0${reference.slice(2, -1)}`);
  if (codePoint > MAX_CODE_POINT) return reference;
  const character = String.fromCodePoint(codePoint);
  return /\p{Surrogate}/u.test(character) ? reference : character;
}
