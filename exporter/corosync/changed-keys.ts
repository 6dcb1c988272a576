import { isPendingChangeMarker } from '../model/pending-changes.ts';
import type { CmapSettings } from './nodelist.ts';

/** Lists the keys, without their sections, in which two sets of running settings differ. */
export function listChangedCmapKeys(
  before: CmapSettings,
  after: CmapSettings,
): readonly string[] {
  const changed = [...before.keys(), ...after.keys()].filter(
    (key) => before.get(key) !== after.get(key),
  );
  return [...new Set(changed.map(getShortName))];
}

/**
 * Converts a cmap key to its name in corosync.conf, such as `token` for `totem.token`. The
 * exporters on other nodes expect this form, whatever their release.
 */
export function getShortName(key: string): string {
  if (/^totem\.interface\.\d+\.member\./.test(key)) return 'memberaddr';
  const name = key.slice(key.lastIndexOf('.') + 1);
  return name === '' || isPendingChangeMarker(name) ? key : name;
}
