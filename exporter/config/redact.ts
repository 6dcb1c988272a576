/** Hides the credentials in each `https://user:password@host` or `user:password@host` of a text. */
export function redactUrls(text: string): string {
  // The last @ counts, because a password can contain one.
  return text.replace(/:\S+/g, (rest) => rest.replace(/^(:\/\/|:).+@/, '$1***@'));
}
