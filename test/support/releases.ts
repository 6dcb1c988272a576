import { spawnSync } from 'node:child_process';

/**
 * The commit of each release, the oldest first. The compatibility tests derive their lists
 * from this table. docs/releasing.md describes how to add a release.
 */
export const RELEASE_COMMITS = {
  '0.1.0': '51881ca',
  '0.2.0': '5fb91f2',
  '0.3.0': '189c012',
  '0.4.0': 'c519ee0',
  '0.5.0': '8864284',
  '0.6.0': '7b4678c',
  '0.7.0': '964c8a6e',
  '0.8.0': '2f4f5fa9',
  '0.9.0': '08a58e0c',
  '1.0.0': '491a1860',
  '1.0.1': '0b688239',
  '1.0.2': 'faae7ed1',
  '1.1.0': 'e54335a0',
  '1.2.0': '437ea639',
  '1.2.1': '1a1ac349',
  '1.2.2': '271e25fa',
  '1.3.0': '34e42c33',
  '1.3.1': '3f052c5f',
  '1.4.0': 'da84cc75',
} as const;

/** A published version of this project. */
export type PastRelease = keyof typeof RELEASE_COMMITS;

/** All published versions, the oldest first. */
export const PAST_RELEASES = Object.keys(RELEASE_COMMITS) as readonly PastRelease[];

/** The newest published version. */
export const LATEST_RELEASE = PAST_RELEASES.at(-1) as PastRelease;

/** Whether `release` is older than `other`. */
export const isBefore = (release: PastRelease, other: PastRelease): boolean =>
  PAST_RELEASES.indexOf(release) < PAST_RELEASES.indexOf(other);

/** Lists `first` and all later releases. The caller says why it skips the earlier ones. */
export const listReleasesSince = (first: PastRelease): readonly PastRelease[] =>
  PAST_RELEASES.filter((release) => !isBefore(release, first));

/** Whether Git has the commits of the releases. A shallow clone lacks them. */
export const hasGitHistory = (): boolean =>
  spawnSync('git', ['cat-file', '-e', RELEASE_COMMITS['0.1.0']]).status === 0;
