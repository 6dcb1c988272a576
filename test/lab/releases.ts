import { execFileSync } from 'node:child_process';
import { chmodSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

/** The working tree, or a published version of this project. */
export type Release =
  | 'current'
  | '1.2.2'
  | '1.2.1'
  | '1.2.0'
  | '1.1.0'
  | '1.0.2'
  | '1.0.1'
  | '1.0.0'
  | '0.9.0'
  | '0.8.0'
  | '0.7.0'
  | '0.6.0'
  | '0.5.0';

/** The paths of the executables of one release. */
export interface ReleaseBuild {
  readonly exporter: string;
  readonly pacemakerHelper: string;
}

const ROOT = fileURLToPath(new URL('../..', import.meta.url));

/** Where a published version is in the Git history, and where its build has the helper. */
interface ReleaseSource {
  readonly commit: string;
  readonly helperDirectory: string;
}

const SOURCES: Readonly<Record<Exclude<Release, 'current'>, ReleaseSource>> = {
  '1.2.2': { commit: '271e25fa', helperDirectory: 'dist/helpers' },
  '1.2.1': { commit: '1a1ac349', helperDirectory: 'dist/helpers' },
  '1.2.0': { commit: '437ea639', helperDirectory: 'dist/helpers' },
  '1.1.0': { commit: 'e54335a0', helperDirectory: 'dist/helpers' },
  '1.0.2': { commit: 'faae7ed1', helperDirectory: 'dist/helpers' },
  '1.0.1': { commit: '0b688239', helperDirectory: 'dist/helpers' },
  '1.0.0': { commit: '491a1860', helperDirectory: 'dist/helpers' },
  '0.9.0': { commit: '08a58e0c', helperDirectory: 'dist/helpers' },
  '0.8.0': { commit: '2f4f5fa9', helperDirectory: 'dist/helpers' },
  '0.7.0': { commit: '964c8a6e', helperDirectory: 'dist/helpers' },
  '0.6.0': { commit: '7b4678c', helperDirectory: 'packaging' },
  '0.5.0': { commit: '8864284', helperDirectory: 'packaging' },
};

/** Whether a text, such as the value of a flag, names a release. */
export const isRelease = (text: string): text is Release =>
  text === 'current' || Object.hasOwn(SOURCES, text);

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
  const build = builds.get(release) ?? buildCommit(SOURCES[release]);
  builds.set(release, build);
  return build;
}

function buildCommit({ commit, helperDirectory }: ReleaseSource): ReleaseBuild {
  const directory = mkdtempSync(join(tmpdir(), `corosync-exporter-${commit}-`));
  process.once('exit', () => rmSync(directory, { recursive: true, force: true }));
  // The Pacemaker helper runs as the user hacluster.
  chmodSync(directory, 0o755);
  const archive = join(directory, 'source.tar');
  execFileSync('git', ['archive', `--output=${archive}`, commit], { cwd: ROOT });
  execFileSync('tar', ['-xf', archive], { cwd: directory });
  // These releases have the same dependencies as the working tree.
  symlinkSync(join(ROOT, 'node_modules'), join(directory, 'node_modules'));
  execFileSync('npm', ['run', '--silent', 'build'], {
    cwd: directory,
    stdio: 'inherit',
  });
  return {
    exporter: join(directory, 'dist/exporter/main.js'),
    pacemakerHelper: join(directory, helperDirectory, 'pacemaker-status'),
  };
}
