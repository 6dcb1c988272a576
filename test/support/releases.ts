import { spawnSync } from 'node:child_process';

/**
 * The commit of each release that can be upgraded node by node, the oldest first. The compatibility tests derive their lists
 * from this table. docs/development/releasing.md describes how to add a release.
 */
export const RELEASE_COMMITS = {
  '2.0.0': '774b484c',
} as const;

/** A published version of this project. */
export type PastRelease = keyof typeof RELEASE_COMMITS;

/** All published versions, the oldest first. */
export const PAST_RELEASES = Object.keys(RELEASE_COMMITS) as readonly PastRelease[];

/** The newest published version. */
export const LATEST_RELEASE = PAST_RELEASES.at(-1) as PastRelease;

/** Returns the path of a file that is recorded for a release, such as its `alerts.yml`. */
export const getReleasedFilePath = (release: string, name: string): string =>
  `test/contracts/released/${release}/${name}`;

/** Whether Git has the commits of the releases. A shallow clone lacks them. */
export const hasGitHistory = (): boolean =>
  spawnSync('git', ['cat-file', '-e', RELEASE_COMMITS[LATEST_RELEASE]]).status === 0;
