import { execFile } from 'node:child_process';
import { constants } from 'node:os';
import { truncate } from '../../util/text.ts';

const { errno } = constants;

/**
 * The timeout flags for every `ceph` command. Without `--connect-timeout`, `ceph` hangs if
 * the monitors have no quorum. Without `--rados-mon-op-timeout`, it hangs if there is no Ceph
 * manager.
 */
const TIMEOUT_FLAGS = ['--connect-timeout', '10', '--rados-mon-op-timeout', '10'];
/**
 * The size limit for the output of one `ceph` command. `ceph osd dump` prints about 1 KB per
 * OSD, and more during a recovery.
 */
const MAX_OUTPUT_BYTES = 64 * 1024 * 1024;
const MAX_MESSAGE_LENGTH = 200;

/** The outcome of one `ceph` command. */
export interface CephCommandOutput {
  readonly stdout: string;
  /** Why the command failed, as a clause without a final period. Undefined on success. */
  readonly failure: string | undefined;
  /** `refused`: Ceph has said no. The others are the reasons for which it has not answered. */
  readonly cause?: 'refused' | 'noProgram' | 'noAccess' | 'other';
}

/** Runs `ceph` with these arguments. It never rejects. */
export type CephCommandRunner = (...args: string[]) => Promise<CephCommandOutput>;

/**
 * Creates a function that runs `ceph` commands. All of them share one deadline, `timeoutMs`
 * from now.
 */
export function createCephCommandRunner(
  program: string,
  timeoutMs: number,
): CephCommandRunner {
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
          else if (error.killed)
            resolve({ stdout, failure: 'no answer in time', cause: 'other' });
          else if (error.code === 'ENOENT')
            resolve({
              stdout,
              failure: 'the ceph command was not found',
              cause: 'noProgram',
            });
          else {
            const failure =
              extractMessage(stderr) || `exit status ${error.code ?? error.signal}`;
            resolve({ stdout, failure, cause: classifyFailure(error.code, failure) });
          }
        },
      );
    });
}

/**
 * Returns the reason why a `ceph` command failed: the last line of its stderr, truncated and
 * without a final period. The earlier lines are log output.
 */
function extractMessage(stderr: string): string {
  const lastLine = stderr.trim().split('\n').at(-1) ?? '';
  return truncate(lastLine, MAX_MESSAGE_LENGTH).replace(/\.$/, '');
}

function classifyFailure(
  status: unknown,
  message: string,
): 'refused' | 'noAccess' | 'other' {
  // `ceph` exits with the number of an error that the cluster has returned.
  if (status === errno.EBUSY || status === errno.EAGAIN) return 'refused';
  // Its own errors before it has connected, such as a missing keyring, all have status 1.
  return status === errno.EACCES || /\[errno (1|2|13|95)\]|conf_read_file/.test(message)
    ? 'noAccess'
    : 'other';
}
