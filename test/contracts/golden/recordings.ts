import { readFileSync, writeFileSync } from 'node:fs';
import { gunzipSync, gzipSync } from 'node:zlib';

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
  /** The body of /api/v1/state. */
  readonly state: JsonObject;
  /** The texts of the state files, by name. */
  readonly files: Record<string, string>;
  /** The last report that was sent to the other exporters. */
  readonly report: string | null;
  /** All messages that were sent in the group of the reboot lock. */
  readonly lockMessages: string[];
  /** The responses of /api/v1/may-reboot. */
  readonly responses: Json[];
}

/** The files of each release, in the directory `released-VERSION`. */
interface Recordings {
  /** By scenario. */
  outputs: Record<string, Output>;
  /** By situation, then by file name in /run/corosync-exporter or by absolute path. */
  'helper-files': Record<string, Record<string, string>>;
}

const locate = (version: string, name: string): URL =>
  new URL(`released-${version}/${name}.json.gz`, import.meta.url);

/** Reads a recorded file of a release. */
export function readRecording<Name extends keyof Recordings>(
  version: string,
  name: Name,
): Recordings[Name] {
  return JSON.parse(gunzipSync(readFileSync(locate(version, name))).toString());
}

/** Stores the outputs of a release. */
export function writeOutputs(version: string, outputs: Recordings['outputs']): void {
  writeFileSync(
    locate(version, 'outputs'),
    gzipSync(JSON.stringify(outputs), { level: 9 }),
  );
}
