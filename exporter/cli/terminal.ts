import { exitImmediately } from '../../src/libc.ts';

const CONTROL_CHARACTERS = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu;

/**
 * Replaces control characters, including line breaks, with escapes such as `\u001b`. Names
 * and exit reasons come from the cluster, and must not be able to control a terminal.
 */
export const escapeControlCharacters = (text: string): string =>
  text.replace(
    CONTROL_CHARACTERS,
    (character) => `\\u${character.codePointAt(0)?.toString(16).padStart(4, '0')}`,
  );

/** Writes text to stdout, and exits once all of it has been written, even to a slow pipe. */
export function printAndExit(text: string, status: number): void {
  process.stdout.write(text, () => exitImmediately(status));
}
