// Starts the exporter in the test process, and replaces its native bindings.
import { vi } from 'vitest';
// Loaded once, because native types cannot be declared twice in a process.
import * as bindings from '../../../src/index.ts';
import * as libc from '../../../src/libc.ts';
import type { FakeCorosync } from './fake-corosync.ts';

/** The results of the latest exporter's reads, and its function that formats them. */
let reads: { states: unknown[]; format: Formatter } | undefined;
type Formatter = (monitor: object) => () => Promise<readonly unknown[]>;

async function recordStates(): Promise<void> {
  const { ClusterMonitor } = await import(
    '../../../exporter/monitor/cluster-monitor.ts'
  );
  const exposition = await import('../../../exporter/metrics/exposition.ts');
  const { read } = ClusterMonitor.prototype;
  const states: unknown[] = [];
  reads = { states, format: exposition.createMetricsScrapeFunction };
  ClusterMonitor.prototype.read = function (options: unknown) {
    const result = read.call(this, options);
    result.then(
      (state: unknown) => states.push(state),
      () => {},
    );
    return result;
  };
}

/**
 * Formats the results of the latest exporter's reads as /metrics, one after another, and also
 * with an empty registry. Long scenarios are sampled.
 */
export async function* formatWithAndWithoutCache(): AsyncGenerator<[string, string]> {
  if (reads === undefined) return;
  const { states, format } = reads;
  let state: unknown;
  const createScraper = () => {
    const scrape = format({ read: async () => state, recordMetricErrors: () => {} });
    return async () => (await scrape()).join('').replace(/^(process|nodejs)_.*/gm, '');
  };
  const scrapeWithCache = createScraper();
  const step = Math.ceil(states.length / 8);
  for (let i = (states.length - 1) % step; i < states.length; i += step) {
    state = states[i];
    yield [await scrapeWithCache(), await createScraper()()];
  }
}

/** Runs a fresh copy of the exporter in this process, and resolves when it listens. */
export async function startExporter(
  corosync: FakeCorosync,
  args: readonly string[],
): Promise<void> {
  corosync.createError = (call, code) => new bindings.CorosyncError(call, code);
  vi.resetModules();
  vi.doMock('../../../src/index.ts', () => ({
    ...bindings,
    checkLibraries: () => {},
    Quorum: { connect: () => corosync.connectQuorum() },
    Votequorum: { connect: () => corosync.connectVotequorum() },
    FlowControl: { connect: async () => ({ isHoldingRequests: false, close() {} }) },
    Cpg: { connect: () => corosync.connectCpg() },
    Cmap: { connect: (map?: number) => corosync.connectCmap(map) },
  }));
  vi.doMock('../../../src/libc.ts', () => ({
    ...libc,
    pollReadable: (fds: number[], timeoutMs: number) =>
      corosync.pollReadable(fds, timeoutMs),
    // The descriptors of the fake Corosync are not real.
    shutdownSocket: () => {},
    returnLargeBlocks: () => {},
    exitImmediately: (status: number) => {
      throw new Error(`The exporter exited with status ${status}`);
    },
  }));
  await recordStates();
  vi.stubEnv('STATE_DIRECTORY', '/var/lib/corosync-exporter');
  const { argv } = process;
  process.argv = ['node', 'corosync-exporter', ...args];
  // The exporter's handlers for signals and exceptions must not outlive it.
  const handlers = (['on', 'once'] as const).map((name) =>
    vi.spyOn(process, name).mockReturnValue(process),
  );
  try {
    await import('../../../exporter/main.ts');
  } finally {
    process.argv = argv;
    for (const handler of handlers) handler.mockRestore();
  }
}
