import { readSync } from 'node:fs';
import { StringDecoder } from 'node:string_decoder';
import { isKnownHelperFormat } from '../helper-format.ts';
import type { DrbdsetupResourceJson } from './helper-output.ts';

/** The file is read in pieces of this size. Its end marker lies within the last one. */
const PIECE_BYTES = 64 * 1024;
/** The most JSON that is parsed at once. One resource needs about 2 KB for each volume. */
const MAX_BATCH_CHARACTERS = 4 * 1024 * 1024;
/** Enough for the lines with the timestamp and the format, and the start of the JSON. */
const HEAD_BYTES = 64;
/** Matches the lines before the JSON, and captures the format number. */
const HEADER = /^\d+\n(?:format (\d+)\n)?(?=\[)/;
/** The comma before an object that starts with the key `name`, as each resource does. */
const RESOURCE_SEPARATOR = /,(?=\s*\{\s*"name")/g;

/** What the first and last lines say about a completely written file of drbd-status. */
export interface DrbdStatusFileFrame {
  readonly timestamp: string;
  /** The position at which the JSON begins. Undefined if the file has an unknown format. */
  readonly startOffset: number | undefined;
  /** The position in the file at which the JSON ends. */
  readonly endOffset: number;
  /** A hash of the status without its I/O counters. Only large files have one. */
  readonly digest: string | undefined;
}

/**
 * Reads the first and last lines of the file that drbd-status writes. The helper overwrites it
 * in place, with the same timestamp in both. Returns undefined while those differ.
 */
export function readDrbdStatusFileFrame(
  descriptor: number,
  sizeBytes: number,
): DrbdStatusFileFrame | undefined {
  const head = readBytes(descriptor, 0, HEAD_BYTES).toString();
  const [timestamp = ''] = head.split('\n', 1);
  const tailOffset = Math.max(0, sizeBytes - PIECE_BYTES);
  const tail = readBytes(descriptor, tailOffset, sizeBytes - tailOffset);
  const marker = `\n==> ${timestamp}\n`;
  const markerIndex = tail.lastIndexOf(marker);
  if (timestamp === '' || markerIndex < 0) return undefined;
  const trailer = tail.toString('utf8', markerIndex).slice(marker.length);
  const digest = /^digest (\w+)\n/.exec(trailer)?.[1];
  const header = HEADER.exec(head);
  const startOffset =
    header && isKnownHelperFormat(header[1]) ? header[0].length : undefined;
  return { timestamp, startOffset, endOffset: tailOffset + markerIndex, digest };
}

/**
 * Decodes the resources in the file that drbd-status writes, and passes them to `onResource`.
 * It works in batches, because the JSON of thousands of resources would not fit into the heap.
 * Throws if the format is unknown, or the JSON is malformed.
 */
export function forEachResourceInDrbdStatusFile(
  descriptor: number,
  { startOffset, endOffset }: DrbdStatusFileFrame,
  onResource: (resource: DrbdsetupResourceJson) => void,
): void {
  if (startOffset === undefined) throw new Error('Unknown format');
  const decoder = new StringDecoder();
  let pending = '';
  for (let offset = startOffset; offset < endOffset; offset += PIECE_BYTES) {
    const length = Math.min(PIECE_BYTES, endOffset - offset);
    pending += decoder.write(readBytes(descriptor, offset, length));
    if (pending.length > MAX_BATCH_CHARACTERS) throw new Error('Oversized resource');
    if (offset + length < endOffset)
      pending = decodeCompleteResources(pending, onResource);
  }
  for (const resource of JSON.parse(pending)) onResource(resource);
}

/** Decodes all but the last resource of an unfinished JSON array, and returns the rest. */
function decodeCompleteResources(
  json: string,
  onResource: (resource: DrbdsetupResourceJson) => void,
): string {
  const cut = Array.from(json.matchAll(RESOURCE_SEPARATOR)).at(-1)?.index;
  if (cut === undefined) return json;
  let resources: readonly DrbdsetupResourceJson[];
  try {
    resources = JSON.parse(`${json.slice(0, cut)}]`);
  } catch {
    // The comma belongs to a nested list. Malformed JSON fails again at the end.
    return json;
  }
  for (const resource of resources) onResource(resource);
  return `[${json.slice(cut + 1)}`;
}

function readBytes(descriptor: number, offset: number, length: number): Buffer {
  const buffer = Buffer.allocUnsafe(length);
  return buffer.subarray(0, readSync(descriptor, buffer, 0, length, offset));
}
