/** Joins words as "a, b and c". More than four become "a, b, c and 2 others". */
export function formatList(words: readonly string[]): string {
  const shown =
    words.length > 4 ? [...words.slice(0, 3), `${words.length - 3} others`] : words;
  return shown.length < 2
    ? shown.join()
    : `${shown.slice(0, -1).join(', ')} and ${shown.at(-1)}`;
}

/** Joins words and appends the matching verb: "node1 is", "node1 and node2 are". */
export const formatListWithIsOrAre = (words: readonly string[]): string =>
  `${formatList(words)} ${words.length === 1 ? 'is' : 'are'}`;

/** Appends an "s" to a noun unless the count is 1. */
export const pluralize = (noun: string, count: number): string =>
  count === 1 ? noun : `${noun}s`;

/** Cuts a text to at most `length` UTF-16 code units, but never within a character. */
export const truncate = (text: string, length: number): string =>
  text.slice(0, length).replace(/\p{Surrogate}$/u, '');

/** Replaces each `{name}` in a template with the value of that name. */
export const fillTemplate = (
  template: string,
  getValue: (name: string) => string,
): string => template.replace(/\{(\w+)\}/g, (_, name: string) => getValue(name));

/** Makes the first character of a text upper case. */
export const capitalize = (text: string): string =>
  text.replace(/^./, (first) => first.toUpperCase());
