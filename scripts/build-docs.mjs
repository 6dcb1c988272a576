// Converts the manual to the HTML pages that the exporter serves, in dist/docs.
//
// It is plain JavaScript, because `npm run build` has no other tool than the compiler.
import { globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { Marked } from 'marked';

/** The name of each page, by its source. The pages in docs/development are not served. */
const PAGES = new Map(
  globSync('docs/*.md').map((file) => [file, basename(file, '.md')]),
);
const { homepage } = JSON.parse(readFileSync('package.json', 'utf8'));
const isPublished = new URL(homepage).hostname !== 'example.org';

const STYLE_SHEET = `
:root { color-scheme: light dark }
body { font: .9375rem/1.5 system-ui, sans-serif; margin: auto; max-width: 780px; overflow-wrap: break-word; padding: 16px }
h3 { border-top: 1px solid GrayText; margin-top: 2em; padding-top: 1em }
code { font: .87em ui-monospace, monospace }
pre { background: #8882; border-radius: 6px; padding: 8px 12px; white-space: pre-wrap }
table { border-collapse: collapse }
th, td { border-top: 1px solid #8886; padding: 5px 12px 5px 0; text-align: left; vertical-align: top }
code span { white-space: nowrap }
@media (max-width: 900px) {
  thead, td:empty { display: none }
  table, tbody, tr, td { display: block }
  tr { border-top: 1px solid #8886; padding: 5px 0 }
  td { border: 0; padding: 2px 0 }
  td::before { content: attr(data-label) ": "; font-weight: bold }
}
`;

/** Returns the anchor that GitHub gives to a heading, so that the same links work. */
const toAnchor = (heading) =>
  heading
    .toLowerCase()
    .replace(/[^\w -]/g, '')
    .replaceAll(' ', '-');

/** Points a link to the served page if there is one, and otherwise to the repository. */
function resolveLink(href, source) {
  const [path, anchor] = href.split(/(?=#)/);
  if (href.startsWith('#') || /^\w+:/.test(href)) return href;
  const file = join(dirname(source), path);
  return `${PAGES.get(file) ?? `${homepage}/blob/main/${file}`}${anchor ?? ''}`;
}

const marked = new Marked({
  renderer: {
    link({ href, tokens }) {
      // `false` selects the default rendering.
      if (isPublished || !href.startsWith(homepage)) return false;
      const file = new URL(href).pathname.split('/blob/main/')[1];
      return `${this.parser.parseInline(tokens)} (<code>${file}</code>)`;
    },
    heading({ tokens, depth, text }) {
      // The dashboards link to the ID of an alert as it is spelled in the label.
      const alias = /^([A-Z][a-z0-9]+){2,}$/.test(text) ? `<a id="${text}"></a>` : '';
      return `<h${depth} id="${toAnchor(text)}">${alias}${this.parser.parseInline(tokens)}</h${depth}>\n`;
    },
    table({ header, rows }) {
      const render = ({ tokens }) => this.parser.parseInline(tokens);
      // On a narrow screen, each cell is a line that begins with its column's name.
      const renderCell = (cell, column) =>
        `<td data-label="${header[column].text.replaceAll('`', '')}">${render(cell)}</td>`;
      const head = header.map((cell) => `<th>${render(cell)}</th>`).join('');
      const body = rows.map((row) => `<tr>${row.map(renderCell).join('')}</tr>\n`);
      return `<table>\n<thead><tr>${head}</tr></thead>\n${body.join('')}</table>\n`;
    },
  },
  hooks: {
    // A browser would break a line after any hyphen, also in `--option`. A line in a diagram may break.
    postprocess: (html) =>
      html.replace(/(?<=<code[^>]*>)[^<]+/g, (code) =>
        code.replace(/\w+-[\w-]*|(?<!-)--?\w[\w-]*/g, '<span>$&</span>'),
      ),
  },
});

mkdirSync('dist/docs', { recursive: true });
for (const [source, page] of PAGES) {
  const markdown = readFileSync(source, 'utf8');
  const walkTokens = (token) => {
    if (token.type === 'link') token.href = resolveLink(token.href, source);
  };
  const [, title] = /^# (.*)/.exec(markdown);
  writeFileSync(
    `dist/docs/${page}.html`,
    `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="referrer" content="no-referrer">
<title>${title} · corosync-exporter</title>
<style>${STYLE_SHEET}</style>
<nav><a href="..">Cluster status</a></nav>
<main>
${marked.parse(markdown, { walkTokens })}</main>
<footer>The package installs this manual and its example files in <code>/usr/share/doc/corosync-exporter</code>.</footer>
</html>
`,
  );
}
