import { existsSync } from 'node:fs';
import { PAST_RELEASES, type PastRelease } from './releases.ts';

/** Returns the path for a copy of the playbook that is new in this release. */
export const getPlaybookPath = (release: PastRelease): string =>
  `test/contracts/released-playbooks/${release}.yml`;

/**
 * The releases that introduced or changed the playbook for rolling reboots. Each other release
 * has the playbook of its predecessor, or none before 0.5.0.
 */
export const RELEASES_WITH_NEW_PLAYBOOK: readonly PastRelease[] = PAST_RELEASES.filter(
  (release) => existsSync(getPlaybookPath(release)),
);
