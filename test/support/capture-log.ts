import { Writable } from 'node:stream';
import { beforeEach } from 'vitest';

// Runs before each unit and slow test file, and shows the exporter's log only for a test that
// fails. Vitest's option `silent` covers only the console, and the logger writes to stderr.

const LOG_LINE = /^(?:<\d>)?(?:time=|\{"time":)/;

let lines: string[] = [];

/** Adds text, such as the log of a helper, to what is shown if the current test fails. */
export function captureLog(text: string | Uint8Array): void {
  lines.push(String(text));
}

// Not a spy, because tests restore those.
process.stderr.write = (text, ...rest): boolean => {
  if (!LOG_LINE.test(String(text)))
    return Writable.prototype.write.call(process.stderr, text, ...rest);
  captureLog(text);
  return true;
};

beforeEach(({ onTestFailed }) => {
  lines = [];
  onTestFailed(() => {
    if (lines.length > 0) console.error(lines.join(''));
  });
});
