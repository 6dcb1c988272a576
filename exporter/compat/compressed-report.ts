// Reads the message in which version 0.7.0 sends a peer report above 16 KiB.
// docs/formats/peer-messages.md describes it.

import { decompress, MAX_COMPRESSED_KIB } from '../formats/datagrams.ts';
import { parseJsonObject } from '../util/validate.ts';

const MESSAGE_PREFIX = '{"deflated":';

/**
 * Extracts the JSON of a peer report from a compressed message. Returns undefined for any other
 * text, and for a report that exceeds a limit.
 */
export function decodeCompressedReportMessage(message: string): string | undefined {
  if (!message.startsWith(MESSAGE_PREFIX) || message.length > MAX_COMPRESSED_KIB * 1024)
    return undefined;
  const { deflated } = parseJsonObject(message);
  return typeof deflated === 'string' ? decompress(deflated) : undefined;
}
