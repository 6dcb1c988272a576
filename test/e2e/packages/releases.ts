import { run } from './steps.ts';
import { cache } from './systems.ts';

/** The commits of the versions from which operators upgrade to this one. */
const COMMITS = {
  firstPackaged: '51881ca',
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
} as const;

/** A version from which operators upgrade to this one. */
export type EarlierRelease = keyof typeof COMMITS;

/** Builds a release and its packages on first use, and returns their directory. */
export function buildRelease(release: EarlierRelease): string {
  return cache(COMMITS[release], (directory) => {
    run('sh', '-c', `git archive ${COMMITS[release]} | tar -x -C ${directory}`);
    const build =
      'npm ci --silent --ignore-scripts && npm run build && npm run package';
    run('sh', '-c', `cd ${directory} && ${build}`);
  });
}

/** Returns the path of the package of an earlier release, or else of the working tree. */
export function findPackage(format: 'deb' | 'rpm', release?: EarlierRelease): string {
  const directory = release ? buildRelease(release) : '.';
  const newestFirst = run(
    'sh',
    '-c',
    `ls -t ${directory}/corosync-exporter*.${format}`,
  );
  return newestFirst.split('\n')[0] as string;
}
