import { stat } from 'node:fs/promises';
import { isDrbdMissingAfterReboot } from './drbd-module.ts';
import type { CmapSettings } from './nodelist.ts';
import { DRBD_MODULE, QDEVICE_CERTIFICATES } from './pending-changes.ts';

/**
 * Lists what a restart would change apart from corosync.conf: the certificates of the
 * quorum device, and the DRBD module.
 */
export async function findChangedFiles(): Promise<readonly string[]> {
  // Only root may open these directories, but any user can read their modification time.
  const certificatesChangedAt = await readModificationTime(
    '/etc/corosync/qdevice/net/nssdb',
  );
  const qdeviceStartedAt = await readModificationTime('/run/corosync-qdevice');
  return [
    ...(certificatesChangedAt > qdeviceStartedAt ? [QDEVICE_CERTIFICATES] : []),
    ...((await isDrbdMissingAfterReboot()) ? [DRBD_MODULE] : []),
  ];
}

/** Resolves to NaN for a missing file, so that every comparison is false. */
const readModificationTime = (path: string): Promise<number> =>
  stat(path).then(
    ({ mtimeMs }) => mtimeMs,
    () => Number.NaN,
  );

/** Keys and sections that affect only the local node, or have another name in cmap. */
const IGNORED_TEXT =
  /^\s*(bindnetaddr|linknumber|ringnumber|memberaddr|key|ip_dscp|nodeid)\s*:.*|\b(logging|system|uidgid|resources|nozzle)\s*\{([^{}]|\{[^{}]*\})*\}/gm;
/** The lines of a `node` section that Corosync uses. */
const NODE_SETTING_LINE = /^\s*(name|quorum_votes|ring\d_addr)\s*:.*/gm;
/** The cmap keys whose removal from the file would change Corosync after a restart. */
const KEY_FROM_FILE =
  /^totem\.(?!key$|ip_dscp|nodeid|interface)|^quorum\.(?!cancel)|\.(name|quorum_votes|ring\d_addr)$/;

/** Lists the keys in which the text of corosync.conf differs from the running settings. */
export function findConfigDrift(
  fileText: string,
  settings: CmapSettings,
): readonly string[] {
  const fileLines = listSettingLines(fileText);
  const toLine = ([key, value]: [string, string]) => `${stripSection(key)}: ${value}`;
  const runningLines = [...settings].map(toLine);
  const expectedLines = [...settings]
    .filter(([key]) => KEY_FROM_FILE.test(key))
    .map(toLine);
  const changedLines = [
    ...fileLines.filter((line) => !runningLines.includes(line)),
    ...expectedLines.filter((line) => !fileLines.includes(line)),
  ];
  return [...new Set(changedLines.map((line) => line.replace(/:.*/, '')))];
}

/** Lists the keys, without their sections, in which two sets of running settings differ. */
export function listChangedKeys(
  before: CmapSettings,
  after: CmapSettings,
): readonly string[] {
  const changed = [...before.keys(), ...after.keys()].filter(
    (key) => before.get(key) !== after.get(key),
  );
  return [...new Set(changed.map(stripSection))];
}

const stripSection = (key: string): string => key.slice(key.lastIndexOf('.') + 1);

/** Returns the relevant settings of corosync.conf as `key: value`, without their sections. */
function listSettingLines(fileText: string): readonly string[] {
  const text = fileText
    .replace(/^\s*#.*/gm, '')
    .replace(IGNORED_TEXT, '')
    // Operators can add keys of their own to a node.
    .replace(
      /\bnode\s*\{[^}]*\}/g,
      (section) => `${section.match(NODE_SETTING_LINE)?.join('\n')}`,
    );
  return Array.from(
    text.matchAll(/^\s*(\w+)\s*:\s*(.*?)\s*$/gm),
    ([, key, value]) => `${key}: ${value}`,
  );
}
