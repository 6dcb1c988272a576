// The lines of the history file. docs/development/formats/history-file.md specifies the format.

import { type ClusterEvent, createGeneralEvictionNote } from '../model/event.ts';
import type { MembershipRecord } from '../model/membership-record.ts';
import { isTimestampMs, parseJsonObject } from '../util/validate.ts';
import { decodeIfValid } from './codec.ts';
import { EVENT, isKnownEventKind } from './event.ts';
import { convertV1HeartbeatToMembershipRecord } from './history-file-1.ts';
import { MEMBERSHIP_RECORD } from './membership-record.ts';

/** The name of the history file in the exporter's state directory. */
export const HISTORY_FILE_NAME = 'story';

/** The format that this version writes. It must be able to read all earlier ones. */
const FORMAT_VERSION = 3;

/** How many events about neither a resource nor an operator fit into a file from before 0.9.0. */
const UNNOTED_EVENT_LIMIT = 200;

/**
 * The JSON key under which a line of the history file holds a membership record. The record
 * is nested, because a line with a top-level `boot` is the start of a boot in format 1.
 */
const RECORD_KEY = 'stay';

/**
 * The events and membership records in a history file. If two entries have the same event ID
 * or record key, the later one replaces the earlier one.
 */
export interface HistoryFileContents {
  /** When the history began; undefined if the file has no header. */
  readonly since: number | undefined;
  readonly events: readonly ClusterEvent[];
  readonly records: readonly MembershipRecord[];
}

/** The contents of a history file, and how much of it was unusable. */
export interface ParsedHistoryFile extends HistoryFileContents {
  /**
   * The number of malformed lines. It excludes lines of an unknown kind, which a later version
   * may have written, and a last line that a power failure has cut short.
   */
  readonly damagedLineCount: number;
}

/**
 * Parses a history file of format 1, 2 or 3. Unknown and malformed lines are skipped. `bootId` is
 * that of the current boot.
 */
export function parseHistoryFile(text: string, bootId: string): ParsedHistoryFile {
  const texts = text.split('\n').filter((line) => line !== '');
  const lines = texts.map((line) => parseJsonObject(line));
  const events: ClusterEvent[] = [];
  const records = [convertV1HeartbeatToMembershipRecord(lines, bootId)];
  let damagedLineCount = 0;
  for (const [index, line] of lines.entries()) {
    const { kind, since, [RECORD_KEY]: serializedRecord } = line;
    const event = decodeIfValid(EVENT, line);
    const record = decodeIfValid(MEMBERSHIP_RECORD, serializedRecord);
    const isCutShort = index > 0 && index === lines.length - 1;
    if (event) events.push(event);
    else if (record) records.push(record);
    else if (
      isKnownEventKind(kind) ||
      serializedRecord !== undefined ||
      (since !== undefined && !isTimestampMs(since)) ||
      (Object.keys(line).length === 0 && !isCutShort)
    )
      damagedLineCount += 1;
  }
  if (lines[0]?.format && !lines[0].notesEvictions && mayHaveDroppedEvents(events))
    events.push(createGeneralEvictionNote(Date.now()));
  return {
    since: lines.map(({ since }) => since).find(isTimestampMs) as number | undefined,
    events,
    records: records.filter((record) => record !== undefined),
    damagedLineCount,
  };
}

/** Whether a file without `notesEvictions` was full. Its writer then dropped new events without a note. */
const mayHaveDroppedEvents = (events: readonly ClusterEvent[]): boolean =>
  events.filter((event) => !('resource' in event) && event.kind !== 'operator')
    .length >= UNNOTED_EVENT_LIMIT;

/** Returns the text of a complete history file in the current format. */
export function formatHistoryFile({
  since,
  events,
  records,
}: HistoryFileContents): string {
  return [
    formatLine({ format: FORMAT_VERSION, since, notesEvictions: true }),
    ...events.map(formatEventLine),
    ...records.map(formatMembershipRecordLine),
  ].join('');
}

/** Returns the text to append to the history file for one event. */
export const formatEventLine = (event: ClusterEvent): string =>
  formatLine(EVENT.encode(event));

/** Returns the text to append to the history file for one membership record. */
export const formatMembershipRecordLine = (record: MembershipRecord): string =>
  formatLine({ [RECORD_KEY]: MEMBERSHIP_RECORD.encode(record) });

/**
 * Formats a value as one JSON line of the history file. The newline comes first, so a line
 * that a power failure cut short cannot spoil the next.
 */
const formatLine = (value: unknown): string => `\n${JSON.stringify(value)}`;
