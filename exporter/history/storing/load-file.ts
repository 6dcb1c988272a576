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

async function readOrSetAside(path: string): Promise<HistoryFileContents> {
  const damagedPath = `${path}.damaged`;
  const startAnew = async (limit: string) => {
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
    await copyFile(path, damagedPath);
    log.warn('The event history is damaged; keeping its valid lines', {
      damaged_lines: `${contents.damagedLineCount}`,
      copied_to: damagedPath,
    });
  }
  return contents;
}
