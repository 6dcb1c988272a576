import { lstatSync, mkdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ExporterConfig } from '../../config/config.ts';
import { log } from '../../util/log.ts';

// The demo has its own socket, so that a simulated cluster never approves a real reboot.

/**
 * Returns the directory with the control socket of this user's demo server on the configured
 * port. Undefined if there is none, or if another user could have put a socket there.
 */
export function findDemoSocketDirectory(config: ExporterConfig): string | undefined {
  const directory = getDirectory(config);
  try {
    const stats = lstatSync(directory);
    const isPrivate = stats.uid === process.getuid?.() && (stats.mode & 0o077) === 0;
    return stats.isDirectory() && isPrivate ? directory : undefined;
  } catch {
    return undefined;
  }
}

/** Creates a private directory for the demo server's control socket. Logs if that fails. */
export function createDemoSocketDirectory(config: ExporterConfig): string | undefined {
  try {
    mkdirSync(getDirectory(config), { mode: 0o700 });
  } catch {
    // An earlier demo may have left the directory, which is then verified like a new one.
  }
  const directory = findDemoSocketDirectory(config);
  if (directory === undefined)
    log.warn(
      'Cannot create a private directory, so the commands cannot reach this demo. Set TMPDIR',
      { directory: getDirectory(config) },
    );
  return directory;
}

const getDirectory = (config: ExporterConfig): string =>
  join(
    tmpdir(),
    `corosync-exporter-demo-${process.getuid?.()}-${config['web.listen-address'].port}`,
  );
