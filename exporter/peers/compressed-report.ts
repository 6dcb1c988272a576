// The message that carries a peer report above the size limit of released versions.
// docs/formats/peer-messages.md describes it.

import { createHash } from 'node:crypto';
import { deflateRawSync, inflateRawSync } from 'node:zlib';
import { parseJsonObject } from '../util/validate.ts';

/** The size limit of a peer report's JSON before compression, in KiB. */
export const MAX_UNCOMPRESSED_REPORT_KIB = 1024;
/** The size limit of the message that carries a compressed peer report, in KiB. */
export const MAX_COMPRESSED_REPORT_KIB = 128;

const MESSAGE_PREFIX = '{"deflated":';
const ID_LENGTH = 16;

/** Returns the ID by which a shortened peer report refers to the JSON of the complete one. */
export const computeCompleteReportId = (reportJson: string): string =>
  createHash('sha256').update(reportJson).digest('hex').slice(0, ID_LENGTH);

/** Compresses the JSON of a peer report into a message. Undefined if it exceeds a limit. */
export function encodeCompressedReportMessage(reportJson: string): string | undefined {
  if (Buffer.byteLength(reportJson) > MAX_UNCOMPRESSED_REPORT_KIB * 1024)
    return undefined;
  const message = JSON.stringify({
    deflated: deflateRawSync(reportJson).toString('base64'),
  });
  return message.length <= MAX_COMPRESSED_REPORT_KIB * 1024 ? message : undefined;
}

/**
 * Extracts the JSON of a peer report from a compressed message. Returns undefined for any other
 * text, and for a report that exceeds a limit.
 */
export function decodeCompressedReportMessage(message: string): string | undefined {
  if (
    !message.startsWith(MESSAGE_PREFIX) ||
    message.length > MAX_COMPRESSED_REPORT_KIB * 1024
  )
    return undefined;
  const { deflated } = parseJsonObject(message);
  if (typeof deflated !== 'string') return undefined;
  try {
    const maxOutputLength = MAX_UNCOMPRESSED_REPORT_KIB * 1024;
    return inflateRawSync(Buffer.from(deflated, 'base64'), {
      maxOutputLength,
    }).toString();
  } catch {
    return undefined;
  }
}
