import { execFileSync } from 'node:child_process';
import { cpus } from 'node:os';

const run = (command: string, ...args: string[]) =>
  execFileSync(command, args, { encoding: 'utf8' }).trim();
/** Read at startup, because the checkout can change during a long measurement. */
const changes = run(
  'git',
  'status',
  '--porcelain',
  'src',
  'exporter',
  'helpers',
  'packaging',
  'config',
);
const commit = `${run('git', 'rev-parse', '--short', 'HEAD')}${changes && ', with uncommitted changes'}`;

/** Describes the commit, the date and the machine of a measurement. */
export function describeOrigin(): string {
  const corosync = /version '([\d.]+)'/.exec(run('corosync', '-v'))?.[1];
  const prometheus = /version ([\d.]+)/.exec(run('prometheus', '--version'))?.[1];
  const [cpu] = cpus();
  return [
    `Commit ${commit}`,
    new Date().toISOString().slice(0, 10),
    `corosync ${corosync}`,
    `Prometheus ${prometheus}`,
    `Node.js ${process.versions.node}`,
    `${cpus().length} cores${cpu && ` (${cpu.model.trim()})`}`,
  ].join(' · ');
}

/** Measures a part and prints its result. A failure sets the exit status, and ends no other part. */
export async function runPart(
  title: string,
  measure: () => Promise<readonly string[]>,
): Promise<void> {
  const start = performance.now();
  try {
    const paragraphs = await measure();
    const seconds = Math.round((performance.now() - start) / 1000);
    console.log(`\n## ${title} (took ${seconds} s)\n\n${paragraphs.join('\n\n')}\n`);
  } catch (error) {
    console.error(`${title} failed:`, error);
    process.exitCode = 1;
  }
}

/** Formats a header and rows as a Markdown table. */
export function table(
  header: readonly string[],
  rows: readonly (readonly (string | number)[])[],
): string {
  return [header, header.map(() => '---'), ...rows]
    .map((row) => `| ${row.join(' | ')} |`)
    .join('\n');
}
