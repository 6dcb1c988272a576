import { readFileSync } from 'node:fs';
import { stat, statfs } from 'node:fs/promises';
import { commandOnNode } from '../../model/node.ts';
import { type Metrics, type Problems, warning } from '../../model/transitional.ts';
import { memoizeLast } from '../../util/memoize.ts';
import { sh } from '../../util/shell.ts';
import type { MembershipState } from './membership.ts';

export interface StateDirState extends MembershipState {
  /** Corosync can write to its folder; undefined if the exporter does not see it. */
  readonly canWrite?: boolean | undefined;
}

/**
 * Whether corosync can write to this folder; undefined if the exporter does not see it,
 * as in a container.
 */
export async function canWrite(folder: string): Promise<boolean | undefined> {
  try {
    // XFS that has shut down after an error answers statfs(), and shows no option.
    await stat(folder);
    const { bfree } = await statfs(folder);
    // A file system can hang, and /proc never does.
    return (
      bfree > 0 && !isUnwritable(folder, readFileSync('/proc/self/mountinfo', 'utf8'))
    );
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EIO' ? false : undefined;
  }
}

/**
 * The file system itself is read-only, or has shut down after an error. `mounts` is
 * /proc/self/mountinfo, see proc(5).
 */
export function isReadOnly(folder: string, mounts: string): boolean {
  let [nearest, options] = ['', ''];
  for (const line of mounts.split('\n')) {
    const fields = line.split(' ');
    const point = `${fields[4]}/`.replace('//', '/');
    // Of two mounts at the same place, the last one hides the other.
    if (!`${folder}/`.startsWith(point) || point.length < nearest.length) continue;
    // Those of the file system, not of the mount: in the service of the exporter, each
    // mount is read-only.
    [nearest, options] = [point, `${fields.at(-1)}`];
  }
  return /(^|,)(ro|emergency_ro|shutdown)(,|$)/.test(options);
}

/** A node with containers can have hundreds of mounts. */
const isUnwritable = memoizeLast(isReadOnly);

export const metrics = ({ canWrite }: StateDirState): Metrics => ({
  corosync_state_dir_writable: [
    '1 if Corosync can write to its folder, else 0. It ends with the next membership change then.',
    canWrite,
  ],
});

export function* problems({ views, configuration, localId }: StateDirState): Problems {
  const command = sh`findmnt -T ${configuration?.stateDir} -o TARGET,OPTIONS,USE%`;
  for (const node of configuration?.nodes ?? []) {
    if (views[node.id]?.canWrite !== false) continue;
    yield warning(node.name, 'cannot write to disk', {
      why: 'Corosync there ends when any node joins or leaves',
      command: commandOnNode(node, localId, command),
      needed: 'others',
    });
  }
}
