import { readdir, readFile, stat } from 'node:fs/promises';
import { release } from 'node:os';
import type { CmapSettings } from './nodelist.ts';

/** What else a restart would change: `certificates` of the quorum device, or `drbd`. */
export async function findChangedFiles(): Promise<readonly string[]> {
  // Only root may open these folders, but everybody sees when they have changed.
  const certificates = await changedAt('/etc/corosync/qdevice/net/nssdb');
  const start = await changedAt('/run/corosync-qdevice');
  const unread = certificates > start ? ['certificates'] : [];
  return (await losesDrbd()) ? [...unread, 'drbd'] : unread;
}

const changedAt = (path: string): Promise<number> =>
  stat(path).then(
    ({ mtimeMs }) => mtimeMs,
    () => Number.NaN,
  );

/** Whether DRBD runs, and would not after a reboot. */
async function losesDrbd(): Promise<boolean> {
  try {
    await stat('/sys/module/drbd');
    const kernels = await readdir('/lib/modules');
    const inOrder = new Intl.Collator('en', { numeric: true }).compare;
    const newest = kernels.sort(inOrder).at(-1);
    if (newest === release()) return false;
    const [now = '', next = ''] = await Promise.all(
      [release(), newest].map((kernel) =>
        readFile(`/lib/modules/${kernel}/modules.dep`, 'utf8'),
      ),
    );
    return lacksDrbd(now, next);
  } catch {
    return false;
  }
}

/**
 * The modules of the next kernel lack DRBD, or have only the old one of Linux itself.
 * Both texts are a modules.dep.
 */
export function lacksDrbd(now: string, next: string): boolean {
  const find = (text: string) => /^[^:\n]*\bdrbd\.ko/m.exec(text)?.[0];
  const [old, found] = [find(now), find(next)];
  const isOwn = old !== undefined && !old.startsWith('kernel/');
  return old !== undefined && (!found || (isOwn && found.startsWith('kernel/')));
}

/** What matters on this node only, or is called something else in cmap. */
const ignored =
  /^\s*(bindnetaddr|linknumber|ringnumber|memberaddr|key|ip_dscp|nodeid)\s*:.*|\b(logging|system|uidgid|resources|nozzle)\s*\{([^{}]|\{[^{}]*\})*\}/gm;
const ofNode = /^\s*(name|quorum_votes|ring\d_addr)\s*:.*/gm;
/** What a restart would change if it is not in the file any more. */
const kept =
  /^totem\.(?!key$|ip_dscp|nodeid|interface)|^quorum\.(?!cancel)|\.(name|quorum_votes|ring\d_addr)$/;

/** The settings that this text of corosync.conf would change. */
export function findConfigDrift(
  file: string,
  settings: CmapSettings,
): readonly string[] {
  const text = file
    .replace(/^\s*#.*/gm, '')
    .replace(ignored, '')
    // Somebody can give a node other keys, for his own use.
    .replace(/\bnode\s*\{[^}]*\}/g, (node) => `${node.match(ofNode)?.join('\n')}`);
  const next = Array.from(
    text.matchAll(/^\s*(\w+)\s*:\s*(.*?)\s*$/gm),
    ([, name, value]) => `${name}: ${value}`,
  );
  const toLine = ([key, value]: [string, string]) =>
    `${key.replace(/.*\./, '')}: ${value}`;
  const now = [...settings].map(toLine);
  const gone = [...settings].filter(([key]) => kept.test(key)).map(toLine);
  const changed = [
    ...next.filter((line) => !now.includes(line)),
    ...gone.filter((line) => !next.includes(line)),
  ];
  return [...new Set(changed.map((line) => line.replace(/:.*/, '')))];
}
