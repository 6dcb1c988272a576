import {
  COROSYNC_PID_FILE,
  type CorosyncFileAccess,
} from '../../../corosync/client.ts';
import type { KeyFileStatus } from '../../../corosync/config.ts';
import type { CmapSettings } from '../../../corosync/nodelist.ts';
import { hasChangedSinceRead } from './change-order.ts';

const DEFAULT_KEY_FILE = '/etc/corosync/authkey';

/**
 * Finds out whether the key file has changed since Corosync read it, at its start or at the
 * reload at `reloadedAt`. Only root can read the key, so this compares times. Resolves to
 * undefined if the cluster uses no key.
 */
export async function readKeyFileStatus(
  files: CorosyncFileAccess,
  settings: CmapSettings,
  reloadedAt = Number.NEGATIVE_INFINITY,
): Promise<KeyFileStatus | undefined> {
  // The defaults depend on the release, so only the settings can rule out a key.
  const fallback = settings.get('totem.secauth') === 'off' ? 'none' : undefined;
  const isOff = (key: string): boolean => (settings.get(key) ?? fallback) === 'none';
  if (isOff('totem.crypto_cipher') && isOff('totem.crypto_hash')) return undefined;
  const path = settings.get('totem.keyfile') ?? DEFAULT_KEY_FILE;
  const changedAt = await files.readChangeTime(path);
  const readAt = Math.max(await files.readChangeTime(COROSYNC_PID_FILE), reloadedAt);
  return { path, hasChanged: hasChangedSinceRead(changedAt, readAt) };
}
