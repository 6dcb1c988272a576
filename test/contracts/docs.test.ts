import { execFileSync } from 'node:child_process';
import {
  cpSync,
  existsSync,
  globSync,
  readdirSync,
  readFileSync,
  writeFileSync,
} from 'node:fs';
import { expect, test } from 'vitest';
import { clusterDashboard } from '../../dashboards/cluster.ts';
import { overviewDashboard } from '../../dashboards/clusters.ts';
import { servicesDashboard } from '../../dashboards/services.ts';
import { settings } from '../../exporter/config/config.ts';
import { generatedFiles } from '../../scripts/generate/files.ts';
import { allMetrics } from '../../scripts/generate/metric-reference.ts';
import { ruleGroups } from '../../scripts/generate/rule-files.ts';
import { hasFixedValues, readDocumentedValues } from '../support/label-values.ts';
import {
  findDeadLinks,
  linkResolves,
  listAnchors,
  toAnchor,
} from '../support/links.ts';
import { LINK_FOR_DEVELOPERS, OPERATOR_PAGES, SERVED_DOCS } from '../support/manual.ts';
import {
  getReleasedFilePath,
  LATEST_RELEASE,
  PAST_RELEASES,
} from '../support/releases.ts';
import { findAlertingFiles } from '../support/rule-files.ts';
import { tempDir } from '../support/temp-dir.ts';

const read = (file: string): string => readFileSync(file, 'utf8');
const guides = execFileSync('find', ['docs', '-name', '*.md'], { encoding: 'utf8' })
  .trim()
  .split('\n');
const documents = [
  'README.md',
  'CONTRIBUTING.md',
  'CHANGELOG.md',
  'src/README.md',
  'helpers/README.md',
  ...guides,
];
const dashboards = [clusterDashboard, overviewDashboard, servicesDashboard];
const allRuleFiles = (['current', ...PAST_RELEASES] as const).flatMap(
  (release) => findAlertingFiles(release).rules,
);
const metricUsers = [
  ...findAlertingFiles('current').rules,
  ...dashboards.map(({ uid }) => `dashboards/${uid}.json`),
];
const alertNames = ruleGroups.flatMap(({ rules }) => rules.map(({ alert }) => alert));

test.each(Object.entries(generatedFiles))(
  '%s is up to date (npm run generate)',
  (file, render) => {
    expect(read(file)).toBe(render());
  },
);

test('the JSON files of the dashboards are up to date (npm run generate)', () => {
  for (const dashboard of dashboards)
    expect(JSON.parse(read(`dashboards/${dashboard.uid}.json`))).toEqual(
      JSON.parse(JSON.stringify(dashboard)),
    );
});

