import { isPendingChangeMarker } from '../model/pending-changes.ts';
import type { CmapSettings } from './nodelist.ts';

/**
 * Lists the keys, without their sections, in which two sets of running settings differ. A node
 * that was added or removed changes none.
 */
export function listChangedCmapKeys(
  before: CmapSettings,
  after: CmapSettings,
): readonly string[] {
  const [old, current] = [keyByNodeId(before), keyByNodeId(after)];
  const isInBoth = (key: string): boolean => {
    const [node] = NODE_PREFIX.exec(key) ?? [];
    return !node || [old, current].every((each) => each.has(`${node}nodeid`));
  };
  const changed = [...old.keys(), ...current.keys()].filter(
    (key) => old.get(key) !== current.get(key) && isInBoth(key),
  );
  return [...new Set(changed.map(getShortName))];
}

const NODE_PREFIX = /^nodelist\.node\.\d+\./;

/** Numbers the entries of the nodelist by node ID, because a removal shifts their positions. */
function keyByNodeId(settings: CmapSettings): CmapSettings {
  const renumber = (prefix: string): string =>
    `nodelist.node.${settings.get(`${prefix}nodeid`)}.`;
  return new Map(
    Array.from(settings, ([key, value]) => [key.replace(NODE_PREFIX, renumber), value]),
  );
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
