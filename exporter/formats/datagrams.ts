// Carries a message of any size in CPG messages that each fit into one datagram.
// docs/development/formats/peer-messages.md describes the pieces.

import { deflateRawSync, inflateRawSync } from 'node:zlib';
import { parseJsonObject } from '../util/validate.ts';

/**
 * The most bytes in one CPG message. With an MTU of 1280, IPv6, aes256 and sha512, the headers
 * of knet, Totem and CPG leave 836 bytes in a datagram that is resent during a recovery.
 */
export const MAX_DATAGRAM_BYTES = 800;
/** The size limit of a message's JSON before compression, in KiB. */
export const MAX_UNCOMPRESSED_KIB = 1024;
/** The size limit of a message after compression, in Base64, in KiB. */
export const MAX_COMPRESSED_KIB = 128;

const PIECE_PREFIX = '{"piece":';
const DATA_BYTES_PER_PIECE =
  MAX_DATAGRAM_BYTES - '{"piece":100,"of":100,"data":""}'.length;
const MAX_PIECES = Math.ceil((MAX_COMPRESSED_KIB * 1024) / DATA_BYTES_PER_PIECE);

/** Compresses a message's JSON to Base64. Undefined if it exceeds a limit. */
function compress(json: string): string | undefined {
  if (Buffer.byteLength(json) > MAX_UNCOMPRESSED_KIB * 1024) return undefined;
  const data = deflateRawSync(json).toString('base64');
  return data.length <= MAX_COMPRESSED_KIB * 1024 ? data : undefined;
}

/** Restores JSON from raw DEFLATE in Base64. Undefined if it is invalid or too large. */
function decompress(data: string): string | undefined {
  try {
    const maxOutputLength = MAX_UNCOMPRESSED_KIB * 1024;
    return inflateRawSync(Buffer.from(data, 'base64'), { maxOutputLength }).toString();
  } catch {
    return undefined;
  }
}

/**
 * Returns the CPG messages that carry a message: the JSON itself if it fits, or else its
 * compressed pieces. There are none if it exceeds a limit.
 */
export function splitIntoDatagrams(json: string): readonly string[] {
  if (Buffer.byteLength(json) <= MAX_DATAGRAM_BYTES) return [json];
  const data = compress(json) ?? '';
  const count = Math.ceil(data.length / DATA_BYTES_PER_PIECE);
  return Array.from({ length: count }, (_, piece) => {
    const start = piece * DATA_BYTES_PER_PIECE;
    const part = data.slice(start, start + DATA_BYTES_PER_PIECE);
    return JSON.stringify({ piece, of: count, data: part });
  });
}

/** Joins the pieces in one CPG group. Corosync delivers those of each sender in order. */
export class DatagramReassembler {
  readonly #partsByNode = new Map<number, { count: number; parts: string[] }>();

  /** Returns the message that a CPG message is or completes, if any. */
  add(nodeId: number, text: string): string | undefined {
    if (!text.startsWith(PIECE_PREFIX)) return text;
    const { piece, of: count, data } = parseJsonObject(text);
    const isValid =
      typeof data === 'string' &&
      data.length <= DATA_BYTES_PER_PIECE &&
      typeof count === 'number' &&
      count <= MAX_PIECES;
    if (!isValid) return undefined;
    // A message of one piece may come between the pieces of another.
    if (piece === 0 && count === 1) return decompress(data);
    const begun = piece === 0 ? { count, parts: [] } : this.#partsByNode.get(nodeId);
    this.#partsByNode.delete(nodeId);
    if (begun?.count !== count || begun.parts.length !== piece) return undefined;
    const parts: string[] = [...begun.parts, data];
    if (parts.length >= count) return decompress(parts.join(''));
    this.#partsByNode.set(nodeId, { count, parts });
    return undefined;
  }

  /** Discards all incomplete messages. */
  reset(): void {
    this.#partsByNode.clear();
  }
}
