import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll } from 'vitest';

/** A temporary directory for one test file. It is deleted after the file's last test. */
export const tempDir = mkdtempSync(join(tmpdir(), 'corosync-exporter-'));
afterAll(() => rmSync(tempDir, { recursive: true, maxRetries: 20 }), 600_000);
