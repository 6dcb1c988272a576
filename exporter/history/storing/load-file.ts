import { copyFile, readFile, rename, stat } from 'node:fs/promises';
import {
  type HistoryFileContents,
  parseHistoryFile,
} from '../../formats/history-file.ts';
import { getMembershipRecordKey } from '../../model/membership-record.ts';
import { log } from '../../util/log.ts';
import { bootId } from '../clocks/clock.ts';

// The retention limits keep a history file well below these. A larger one would exhaust the
// heap, or take minutes to evaluate.
const MAX_FILE_BYTES = 12 * 1024 * 1024;
const MAX_LINES = 50_000;
const MAX_RECORDS = 3_000;

/**
 * Reads the history file at `path`. A damaged or oversized file is set aside as
 * `<path>.damaged`. Rejects if the file cannot be read or set aside, and must
 * therefore not be replaced.
 */
export async function loadHistoryFile(path: string): Promise<HistoryFileContents> {
  try {
    return await readOrSetAside(path);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT') return parseHistoryFile('', bootId);
    throw error;
  }
}

/**
 * Returns `<path>.damaged`, or `<path>.damaged.2` and so on if that holds an earlier file. A copy
 * that `text` only continues can be replaced, so that a restart loop does not fill the disk.
 */
async function findDamagedPath(path: string, text?: string): Promise<string> {
  for (let count = 1; ; count++) {
    const damagedPath = count === 1 ? `${path}.damaged` : `${path}.damaged.${count}`;
    const stats = await stat(damagedPath).catch(() => undefined);
    if (!stats?.isFile()) return damagedPath;
    if (
      stats.size <= MAX_FILE_BYTES &&
      text?.startsWith(await readFile(damagedPath, 'utf8'))
    )
      return damagedPath;
  }
}

async function readOrSetAside(path: string): Promise<HistoryFileContents> {
  const startAnew = async (limit: string) => {
    const damagedPath = await findDamagedPath(path);
    await rename(path, damagedPath);
    log.warn('The event history is too large; starting a new one', {
      limit,
      moved_to: damagedPath,
    });
    return parseHistoryFile('', bootId);
  };
  if ((await stat(path)).size > MAX_FILE_BYTES)
    return startAnew(`${MAX_FILE_BYTES} bytes`);
  const text = await readFile(path, 'utf8');
  if (text.split('\n', MAX_LINES + 1).length > MAX_LINES)
    return startAnew(`${MAX_LINES} lines`);
  const contents = parseHistoryFile(text, bootId);
  if (new Set(contents.records.map(getMembershipRecordKey)).size > MAX_RECORDS)
    return startAnew(`${MAX_RECORDS} membership records`);
  if (contents.damagedLineCount > 0) {
    const damagedPath = await findDamagedPath(path, text);
    await copyFile(path, damagedPath);
    log.warn('The event history is damaged; keeping its valid lines', {
      damaged_lines: `${contents.damagedLineCount}`,
      copied_to: damagedPath,
    });
  }
  return contents;
}
