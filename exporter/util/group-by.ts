/** Calls `Map.groupBy()`, and returns a type that knows that no group is empty. */
export const groupBy = <Item, Key>(
  items: Iterable<Item>,
  getKey: (item: Item) => Key,
): ReadonlyMap<Key, readonly [Item, ...Item[]]> =>
  Map.groupBy(items, (item) => getKey(item)) as Map<Key, [Item, ...Item[]]>;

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
      if (key !== undefined) groups.getOrInsertComputed(key, () => []).push(item);
    }
  }
  return groups;
}
