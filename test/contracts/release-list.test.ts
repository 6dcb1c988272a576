import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import {
  getPlaybookPath,
  RELEASES_WITH_NEW_PLAYBOOK,
} from '../support/playbook-files.ts';
import {
  hasGitHistory,
  isBefore,
  PAST_RELEASES,
  type PastRelease,
  RELEASE_COMMITS,
} from '../support/releases.ts';
import { findAlertingFiles } from '../support/rule-files.ts';

// The compatibility tests cover only the releases that are recorded. See docs/releasing.md.

const runGit = (...args: string[]): string =>
  execFileSync('git', args, { encoding: 'utf8' });

const readReleasedFile = (release: PastRelease, path: string): string =>
  runGit('show', `${RELEASE_COMMITS[release]}:${path}`);

/** Lists the paths in the directory `config` of a release. */
const listReleasedConfig = (release: PastRelease): string[] =>
  runGit('ls-tree', '--name-only', RELEASE_COMMITS[release], 'config/').split('\n');

/** Removes the project's address, which `npm run addresses` rewrites in the rules of 0.6.0. */
const omitAddress = (text: string): string =>
  text.replace(/https:\S*\/blob\/main\//g, '');

const readCopy = (path: string): string => omitAddress(readFileSync(path, 'utf8'));

test('every version in the changelog is recorded, except perhaps the newest', () => {
  const headings = readFileSync('CHANGELOG.md', 'utf8').matchAll(
    /^## (\d+\.\d+\.\d+)/gm,
  );
  const versions = Array.from(headings, ([, version]) => version).reverse();
  // A version is recorded only after its release, because that needs its commit.
  const count = Math.max(versions.length - 1, PAST_RELEASES.length);
  expect(PAST_RELEASES).toEqual(versions.slice(0, count));
});

describe.runIf(hasGitHistory()).each(PAST_RELEASES)('release %s', (release) => {
  test('its commit has that version', () => {
    expect(JSON.parse(readReleasedFile(release, 'package.json')).version).toBe(release);
  });

  test('the stored rules and routes are those that it shipped', () => {
    const { rules, alertmanager } = findAlertingFiles(release);
    const shippedRules = listReleasedConfig(release).filter((path) =>
      path.startsWith('config/alerts'),
    );
    const shipped = [...shippedRules, 'config/alertmanager.yml'];
    expect([...rules, alertmanager].map(readCopy)).toEqual(
      shipped.map((path) => omitAddress(readReleasedFile(release, path))),
    );
  });

  test('its playbook is stored, if it shipped one', () => {
    const path = 'config/update-cluster.yml';
    const shipped = listReleasedConfig(release).includes(path)
      ? readReleasedFile(release, path)
      : undefined;
    const lastChange = RELEASES_WITH_NEW_PLAYBOOK.findLast(
      (each) => !isBefore(release, each),
    );
    expect(lastChange && readFileSync(getPlaybookPath(lastChange), 'utf8')).toBe(
      shipped,
    );
  });
});
