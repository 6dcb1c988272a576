import { type ExecFileException, execFile } from 'node:child_process';
import { access, constants } from 'node:fs/promises';
import { type RebootVerdict, SAFE } from '../../../model/reboot.ts';
import { describeUnchecked } from '../../../model/reboot-check.ts';
import { explainForeignControl } from '../../../util/root-only.ts';
import { sh } from '../../../util/shell.ts';
import { truncate } from '../../../util/text.ts';
import { DOCS_URL } from '../../../util/version.ts';
import { CLEAN_ENVIRONMENT } from './environment.ts';
import type { RebootCheck } from './plan.ts';

const TIMEOUT_MS = 30_000;
const MAX_REASON_LENGTH = 300;
const RUNBOOK = `${DOCS_URL}/runbooks.md#a-reboot-check-refuses`;

/** Replacements for the defaults of `runCheck()`, for tests. */
export interface CheckOptions {
  readonly timeoutMs?: number;
  readonly trustedUid?: number;
}

/** Runs a check, unless a user other than root can change it. It never rejects. */
export async function runCheck(
  check: RebootCheck,
  { timeoutMs = TIMEOUT_MS, trustedUid }: CheckOptions = {},
): Promise<RebootVerdict> {
  const { path, resource, node } = check;
  const subject = `Do not reboot ${node}. The check of ${resource}`;
  const unproven = [describeUnchecked(resource, node)];
  const obstacle = await explainObstacle(path, trustedUid);
  if (obstacle !== undefined)
    return {
      kind: 'unknown',
      code: 'RebootCheckNotRun',
      reason: `${subject} was not run, because ${obstacle}.`,
      permanent: true,
      nextStep: `${sh`namei -l ${path}`}   # the file must be executable, and only root may own or write each entry`,
      unproven,
    };

  const { error, stdout } = await execute(check, timeoutMs);
  if (error === null) return SAFE;
  // The clients of databases can quote a password on stderr, so it is never shown.
  const [firstLine = ''] = stdout.trim().split('\n');
  const line = truncate(firstLine.trim(), MAX_REASON_LENGTH).replace(/\.$/, '');
  const nextStep = `${formatCommand(check)}   # repeats the check, and shows its errors. See ${RUNBOOK}`;
  // A shell exits with 2 after a syntax error, but prints nothing on stdout.
  if (line !== '' && (error.code === 1 || error.code === 2))
    return {
      kind: 'harmful',
      code: 'RebootCheckRefused',
      reason: `${subject} refuses: ${line}.`,
      permanent: error.code === 2,
      nextStep,
    };
  const ending = describeEnding(error, timeoutMs);
  return {
    kind: 'unknown',
    code: 'RebootCheckNoAnswer',
    reason: `${subject} has no answer (${ending})${line && `: ${line}`}.`,
    permanent: false,
    nextStep,
    unproven,
  };
}

async function explainObstacle(
  path: string,
  trustedUid: number | undefined,
): Promise<string | undefined> {
  try {
    await access(path, constants.X_OK);
    return await explainForeignControl(path, trustedUid);
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    return `${path} cannot be executed (${code ?? message})`;
  }
}

const getVariables = ({ node, peers, primaries }: RebootCheck) => ({
  NODE: node,
  PEERS: peers.join(' '),
  PRIMARY: primaries.join(' '),
});

function formatCommand(check: RebootCheck): string {
  const { NODE, PEERS, PRIMARY } = getVariables(check);
  return sh`NODE=${NODE} PEERS=${PEERS} PRIMARY=${PRIMARY} ${check.path} ${check.resource}`;
}

function execute(
  check: RebootCheck,
  timeoutMs: number,
): Promise<{ error: ExecFileException | null; stdout: string }> {
  // timeout(1) also kills the children of the check, even after this command was interrupted.
  // setsid(1) withholds root's terminal from the database's user, who could type into it.
  const args = [
    'timeout',
    '--signal=KILL',
    `${timeoutMs / 1000}`,
    check.path,
    check.resource,
  ];
  const options = {
    cwd: '/',
    env: { ...CLEAN_ENVIRONMENT, ...getVariables(check) },
    // A child that has left the process group can keep stdout open.
    timeout: timeoutMs + 1_000,
  };
  return new Promise((resolve) => {
    execFile('setsid', args, options, (error, stdout) =>
      resolve({ error, stdout }),
    ).stdin?.end();
  });
}

function describeEnding(
  { code, signal }: ExecFileException,
  timeoutMs: number,
): string {
  if (signal === 'SIGKILL') return `killed; its timeout is ${timeoutMs / 1000} s`;
  return typeof code === 'number' ? `exit status ${code}` : `${code ?? signal}`;
}
