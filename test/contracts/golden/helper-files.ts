import { globSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const DIRECTORY = join(import.meta.dirname, 'helper-files');

/** The texts of files, by their path on the node. */
export type HelperFiles = Readonly<Record<string, string>>;

const readSituation = (situation: string): HelperFiles =>
  Object.fromEntries(
    readdirSync(join(DIRECTORY, situation)).map((name) => [
      name === 'proc-drbd' ? '/proc/drbd' : `/run/corosync-exporter/${name}`,
      readFileSync(join(DIRECTORY, situation, name), 'utf8'),
    ]),
  );

/** What the helpers write, by situation, such as `drbd/9-connected`. */
export const helperFiles: Readonly<Record<string, HelperFiles>> = Object.fromEntries(
  globSync('*/*', { cwd: DIRECTORY })
    .toSorted()
    .map((situation) => [situation, readSituation(situation)]),
);
