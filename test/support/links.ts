import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

/** Returns the anchor that GitHub gives a heading. */
export const toAnchor = (heading: string) =>
  heading
    .toLowerCase()
    .replace(/[^\w -]/g, '')
    .replaceAll(' ', '-');

/** Lists the anchors of a Markdown or HTML file. */
export const listAnchors = (file: string): string[] =>
  Array.from(
    readFileSync(file, 'utf8').matchAll(/^#+ (.*)$|<\w+ id="(.*?)">/gm),
    ([, heading = '', id]) => id ?? toAnchor(heading),
  );

/** Whether the file and the anchor of a relative link exist. */
export function linkResolves(document: string, target: string): boolean {
  const [path = '', anchor] = target.split('#');
  const file = path === '' ? document : join(dirname(document), path);
  return (
    existsSync(file) && (anchor === undefined || listAnchors(file).includes(anchor))
  );
}

/** Lists the dead relative links in the Markdown files below a directory. */
export function findDeadLinks(directory: string): string[] {
  // The links of a reference.md are relative to the alert reference, of which it is a part.
  const filter =
    '-name node_modules -prune -o -name *.md ! -name reference.md -print'.split(' ');
  const documents = execFileSync('find', [directory, ...filter], { encoding: 'utf8' })
    .trim()
    .split('\n');
  return documents.flatMap((document) =>
    Array.from(
      readFileSync(document, 'utf8').matchAll(/\]\((?!https?:)([^)]+)\)/g),
      ([, target = '']) => target,
    )
      .filter((target) => !linkResolves(document, target))
      .map((target) => `${document}: ${target}`),
  );
}
