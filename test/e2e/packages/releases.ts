import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { run } from './steps.ts';

/** The commits of the versions from which operators upgrade to this one. */
export const RELEASES = {
  firstPackaged: '51881ca',
  '0.5.0': '8864284',
  '0.6.0': '7b4678c',
} as const;

const buildRoot = mkdtempSync(join(tmpdir(), 'corosync-exporter-releases-'));
process.on('exit', () => rmSync(buildRoot, { recursive: true }));

/** Returns the most recently modified file that matches a shell pattern. */
export const findNewestFile = (pattern: string): string =>
  run('sh', '-c', `ls -t ${pattern}`).split('\n')[0] as string;

/** Builds a commit and its packages on first use, and returns their directory. */
export function buildRelease(commit: string): string {
  const directory = `${buildRoot}/${commit}`;
  if (existsSync(directory)) return directory;
  run(
    'sh',
    '-c',
    `mkdir ${directory} && git archive ${commit} | tar -x -C ${directory}`,
  );
  const build = 'npm ci --silent --ignore-scripts && npm run build && npm run package';
  run('sh', '-c', `cd ${directory} && ${build}`);
  return directory;
}
