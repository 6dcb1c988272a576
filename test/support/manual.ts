import { globSync, readFileSync } from 'node:fs';
import { basename } from 'node:path';

/** The pages of the operators' manual. The packages have no others. */
export const OPERATOR_PAGES = globSync('docs/*.md');

/** The names under which the exporter serves those pages. */
export const SERVED_DOCS = OPERATOR_PAGES.map((file) => basename(file, '.md'));

/** The only link that leaves the npm package. The registry points it to the repository. */
export const LINK_FOR_DEVELOPERS = 'README.md: CONTRIBUTING.md';

/** Returns the text below a heading of the runbooks or of the alert reference. */
export function readManualSection(heading: string): string {
  const section = ['docs/runbooks.md', 'docs/alerts.md']
    .flatMap((file) => readFileSync(file, 'utf8').split(/^#+ /m))
    .find((each) => each.startsWith(`${heading}\n`));
  if (section === undefined) throw new Error(`The manual has no section "${heading}"`);
  return section;
}

/** Lists the inline code and the lines of code blocks that match, in the order of the text. */
export const listCommands = (text: string, pattern: RegExp): string[] =>
  Array.from(
    text.matchAll(/`([^`\n]+)`|^ {4,}(\S.*)/gm),
    ([, inline, line = '']) => inline ?? line,
  ).filter((command) => pattern.test(command));

/** Returns the script that creates a bug report, so that a test can replace the paths in it. */
export const readBugReportScript = (): string =>
  readFileSync('packaging/bug-report', 'utf8');