test('every alert has a reference entry with its meaning, diagnosis and fix', () => {
  const entries = read('docs/alerts.md').split(/^### /m);
  const isComplete = (alert: string) =>
    /\*\*Meaning\.\*\*.*\*\*Diagnosis\.\*\*.*\*\*Fix\.\*\*/s.test(
      entries.find((entry) => entry.startsWith(`${alert}\n`)) ?? '',
    );
  expect(alertNames.filter((alert) => !isComplete(alert))).toEqual([]);
});

test('no guide links to the changelog, which the packages install compressed', () => {
  expect(guides.filter((file) => /\]\([./]*CHANGELOG\.md/.test(read(file)))).toEqual(
    [],
  );
});

test('rules and dashboards use only metrics that exist', () => {
  const names = allMetrics.map(({ name }) => name);
  const prefixes = new Set(names.map((name) => name.replace(/_.*/, '')));
  const pattern = new RegExp(`\\b(${[...prefixes].join('|')})_\\w+`, 'g');
  for (const file of metricUsers)
    expect(
      (read(file).match(pattern) ?? []).filter((name) => !names.includes(name)),
      file,
    ).toEqual([]);
});

test('docs/metrics.md lists the values of every label that has a fixed set', () => {
  for (const { name, labelNames = [] } of allMetrics)
    for (const label of labelNames.filter((each) => hasFixedValues(name, each)))
      expect(readDocumentedValues(name, label), `${name}{${label}}`).not.toEqual([]);
});

test('the docs name only alerts that exist', () => {
  const pattern = /\b(?:Corosync|Pacemaker|Proxmox|Drbd)[A-Z][a-z]\w+/g;
  for (const file of ['README.md', ...OPERATOR_PAGES])
    expect(
      (read(file).match(pattern) ?? []).filter((name) => !alertNames.includes(name)),
      file,
    ).toEqual([]);
});

test('the runbook links of all releases resolve', () => {
  const links = allRuleFiles.flatMap((file) => [
    ...read(file).matchAll(/(docs\/\w+\.md)#([\w-]+)/g),
  ]);
  expect(links.length).toBeGreaterThan(100);
  const anchors = new Map(guides.map((file) => [file, listAnchors(file)]));
  for (const [, file = '', anchor] of links)
    expect(anchors.get(file), file).toContain(anchor);
  // These were headings in a release.
  expect(anchors.get('docs/runbooks.md')).toEqual(
    expect.arrayContaining(
      read(getReleasedFilePath(LATEST_RELEASE, 'runbook-anchors.txt'))
        .trim()
        .split('\n'),
    ),
  );
});

test('the pages and sections that the messages name exist', () => {
  const sources = globSync(['{exporter,dashboards}/**/*.ts', 'config/reboot-checks/*'])
    .map(read)
    .join('\n');
  const links = [...sources.matchAll(/DOCS_URL\}\/(\w+\.md#[\w-]+)/g)].map(
    ([, link = '']) => link,
  );
  const runbooks = [...sources.matchAll(/runbook "(.+?)"/g)].map(
    ([, name = '']) => `runbooks.md#${toAnchor(name.replace('\\', ''))}`,
  );
  const sections = [
    ...sources.matchAll(/see "(.+?)" in (?:the manual|docs\/updates)/g),
  ].map(([, name = '']) => `updates.md#${toAnchor(name)}`);
  for (const targets of [links, runbooks, sections]) {
    expect(targets).not.toEqual([]);
    expect(targets.filter((each) => !linkResolves('docs/alerts.md', each))).toEqual([]);
  }
});

test('a reference to another page or alert is a link', () => {
  const pattern =
    /\S+\.md\b|\b(?:Corosync|Pacemaker|Proxmox|Drbd)[A-Z][a-z]\w+|runbook "|[Ss]ee (?:"|the (?:\w+ )?(?:reference|runbook|manual))/g;
  // Comments, code, headings and links.
  const exempt = /<!--.*?-->|```[\s\S]*?```|^(?: {4}|#).*|\[.*?\]\(.*?\)|`.*?`/gm;
  for (const file of ['README.md', ...OPERATOR_PAGES])
    expect(read(file).replace(exempt, '…').match(pattern), file).toBeNull();
});

test('a limit is something that is unknown, late or not checked', () => {
  const rows = read('docs/limits.md').match(/(?<=^\| kind \|.*\n.*\n)(?:\|.*\n)+/gm);
  const kinds = rows?.join('').match(/(?<=^\| )[^|]+(?= \|)/gm);
  expect(new Set(kinds)).toEqual(new Set(['unknown', 'late', 'not checked']));
});

test('every runbook that stops Corosync says to release the DLM lockspaces', () => {
  const stopping = read('docs/runbooks.md')
    .split(/^## /m)
    .filter((text) => /systemctl (stop|restart|mask --now) corosync(?!-)/.test(text));
  expect(stopping).not.toEqual([]);
  for (const text of stopping) expect(text).toContain('(#release-dlm-lockspaces)');
});

test('docs/configuration.md lists every setting', () => {
  const [, settingsSection = ''] = read('docs/configuration.md').split(
    /^\| setting \|/m,
  );
  const rows = settingsSection.split('\n\n')[0]?.matchAll(/^\| `([\w.-]+)` \|/gm);
  expect(Array.from(rows ?? [], ([, name]) => name)).toEqual(Object.keys(settings));
});

test('the links between documents resolve', () => {
  expect(findDeadLinks('.')).toEqual([]);
});

test('the documents of the npm package link only to its own files', () => {
  const files = JSON.parse(read('package.json')).files.filter(
    (each) => each !== 'dist',
  );
  execFileSync('sh', ['-c', `cp -r --parents ${files.join(' ')} "$0"`, tempDir]);
  expect(findDeadLinks(tempDir)).toEqual([`${tempDir}/${LINK_FOR_DEVELOPERS}`]);
});

test("no operator's page refers to a developer's page", () => {
  const pattern = /development\/|CONTRIBUTING|helpers\/README|design note/;
  expect(OPERATOR_PAGES.filter((file) => pattern.test(read(file)))).toEqual([]);
});

// The .deb and the .rpm are checked in test/e2e/packages.
test("the npm package and the served pages omit the developers' pages", {
  tags: 'slow',
  timeout: 60_000,
}, () => {
  // A copy, because npm would run the build in the checkout, beside other tests.
  const copy = `${tempDir}/package`;
  cpSync('docs', `${copy}/docs`, { recursive: true });
  const { name, version, files } = JSON.parse(read('package.json'));
  writeFileSync(`${copy}/package.json`, JSON.stringify({ name, version, files }));
  const archive = execFileSync('npm', ['pack', '--silent'], {
    cwd: copy,
    encoding: 'utf8',
  });
  const packed = execFileSync('tar', ['-tf', archive.trim()], {
    cwd: copy,
    encoding: 'utf8',
  });
  expect(packed.match(/docs\/.*\.md/g)?.sort()).toEqual(OPERATOR_PAGES.toSorted());
  expect(readdirSync('dist/docs').sort()).toEqual(
    SERVED_DOCS.map((page) => `${page}.html`).sort(),
  );
});

test('the exporter serves every page that a dashboard or a rule links to', () => {
  const pages = metricUsers.flatMap((file) =>
    Array.from(read(file).matchAll(/https:\S*\/docs\/(\S+?)\.md/g), ([, page]) => page),
  );
  expect(pages).toContain('metrics');
  expect(SERVED_DOCS).toEqual(expect.arrayContaining([...new Set(pages)]));
});

test('the links of the served pages resolve', { tags: 'slow' }, () => {
  const repository = `${JSON.parse(read('package.json')).homepage}/blob/main/`;
  for (const page of SERVED_DOCS.map((name) => `dist/docs/${name}.html`)) {
    const targets = Array.from(read(page).matchAll(/href="(.*?)"/g), ([, href = '']) =>
      href.replace(repository, '../../').replace(/^[\w-]+(?=#|$)/, '$&.html'),
    ).filter((target) => !/^https?:/.test(target));
    expect(read(page)).not.toContain('href="https://example.org');
    // A link to a page that is not served would have become this plain text.
    expect(read(page)).not.toMatch(/\(<code>[^)]*\.md<\/code>\)/);
    expect(targets).toContain('..');
    expect(targets.filter((target) => !linkResolves(page, target))).toEqual([]);
  }
});

test('the source files that the docs name exist', () => {
  const pattern =
    /`((?:bench|config|dashboards|docs|exporter|helpers|packaging|scripts|src|test)\/[\w./-]+)`/g;
  const paths = documents
    .filter((file) => file !== 'CHANGELOG.md')
    .flatMap((file) =>
      Array.from(read(file).matchAll(pattern), ([, path = '']) => path),
    );
  expect(paths.length).toBeGreaterThan(10);
  expect(paths.filter((path) => !path.includes('NAME') && !existsSync(path))).toEqual(
    [],
  );
});
