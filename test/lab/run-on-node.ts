import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { deserialize, serialize } from 'node:v8';
import type * as Library from '../../src/index.ts';
import type { Lab } from './lab.ts';
import {
  collectOutput,
  PIPED_SPAWN_OPTIONS,
  pollUntil,
  WAIT_TIMEOUT_MS,
} from './processes.ts';

const LIBRARY_PATH = fileURLToPath(new URL('../../dist/src/index.js', import.meta.url));

const RUNNER_SCRIPT = `
import { writeFileSync } from 'node:fs';
import { deserialize, serialize } from 'node:v8';
const library = await import(process.argv[1]);
globalThis.ready = () => writeFileSync('/run/ready', '');
const task = (0, eval)('(' + process.argv[2] + ')');
const result = await task(library, ...deserialize(Buffer.from(process.argv[3], 'base64')));
process.stdout.write(serialize(result).toString('base64'));
`;

declare global {
  /** Signals the test that a function on a node is ready. It exists only in such a function. */
  var ready: () => void;
}

/** Waits until a function that `runOnNode` has started calls `ready()`. */
export async function waitUntilReady(lab: Lab, nodeid: number): Promise<void> {
  const file = join(lab.node(nodeid).runDir, 'ready');
  if (!(await pollUntil(() => existsSync(file))))
    throw new Error(`node${nodeid} is not ready`);
  rmSync(file);
}

/**
 * Runs a function in a new process on a node, with the Corosync bindings as its first
 * argument. The function is passed as source text, so it can use only its arguments and the
 * globals of Node.js.
 */
export async function runOnNode<Args extends unknown[], Result>(
  lab: Lab,
  nodeid: number,
  task: (library: typeof Library, ...args: Args) => Promise<Result>,
  ...args: Args
): Promise<Result> {
  const input = [LIBRARY_PATH, String(task), serialize(args).toString('base64')];
  const { code, stdout, stderr } = await collectOutput(
    lab.spawn(
      nodeid,
      process.execPath,
      ['--input-type=module', '-e', RUNNER_SCRIPT, ...input],
      PIPED_SPAWN_OPTIONS,
    ),
    WAIT_TIMEOUT_MS,
  );
  if (code !== 0) throw new Error(`exit status ${code}: ${stderr}`);
  return deserialize(Buffer.from(stdout, 'base64'));
}
