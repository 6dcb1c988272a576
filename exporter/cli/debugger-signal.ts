import { setImmediate } from 'node:timers/promises';

/** The flags of Node.js with which a developer opens the debugger on purpose. */
const INSPECT_FLAG = /--inspect(-brk|-wait)?(?![\w-])/;

/**
 * Ignores SIGUSR1, which log rotation often sends. By default, Node.js then opens its debugger,
 * through which every local user could run code with the exporter's access to Corosync.
 */
export async function ignoreDebuggerSignal(): Promise<void> {
  // The flag --disable-sigusr1 does not fit into the first line of main.ts.
  process.on('SIGUSR1', () => {});
  const nodeFlags = [...process.execArgv, process.env.NODE_OPTIONS].join(' ');
  if (!process.features.inspector || INSPECT_FLAG.test(nodeFlags)) return;
  // The signal can have arrived while Node.js was loading the program. Node.js then opens the
  // debugger at once, and again when the event loop next polls for I/O. It always polls between
  // two consecutive immediates.
  await setImmediate();
  await setImmediate();
  const inspector = await import('node:inspector');
  if (inspector.url() !== undefined) inspector.close();
}
