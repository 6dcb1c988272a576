import { readFileSync } from 'node:fs';

/** The heading of a table of keys in docs/api.md. */
export type ApiSection = 'Status' | 'History' | 'Check result' | 'Failing check';

const TIME = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$/;

/** Returns the documented type of each key in a section of docs/api.md, by its path. */
export function readDocumentedTypes(section: ApiSection): ReadonlyMap<string, string> {
  const text = readFileSync('docs/api.md', 'utf8')
    .split(/^## /m)
    .find((each) => each.startsWith(`${section}\n`));
  const rows = [...(text ?? '').matchAll(/^\| `(\S+)` \| (.+?) \|/gm)];
  return new Map(
    rows.flatMap(([, path = '', type = '']): [string, string][] =>
      type === 'failing check'
        ? Array.from(readDocumentedTypes('Failing check'), ([key, keyType]) => [
            `${path}.${key}`,
            keyType,
          ])
        : [[path, type]],
    ),
  );
}

/** Lists the values in a JSON document with their paths, such as `nodes[].name`. */
export function listJsonValues(value: unknown, path = ''): [string, unknown][] {
  if (Array.isArray(value))
    return value.flatMap((item) => listJsonValues(item, `${path}[]`));
  if (typeof value !== 'object' || value === null || path.endsWith('subjects[]'))
    return value === undefined ? [] : [[path, value]];
  return Object.entries(value).flatMap(([key, item]) =>
    listJsonValues(item, path ? `${path}.${key}` : key),
  );
}

/** Lists the undocumented keys, wrong types and missing keys of a JSON document. */
export function findSchemaViolations(section: ApiSection, json: unknown): string[] {
  const types = readDocumentedTypes(section);
  const values = listJsonValues(json);
  const invalid = values
    .filter(([path, value]) => !hasType(value, types.get(path)?.replace('?', '')))
    .map(([path, value]) => `${path}: ${JSON.stringify(value)}`);
  const missing = [...types]
    .filter(([path, type]) => !type.endsWith('?') && !hasKey(json, path.split('.')))
    .map(([path]) => `${path} is missing`);
  return [...invalid, ...missing];
}

function hasKey(value: unknown, [segment, ...rest]: readonly string[]): boolean {
  if (segment === undefined) return value !== undefined;
  const child = Object(value)[segment.replace('[]', '')];
  return segment.endsWith('[]')
    ? Array.isArray(child) && child.every((item) => hasKey(item, rest))
    : hasKey(child, rest);
}

function hasType(value: unknown, type: string | undefined): boolean {
  if (type === 'time') return TIME.test(`${value}`);
  if (type === 'text') return typeof value === 'string';
  if (type === 'labels')
    return Object.values(Object(value)).every((label) => typeof label === 'string');
  return type?.startsWith('`') ? type.includes(`\`${value}\``) : typeof value === type;
}
