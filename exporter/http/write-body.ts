import type { ServerResponse } from 'node:http';

/** With TLS, each connection holds an encrypted copy of what has been written, but not sent. */
const MAX_PIECE_BYTES = 32_768;
/**
 * How often Node.js checks that a client reads its response. The first check can take what the
 * kernel has buffered for progress, so a client that reads nothing is closed by the second.
 */
const PROGRESS_CHECK_MS = 10_000;

/** Writes a body as fast as the client reads it, and closes the connection if it does not. */
export function writeBody(
  response: ServerResponse,
  chunks: readonly (string | Buffer)[],
): void {
  const pieces = chunks.flatMap(splitWithoutCopying);
  let writtenCount = 0;
  const writeMore = (): void => {
    let hasRoom = true;
    while (hasRoom && writtenCount < pieces.length)
      hasRoom = response.write(pieces[writtenCount++]);
    if (writtenCount < pieces.length) response.once('drain', writeMore);
    else response.end();
    // Most writes have completed by then, so that a scrape does not pay for a timer.
    setImmediate(() => {
      if (response.socket?.writableLength) response.setTimeout(PROGRESS_CHECK_MS);
    });
  };
  writeMore();
}

function splitWithoutCopying(chunk: string | Buffer): readonly (string | Buffer)[] {
  if (typeof chunk === 'string') return [chunk];
  return Array.from({ length: Math.ceil(chunk.length / MAX_PIECE_BYTES) }, (_, i) =>
    chunk.subarray(i * MAX_PIECE_BYTES, (i + 1) * MAX_PIECE_BYTES),
  );
}
