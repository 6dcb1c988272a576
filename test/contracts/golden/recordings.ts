import { execFileSync } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import {
  getReleasedFilePath,
  LATEST_RELEASE,
  RELEASE_COMMITS,
} from '../../support/releases.ts';
import { listNames } from './names.ts';
import type { Output } from './output.ts';

/** The recordings that have one entry per line. README.md describes them. */
type RecordedList = 'names' | 'peer-messages' | 'lock-messages' | 'upgrade-messages';

const STATE_FILES = 'upgrade-state';

/** The scenario whose state files are recorded. */
export const UPGRADE_SOURCE = 'upgrade/source';

/** Returns the name of the scenario that starts with the state files of a release. */
export const getUpgradeScenarioName = (release: string): string =>
  `upgrade/state files of ${release}`;

/** Reads a list that is recorded for a release. */
export const readRecordedList = (release: string, list: RecordedList): string[] =>
  readFileSync(getReleasedFilePath(release, `${list}.txt`), 'utf8')
    .trimEnd()
    .split('\n');

/** Reads the state files that a release has left in `UPGRADE_SOURCE`, by name. */
export function readRecordedStateFiles(release: string): Record<string, string> {
  const directory = getReleasedFilePath(release, STATE_FILES);
  return Object.fromEntries(
    readdirSync(directory).map((name) => [
      name,
      readFileSync(join(directory, name), 'utf8'),
    ]),
  );
}

/** Throws unless the exporter in the working tree is that of the latest release. */
export function assertTreeIsLatestRelease(): void {
  const commit = RELEASE_COMMITS[LATEST_RELEASE];
  const args = ['diff', '--name-only', commit, '--', 'exporter', 'src'];
  const changed = execFileSync('git', args, { encoding: 'utf8' });
  if (changed !== '')
    throw new Error(`These files differ from release ${LATEST_RELEASE}:\n${changed}`);
}

/** Records the latest release from the outputs so far, by scenario. */
export function writeRecording(outputs: ReadonlyMap<string, Output>): void {
  const write = (name: string, text: string): void => {
    const path = getReleasedFilePath(LATEST_RELEASE, name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text);
  };
  const all = [...outputs.values()];
  const lists: Record<RecordedList, readonly string[]> = {
    names: listNames(all),
    'peer-messages': all.flatMap(({ peerMessages }) => peerMessages),
    'lock-messages': all.flatMap(({ lockMessages }) => lockMessages),
    'upgrade-messages':
      outputs.get(getUpgradeScenarioName(LATEST_RELEASE))?.peerMessages ?? [],
  };
  for (const [list, lines] of Object.entries(lists))
    write(`${list}.txt`, `${[...new Set(lines)].join('\n')}\n`);
  for (const [name, text] of Object.entries(outputs.get(UPGRADE_SOURCE)?.files ?? {}))
    write(join(STATE_FILES, name), text);
}
