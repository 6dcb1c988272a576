// The only file of the golden tests that depends on the layout of the source tree. It
// needs the entry point and the native bindings, and nothing else inside the exporter.
import { resolve } from 'node:path';
import { vi } from 'vitest';
import type { FakeCorosync } from './fake-corosync.ts';

/** The source tree under test: this repository, or the release that is being recorded. */
const root = resolve(process.env.GOLDEN_SOURCE ?? '.');

// Loaded once, because native types cannot be declared twice in a process.
const bindings = await import(`${root}/src/index.ts`);
const libc = await import(`${root}/src/libc.ts`);

/** Runs a fresh copy of the exporter in this process, and resolves when it listens. */
export async function startExporter(
  corosync: FakeCorosync,
  args: readonly string[],
): Promise<void> {
  corosync.createError = (call, code) => new bindings.CorosyncError(call, code);
  vi.resetModules();
  vi.doMock(`${root}/src/index.ts`, () => ({
    ...bindings,
    checkLibraries: () => {},
    Quorum: { connect: () => corosync.connectQuorum() },
    Votequorum: { connect: () => corosync.connectVotequorum() },
    FlowControl: { connect: async () => ({ isHoldingRequests: false, close() {} }) },
    Cpg: { connect: () => corosync.connectCpg() },
    Cmap: { connect: (map?: number) => corosync.connectCmap(map) },
  }));
  vi.doMock(`${root}/src/libc.ts`, () => ({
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
  vi.stubEnv('STATE_DIRECTORY', '/var/lib/corosync-exporter');
  const { argv } = process;
  process.argv = ['node', 'corosync-exporter', ...args];
  // The exporter's handlers for signals and exceptions must not outlive it.
  const handlers = (['on', 'once'] as const).map((name) =>
    vi.spyOn(process, name).mockReturnValue(process),
  );
  try {
    await import(`${root}/exporter/main.ts`);
  } finally {
    process.argv = argv;
    for (const handler of handlers) handler.mockRestore();
  }
}
