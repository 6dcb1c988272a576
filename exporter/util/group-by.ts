/** Groups items by a key, and keeps their order. Node.js 18 lacks `Map.groupBy()`. */
export function groupBy<Item, Key>(
  items: Iterable<Item>,
  getKey: (item: Item) => Key,
): ReadonlyMap<Key, readonly [Item, ...Item[]]> {
  const groups = new Map<Key, [Item, ...Item[]]>();
  for (const item of items) {
    const key = getKey(item);
    const group = groups.get(key);
    if (group) group.push(item);
    else groups.set(key, [item]);
  }
  return groups;
}

/**
 * Groups items by key, where an item can have several keys and is listed under each of them.
 * The items keep their order, and undefined keys are skipped.
 */
export function groupByKeys<Item, Key = string>(
  items: Iterable<Item>,
  getKeys: (item: Item) => readonly (Key | undefined)[],
): ReadonlyMap<Key, readonly Item[]> {
  const groups = new Map<Key, Item[]>();
  for (const item of items) {
    for (const key of getKeys(item)) {
      if (key === undefined) continue;
      const group = groups.get(key);
      if (group) group.push(item);
      else groups.set(key, [item]);
    }
  }
  return groups;
}
