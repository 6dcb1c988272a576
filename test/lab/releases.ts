import { execFileSync } from 'node:child_process';
import { chmodSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type PastRelease, RELEASE_COMMITS } from '../support/releases.ts';

/** The working tree, or a published version of this project. */
export type Release = 'current' | PastRelease;

/** The paths of the executables of one release. */
export interface ReleaseBuild {
  readonly exporter: string;
  readonly pacemakerHelper: string;
}

const ROOT = fileURLToPath(new URL('../..', import.meta.url));

/** Whether a text, such as the value of a flag, names a release. */
export const isRelease = (text: string): text is Release =>
  text === 'current' || Object.hasOwn(RELEASE_COMMITS, text);

/** The executables that `npm run build` creates from the working tree. */
export const currentBuild: ReleaseBuild = {
  exporter: join(ROOT, 'dist/exporter/main.js'),
  pacemakerHelper: join(ROOT, 'dist/helpers/pacemaker-status'),
};

const builds = new Map<Release, ReleaseBuild>();

/**
 * Returns the executables of a release. The first call for an earlier release blocks while
 * it builds that release from the Git history, in a directory that lasts until this
 * process exits.
 */
export function buildRelease(release: Release): ReleaseBuild {
  if (release === 'current') return currentBuild;
  const build = builds.get(release) ?? buildFromHistory(release);
  builds.set(release, build);
  return build;
}

function buildFromHistory(release: PastRelease): ReleaseBuild {
  const commit = RELEASE_COMMITS[release];
  const directory = mkdtempSync(join(tmpdir(), `corosync-exporter-${commit}-`));
  process.once('exit', () => rmSync(directory, { recursive: true, force: true }));
  // The Pacemaker helper runs as the user hacluster.
  chmodSync(directory, 0o755);
  const archive = join(directory, 'source.tar');
  execFileSync('git', ['archive', `--output=${archive}`, commit], { cwd: ROOT });
  execFileSync('tar', ['-xf', archive], { cwd: directory });
  // The working tree has every dependency of the releases.
  symlinkSync(join(ROOT, 'node_modules'), join(directory, 'node_modules'));
  execFileSync('npm', ['run', '--silent', 'build'], {
    cwd: directory,
    stdio: 'inherit',
  });
  return {
    exporter: join(directory, 'dist/exporter/main.js'),
    pacemakerHelper: join(directory, 'dist/helpers/pacemaker-status'),
  };
}
