import { execFile } from 'node:child_process';

/** Without the first, `ceph` hangs if there is no quorum; without the second, if there is no manager. */
const TIMEOUT_FLAGS = ['--connect-timeout', '10', '--rados-mon-op-timeout', '10'];
/** `ceph osd dump` prints about 1 KB per OSD, and more during a recovery. */
const MAX_OUTPUT_BYTES = 64 * 1024 * 1024;
const MAX_MESSAGE_LENGTH = 200;

/** The outcome of one `ceph` command. */
export interface CephResult {
  readonly stdout: string;
  /** Why the command failed, as a clause without a final period. Undefined on success. */
  readonly failure: string | undefined;
}

/** Runs `ceph` with these arguments. It never rejects. */
export type CephRunner = (...args: string[]) => Promise<CephResult>;

/** Creates a runner whose commands together take at most `timeoutMs`, counted from now. */
export function createCephRunner(program: string, timeoutMs: number): CephRunner {
  const until = performance.now() + timeoutMs;
  return (...args) =>
    new Promise((resolve) => {
      const options = {
        // A timeout of 0 would mean none.
        timeout: Math.max(1, Math.ceil(until - performance.now())),
        killSignal: 'SIGKILL',
        maxBuffer: MAX_OUTPUT_BYTES,
      } as const;
      execFile(
        program,
        [...TIMEOUT_FLAGS, ...args],
        options,
        (error, stdout, stderr) => {
          if (error === null) resolve({ stdout, failure: undefined });
          else if (error.killed) resolve({ stdout, failure: 'no answer in time' });
          else if (error.code === 'ENOENT')
            resolve({ stdout, failure: 'the ceph command was not found' });
          else
            resolve({
              stdout,
              failure:
                extractMessage(stderr) || `exit status ${error.code ?? error.signal}`,
            });
        },
      );
    });
}

/** `ceph` prints its log first, and the reason last. */
function extractMessage(stderr: string): string {
  const lastLine = stderr.trim().split('\n').at(-1) ?? '';
  return lastLine.slice(0, MAX_MESSAGE_LENGTH).replace(/\.$/, '');
}
