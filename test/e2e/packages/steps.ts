import { spawnSync } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';

/** Runs a command, and returns its stdout and stderr. Throws if it fails. */
export function run(command: string, ...args: string[]): string {
  const { status, stdout, stderr } = spawnSync(command, args, {
    encoding: 'utf8',
    maxBuffer: 1 << 26,
  });
  if (status !== 0)
    throw new Error(`${command} ${args.join(' ')}: ${stderr || stdout}`);
  return `${stdout}${stderr}`;
}

/**
 * Runs a named check until it neither throws nor returns false, for about a minute. Services
 * need a moment after a restart.
 */
export async function step(name: string, check: () => unknown): Promise<void> {
  for (let retries = 120; ; retries -= 1) {
    try {
      if ((await check()) !== false) return console.log(`  ok  ${name}`);
      throw new Error(`Check failed: ${name}`);
    } catch (error) {
      if (retries === 0) throw error;
    }
    await sleep(500);
  }
}

/** Throws an error that shows the text, unless the text matches. */
export function assertMatch(text: string, expected: RegExp): void {
  if (!expected.test(text)) throw new Error(`Expected ${expected}, but got: ${text}`);
}
