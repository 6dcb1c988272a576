import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import {
  getReleasedFilePath,
  hasGitHistory,
  PAST_RELEASES,
  type PastRelease,
  RELEASE_COMMITS,
} from '../support/releases.ts';

// The compatibility tests cover only the releases that are recorded. See
// docs/development/releasing.md.

const readReleasedFile = (release: PastRelease, path: string): string =>
  execFileSync('git', ['show', `${RELEASE_COMMITS[release]}:${path}`], {
    encoding: 'utf8',
  });

test('from the oldest recorded release on, every version in the changelog is recorded, except perhaps the newest', () => {
  const headings = readFileSync('CHANGELOG.md', 'utf8').matchAll(
    /^## (\d+\.\d+\.\d+)/gm,
  );
  const all = Array.from(headings, ([, version]) => version).toReversed();
  const versions = all.slice(all.indexOf(PAST_RELEASES[0]));
  // A version is recorded only after its release, because that needs its commit.
  const count = Math.max(versions.length - 1, PAST_RELEASES.length);
  expect(PAST_RELEASES).toEqual(versions.slice(0, count));
});

describe.runIf(hasGitHistory()).each(PAST_RELEASES)('release %s', (release) => {
  test('its commit has that version', () => {
    expect(JSON.parse(readReleasedFile(release, 'package.json')).version).toBe(release);
  });

  test.each(['alerts.yml', 'alertmanager.yml', 'update-cluster.yml'])(
    'the stored %s is the one that it shipped',
    (name) => {
      expect(readFileSync(getReleasedFilePath(release, name), 'utf8')).toBe(
        readReleasedFile(release, `config/${name}`),
      );
    },
  );
});
