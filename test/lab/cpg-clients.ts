import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { fileURLToPath } from 'node:url';
import type { Lab } from './lab.ts';
import { pollUntil } from './processes.ts';

const CLIENT = fileURLToPath(new URL('cpg-client.py', import.meta.url));

/**
 * Starts an independent CPG client on every node. Returns a function that measures the share of
 * the seconds since then in which no client's message has reached a majority within the deadline.
 */
export async function startCpgClients(
  lab: Lab,
  { deadlineSeconds = 5 } = {},
): Promise<() => number> {
  const receiverCounts = new Map<string, number>();
  const servedSeconds = new Set<number>();
  for (const { nodeid } of lab.nodes) {
    // A client exits with its Corosync, and comes back with the next one.
    const script = `while :; do python3 "$0" ${deadlineSeconds}; sleep 1; done`;
    const { stdout } = lab.spawn(nodeid, 'sh', ['-c', script, CLIENT]);
    createInterface(stdout as Readable).on('line', (message) => {
      const count = (receiverCounts.get(message) ?? 0) + 1;
      receiverCounts.set(message, count);
      if (2 * count > lab.nodes.length)
        servedSeconds.add(Number(message.split(' ')[1]));
    });
  }
  if (!(await pollUntil(() => servedSeconds.size >= 3)))
    throw new Error('The CPG clients get no messages through');
  const start = Math.ceil(Date.now() / 1000);
  return () => {
    const end = Math.floor(Date.now() / 1000) - deadlineSeconds;
    const served = [...servedSeconds].filter(
      (second) => second >= start && second < end,
    );
    return 1 - served.length / (end - start);
  };
}
