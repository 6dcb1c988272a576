/**
 * An invalid flag or configuration file. The program prints the message, which is always
 * one line, and exits with status 2.
 */
export class ConfigError extends Error {
  constructor(message: string) {
    super(message.replace(/\p{Cc}+ */gu, ' '));
  }
}
