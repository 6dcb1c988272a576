import type { ChildProcess, SpawnOptions } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import type { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';

/** How long a wait lasts, unless it includes a delay of the product or of the cluster. */
export const WAIT_TIMEOUT_MS = 60_000;

/** Returns the timeout of a wait that includes such a delay, in milliseconds. */
export const allowForDelay = (delaySeconds: number): number =>
  1000 * delaySeconds + WAIT_TIMEOUT_MS;

/**
 * The pause between two attempts of a wait. Most attempts start a process, so a shorter pause
 * would take CPU time from the cluster that the test is waiting for.
 */
export const POLL_INTERVAL_MS = 250;

/** The output and exit status of a command. */
export interface CommandResult {
  /** The exit status, or null if a signal or the timeout killed the command. */
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

/** Spawn options for a child whose output is collected: pipes, and its own process group. */
export const PIPED_SPAWN_OPTIONS: SpawnOptions = {
  stdio: ['ignore', 'pipe', 'pipe'],
  detached: true,
};

/**
 * Waits for a child to exit, and returns its output. On timeout, its whole process group is
 * killed.
 */
export async function collectOutput(
  child: ChildProcess,
  timeoutMs = 300_000,
): Promise<CommandResult> {
  const timer = setTimeout(() => sendSignal(-Number(child.pid), 'SIGKILL'), timeoutMs);
  try {
    const output = [child.stdout, child.stderr].map((stream) =>
      text(stream as Readable),
    );
    const [[code], stdout = '', stderr = ''] = await Promise.all([
      once(child, 'close'),
      ...output,
    ]);
    return { code, stdout, stderr };
  } finally {
    clearTimeout(timer);
  }
}

/**
 * Polls until the condition holds. Returns false on timeout. The pauses begin short, and double
 * until they reach `intervalMs`.
 */
export async function pollUntil(
  condition: () => boolean | Promise<boolean>,
  timeoutMs = WAIT_TIMEOUT_MS,
  intervalMs = POLL_INTERVAL_MS,
): Promise<boolean> {
  const deadline = Date.now() + timeoutMs;
  for (let pauseMs = intervalMs / 8; !(await condition()); pauseMs *= 2) {
    if (Date.now() > deadline) return false;
    await sleep(Math.min(pauseMs, intervalMs));
  }
  return true;
}

/**
 * Reads the command name and start time of a process, or returns undefined if it has
 * exited. The start time distinguishes it from a later process with the same PID.
 */
export function readProcessStat(
  pid: number | undefined,
): { command: string; started: string } | undefined {
  // See proc(5): the name can contain spaces and parentheses, and the start time is the
  // 22nd field.
  const [, command, started] =
    /\((.*)\) [^ZX] (?:\S+ ){18}(\S+)/s.exec(readProcFile(`/proc/${pid}/stat`)) ?? [];
  return command === undefined || started === undefined
    ? undefined
    : { command, started };
}

/** Reads the resident memory of a process, in KiB. */
export const readResidentMemoryKib = (pid: number | undefined): number =>
  Number(/VmRSS:\s+(\d+)/.exec(readProcFile(`/proc/${pid}/status`))?.[1]);

/** Sends a signal to a process, and ignores the error if it has already exited. */
export function sendSignal(pid: number, name: NodeJS.Signals): void {
  try {
    process.kill(pid, name);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
  }
}

/** Reads a file under /proc. Returns an empty string if its process has exited. */
export function readProcFile(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}
