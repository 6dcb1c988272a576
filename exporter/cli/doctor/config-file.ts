import { access, constants, stat } from 'node:fs/promises';
import { COROSYNC_CONF_PATH } from '../../collectors/corosync/checks/commands.ts';
import { ConfigPathFinder } from '../../collectors/corosync/config/config-path.ts';
import { sh } from '../../util/shell.ts';
import type { DoctorTestResult } from './findings.ts';

/** Returns the `doctor` note for a corosync.conf that the exporter cannot check. */
export async function explainUnknownConfigFile(): Promise<DoctorTestResult> {
  const [cause, command] = await findCause(await new ConfigPathFinder().find());
  return {
    level: 'note',
    text: 'corosync.conf is not checked for unapplied changes',
    details: [`Cause: ${cause}.`, `Next step: ${command}`],
  };
}

async function findCause(path?: string): Promise<[cause: string, command: string]> {
  if (path === undefined)
    return [
      'its path is unknown',
      'pgrep -a corosync   # it must run as root, and its option -c needs an absolute path',
    ];
  try {
    await stat(path);
    await access(path, constants.R_OK);
    return ['it is not a regular file of at most 1 MiB', sh`ls -l ${path}`];
  } catch (error) {
    const { code, syscall } = error as NodeJS.ErrnoException;
    if (syscall === 'access')
      return [`the exporter may not read ${path}`, suggestReadAccess(path)];
    return [
      `the exporter cannot find ${path} (${code})`,
      code === 'ENOENT'
        ? sh`ls -l ${path}   # in a container, use --volume=/etc/corosync:/etc/corosync:ro`
        : sh`namei -l ${path}   # the exporter needs the permission x on each directory`,
    ];
  }
}

/**
 * The file can contain the key, so only the exporter's group gets access. Another path than the
 * default comes from a command line, which a local user can fake with a setuid program.
 */
function suggestReadAccess(path: string): string {
  const gid = String(process.getgid?.());
  return path === COROSYNC_CONF_PATH
    ? sh`chgrp ${gid} ${path} && chmod g=r ${path}`
    : `${sh`ls -l ${path}`}   # if this is Corosync's file, let group ${gid} read it`;
}
