import { readFileSync } from 'node:fs';
import { type PastRelease, RELEASE_COMMITS } from '../../support/releases.ts';
import { run } from './steps.ts';
import { cache } from './systems.ts';

const { version } = JSON.parse(readFileSync('package.json', 'utf8'));

/** Whether the package of the working tree is an upgrade from a release. If not, says so. */
export function canUpgradeFrom(release: PastRelease): boolean {
  if (release === version)
    console.log(
      `Skipped the upgrade from ${release}: package.json has the same version`,
    );
  return release !== version;
}

/** Builds a release and its packages on first use, and returns their directory. */
export function buildRelease(release: PastRelease): string {
  const commit = RELEASE_COMMITS[release];
  return cache(commit, (directory) => {
    run('sh', '-c', `git archive ${commit} | tar -x -C ${directory}`);
    const build =
      'npm ci --silent --ignore-scripts && npm run build && npm run package';
    run('sh', '-c', `cd ${directory} && ${build}`);
  });
}

/** Returns the path of the package of an earlier release, or else of the working tree. */
export function findPackage(format: 'deb' | 'rpm', release?: PastRelease): string {
  const directory = release ? buildRelease(release) : '.';
  const newestFirst = run(
    'sh',
    '-c',
    `ls -t ${directory}/corosync-exporter*.${format}`,
  );
  return newestFirst.split('\n')[0] as string;
}
