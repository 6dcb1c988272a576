import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll } from 'vitest';

/** For the files of a test. It goes when the last test of the file has ended. */
export const tempDir = mkdtempSync(join(tmpdir(), 'corosync-exporter-'));
afterAll(() => rmSync(tempDir, { recursive: true, maxRetries: 20 }), 600_000);
