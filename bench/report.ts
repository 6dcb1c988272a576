import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { cpus } from 'node:os';
import { fileURLToPath } from 'node:url';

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

/** Returns the path of docs/reports/NAME.md. */
export const getReportPath = (name: string): string =>
  fileURLToPath(new URL(`../docs/reports/${name}.md`, import.meta.url));

/** Writes docs/reports/NAME.md, with the commit, the machine and the date. */
export function writeReport(
  name: string,
  title: string,
  paragraphs: readonly string[],
): void {
  const file = getReportPath(name);
  const blocks = [`# ${title}`, describeOrigin(), ...paragraphs];
  writeFileSync(file, `${blocks.join('\n\n')}\n`);
  console.log(file);
}

/** A report whose sections are measured separately. */
export interface SectionedReport {
  /** The name of the file in docs/reports, without its extension. */
  readonly name: string;
  readonly introduction: string;
  /** The headings of the measured sections, in order. */
  readonly titles: readonly string[];
  /** The last section. */
  readonly limits: string;
}

/**
 * Measures a part and prints its result. With a report, it also replaces the part's section. A
 * part that fails keeps its previous section, and does not end the others.
 */
export async function runPart(
  part: { readonly name: string; readonly title: string },
  measure: () => Promise<readonly string[]>,
  report: SectionedReport | undefined,
): Promise<void> {
  const start = performance.now();
  try {
    const paragraphs = await measure();
    const seconds = Math.round((performance.now() - start) / 1000);
    console.log(
      `\n## ${part.title} (took ${seconds} s)\n\n${paragraphs.join('\n\n')}\n`,
    );
    if (report !== undefined) writeSection(report, part, paragraphs);
  } catch (error) {
    console.error(`The part ${part.name} failed:`, error);
    process.exitCode = 1;
  }
}

function writeSection(
  { name, introduction, titles, limits }: SectionedReport,
  part: { readonly name: string; readonly title: string },
  paragraphs: readonly string[],
): void {
  const file = getReportPath(name);
  const existing = existsSync(file)
    ? readFileSync(file, 'utf8').split(/^(?=## )/m)
    : [];
  const origin = `Part \`${part.name}\` · ${describeOrigin()}`;
  const sections = titles.flatMap((title) =>
    title === part.title
      ? [[`## ${title}`, origin, ...paragraphs].join('\n\n')]
      : existing.filter((section) => section.startsWith(`## ${title}\n`)),
  );
  const blocks = [introduction, ...sections, limits].map((block) => block.trim());
  writeFileSync(file, `${blocks.join('\n\n')}\n`);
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
