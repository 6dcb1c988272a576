import { createReadStream } from 'node:fs';
import { ConfigError } from './config-error.ts';

/**
 * The size limit of a YAML file, in KiB. Parsing a larger file could exceed the heap limit in
 * the first line of main.ts.
 */
const MAX_KIB = 128;

/** Whether a YAML text has more than comments and empty lines. */
export const hasYamlContent = (text: string): boolean =>
  text.split('\n').some((line) => !/^ *(#|$)/.test(line));

/** Reads and decodes a YAML file. Throws a ConfigError if that fails. */
export async function readYamlText(file: string): Promise<string> {
  const bytes = await readUpToLimit(file);
  if (bytes.length > MAX_KIB * 1024) {
    throw new ConfigError(`${file}: too large. Write at most ${MAX_KIB} KiB`);
  }
  const text = new TextDecoder().decode(bytes);
  if (text.includes('\0')) {
    throw new ConfigError(`${file}: not a text file. Save it in UTF-8`);
  }
  return text.replace(/\r\n?/g, '\n');
}

/**
 * Reads a file, but at most one byte more than the size limit, so that an oversized file can
 * be detected. readFile() would never return from /dev/zero.
 */
async function readUpToLimit(file: string): Promise<Buffer> {
  const stream = createReadStream(file, { end: MAX_KIB * 1024 });
  try {
    return Buffer.concat(await stream.toArray());
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    throw new ConfigError(
      `${file}: cannot be read (${code}). Check the path and the permissions`,
    );
  }
}
