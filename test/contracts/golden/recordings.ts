import { readFileSync, writeFileSync } from 'node:fs';
import { gunzipSync, gzipSync } from 'node:zlib';
import { getReleasedFilePath } from '../../support/releases.ts';

/** The name of the state file with the event history. */
export const HISTORY_FILE = 'story';

/** A value of a JSON document. */
export type Json = null | boolean | number | string | Json[] | JsonObject;
export interface JsonObject {
  [key: string]: Json;
}

/** Everything that an exporter has shown to the outside at the end of a scenario. */
export interface Output {
  /** The type of each metric, by name. */
  readonly types: Record<string, string>;
  /** The value of each series. Labels are sorted by name. */
  readonly metrics: Record<string, string>;
  /** The bodies of /api/v1/status and /api/v1/history. */
  readonly api: { readonly status: Json; readonly history: Json };
  /** The texts of the state files, by name. */
  readonly files: Record<string, string>;
  /** The last report that was sent to the other exporters. */
  readonly report: string | null;
  /** All messages with events and membership records that were sent. */
  readonly historyMessages: string[];
  /** All messages that were sent in the group of the reboot lock. */
  readonly lockMessages: string[];
  /** The answers to requests for the reboot lock. */
  readonly responses: Json[];
}

const readJson = <T>(path: string): T =>
  JSON.parse(gunzipSync(readFileSync(path)).toString());

/** What the helpers write: by situation, then by file name in /run/corosync-exporter or by absolute path. */
export const helperFiles: Record<string, Record<string, string>> = readJson(
  'test/contracts/golden/helper-files.json.gz',
);

const locateOutputs = (version: string): string =>
  getReleasedFilePath(version, 'outputs.json.gz');

/** Reads the outputs of a release, by scenario. */
export const readOutputs = (version: string): Record<string, Output> =>
  readJson(locateOutputs(version));

/** Stores the outputs of a release, by scenario. */
export function writeOutputs(version: string, outputs: Record<string, Output>): void {
  writeFileSync(
    locateOutputs(version),
    gzipSync(JSON.stringify(outputs), { level: 9 }),
  );
}
