import { mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';

/** Returns `count` consecutive integers, starting at `first`. */
export const listIntegers = (count: number, first = 0): number[] =>
  Array.from({ length: count }, (_, i) => first + i);

/** Replaces a file atomically, and creates its directory. An object is written as JSON. */
export function replaceFile(path: string, content: string | Buffer | object): void {
  mkdirSync(dirname(path), { recursive: true });
  const isRaw = typeof content === 'string' || Buffer.isBuffer(content);
  writeFileSync(`${path}.tmp`, isRaw ? content : JSON.stringify(content));
  renameSync(`${path}.tmp`, path);
}
