import { redactUrls } from './redact.ts';

/**
 * An invalid flag or configuration file. The program prints the message, which is always
 * one line, and exits with status 2. The message omits the password of any URL that it quotes.
 */
export class ConfigError extends Error {
  constructor(message: string) {
    super(redactUrls(message).replace(/\p{Cc}+ */gu, ' '));
  }
}
