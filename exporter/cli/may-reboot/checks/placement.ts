import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { parsePacemakerStatus } from '../../../collectors/pacemaker/parse/crm-mon.ts';
import type { PacemakerState } from '../../../collectors/pacemaker/state.ts';
import { CLEAN_ENVIRONMENT } from './environment.ts';

const TIMEOUT_MS = 15_000;
const MAX_OUTPUT_BYTES = 8 * 1024 * 1024;

/** Where Pacemaker runs its resources. */
export interface Placement extends Pick<PacemakerState, 'nodes' | 'resources'> {
  /** Pacemaker's name for this node. */
  readonly localNode: string;
}

/**
 * Asks Pacemaker itself. The checks run as root, and send passwords to these nodes, so neither
 * the exporter nor a peer may name them. Resolves to undefined if Pacemaker does not answer.
 */
export async function readPlacement(): Promise<Placement | undefined> {
  try {
    const [name, xml] = await Promise.all([
      run('crm_node', '--name'),
      run('crm_mon', '--output-as=xml', '--inactive'),
    ]);
    const localNode = name.trim();
    const state = parsePacemakerStatus(xml);
    return state?.nodes.some((node) => node.name === localNode)
      ? { localNode, nodes: state.nodes, resources: state.resources }
      : undefined;
  } catch {
    return undefined;
  }
}

async function run(program: string, ...args: readonly string[]): Promise<string> {
  const { stdout } = await promisify(execFile)(program, args, {
    env: CLEAN_ENVIRONMENT,
    timeout: TIMEOUT_MS,
    killSignal: 'SIGKILL',
    maxBuffer: MAX_OUTPUT_BYTES,
  });
  return stdout;
}
