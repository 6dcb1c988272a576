/**
 * Returns a function that replaces each field of a new snapshot with that of the previous one
 * if both are equal. Code that derives something from a field can then skip its work while the
 * field is identical (`===`).
 */
export function createEqualFieldReuser<Snapshot extends object>(): (
  snapshot: Snapshot,
) => Snapshot {
  let previous: Partial<Snapshot> = {};
  return (snapshot) => {
    const result = { ...snapshot };
    for (const key in result) {
      const before = previous[key];
      if (typeof before === 'object' && isEqualData(before, result[key]))
        result[key] = before as Snapshot[typeof key];
    }
    previous = result;
    return result;
  };
}

/**
 * Compares arrays and plain objects by their content, including the order of the keys, and all
 * else by identity.
 */
function isEqualData(a: unknown, b: unknown): boolean {
  if (a === b) return true;
  if (Array.isArray(a) && Array.isArray(b))
    return a.length === b.length && a.every((each, i) => isEqualData(each, b[i]));
  if (!isPlainObject(a) || !isPlainObject(b)) return false;
  const keys = Object.keys(b);
  let count = 0;
  for (const key in a) {
    if (key !== keys[count++]) return false;
    if (a[key] !== b[key] && !isEqualData(a[key], b[key])) return false;
  }
  return count === keys.length;
}

const isPlainObject = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' &&
  value !== null &&
  Object.getPrototypeOf(value) === Object.prototype;
