import { execFileSync } from 'node:child_process';
import { chmodSync, existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

/** A built version of the exporter. */
export interface Version {
  /** The name in reports. */
  readonly name: string;
  /** The path of dist/exporter/main.js. */
  readonly main: string;
  /** The path of the helper pacemaker-status. */
  readonly helper: string;
}

/** Returns the version that is built in this checkout. */
export const getCurrentVersion = (): Version =>
  locateBuild('this version', fileURLToPath(new URL('..', import.meta.url)));

/**
 * Returns another version, given as a built checkout, as its dist/exporter/main.js, or as a
 * commit. A commit is built in a temporary directory, which is removed at exit.
 */
export function prepareVersion(source: string): Version {
  if (!existsSync(source)) return locateBuild(source, buildCommit(source));
  const directory = source.endsWith('.js') ? join(source, '../../..') : source;
  return locateBuild('baseline', resolve(directory));
}

function locateBuild(name: string, directory: string): Version {
  const main = join(directory, 'dist/exporter/main.js');
  // Up to 0.6.0, the helper needed no build.
  const helper = ['dist/helpers', 'packaging']
    .map((parent) => join(directory, parent, 'pacemaker-status'))
    .find(existsSync);
  if (helper === undefined || !existsSync(main))
    throw new Error(`${directory} contains no build. Run npm run build there.`);
  return { name, main, helper };
}

function buildCommit(commit: string): string {
  const directory = mkdtempSync(join(tmpdir(), 'corosync-exporter-baseline-'));
  process.on('exit', () => rmSync(directory, { recursive: true, force: true }));
  // The helper runs as the user hacluster.
  chmodSync(directory, 0o755);
  const script = `git archive "$1" | tar -x -C "$2" && cd "$2" &&
    npm ci --silent --ignore-scripts --prefer-offline --no-audit && npm run --silent build`;
  execFileSync('bash', ['-o', 'pipefail', '-c', script, 'build', commit, directory], {
    stdio: 'inherit',
  });
  return directory;
}
