import { Lab } from '../../test/lab/lab.ts';
import { readLoggedRings } from '../../test/lab/traffic.ts';

/** Runs a measurement on a new cluster with two links, and removes the cluster. */
export async function withCluster(
  nodes: number,
  measure: (lab: Lab) => Promise<string[]>,
): Promise<string[]> {
  const lab = await Lab.up({
    nodes,
    links: 2,
    // The other clusters on the machine can delay the token.
    configure: (text) => text.replace('version: 2', '$&\n  token: 8000'),
  });
  try {
    return await measure(lab);
  } finally {
    await lab.down();
  }
}

/** Runs a task, and throws if the membership has changed meanwhile. */
export async function withStableMembership<Result>(
  lab: Lab,
  task: () => Promise<Result>,
): Promise<Result> {
  const ringCount = readLoggedRings(lab, 1).count;
  const result = await task();
  if (readLoggedRings(lab, 1).count !== ringCount)
    throw new Error('The membership changed during the measurement');
  return result;
}
