import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { cluster } from '../../dashboards/cluster.ts';
import { clusters } from '../../dashboards/clusters.ts';
import { services } from '../../dashboards/services.ts';
import { settings } from '../../exporter/config/config.ts';
import { knownProblems } from '../../exporter/health/legacy-phrases.ts';
import { rulesIn } from '../e2e/alerts/promtool.ts';
import { everyProblem, urgencyOf } from '../every-problem.ts';
import { releasedRules, ruleFiles } from '../support/rule-files.ts';

const read = (file: string): string => readFileSync(file, 'utf8');
const guides = readdirSync('docs').filter((name) => name.endsWith('.md'));
const documents = [
  'README.md',
  'CONTRIBUTING.md',
  'src/README.md',
  ...guides.map((name) => `docs/${name}`),
];
const dashboards = [cluster, clusters, services];
const users = [
  ...ruleFiles,
  ...releasedRules,
  ...dashboards.map(({ uid }) => `dashboards/${uid}.json`),
];
const manifest = JSON.parse(read('package.json'));

/** The name, type and help of each metric. */
const metrics = [
  ...read('test/metrics/demo.prom').matchAll(/^# HELP (\S+) (.*)\n# TYPE \S+ (\w+)$/gm),
].map(([, name, help, type]) => ({
  name: String(name),
  row: `| ${type} | ${help} |`,
}));

test('docs/metrics.md lists every metric with its type and help, and no other', () => {
  const rows = [
    ...read('docs/metrics.md').matchAll(
      /^\| `(\w+)(?:\{.*\})?` (\| (?:gauge|counter) \| .*)$/gm,
    ),
  ];
  expect(rows.map(([, name, row]) => `${name} ${row}`)).toEqual(
    metrics.map(({ name, row }) => `${name} ${row}`),
  );
});

test('every metric is used by an alert, a dashboard or a runbook', () => {
  const text = [...users, 'docs/runbooks.md'].map(read).join();
  expect(
    metrics
      .map(({ name }) => name)
      .filter((name) => !new RegExp(`\\b${name}\\b`).test(text)),
  ).toEqual([]);
});

test('alerts and dashboards use no metric that does not exist', () => {
  const known = new Set(metrics.map(({ name }) => name));
  const prefixes = [...new Set([...known].map((name) => name.replace(/_.*/, '')))];
  for (const file of users) {
    const used =
      read(file).match(new RegExp(`\\b(${prefixes.join('|')})_\\w+`, 'g')) ?? [];
    const unknown = used.filter((name) => !known.has(name));
    expect(unknown, file).toEqual([]);
  }
});

test('the JSON files of the dashboards are up to date', () => {
  for (const each of dashboards) {
    expect(JSON.parse(read(`dashboards/${each.uid}.json`))).toEqual(
      JSON.parse(JSON.stringify(each)),
    );
  }
});

test('every alert links to its runbook, which starts with commands', () => {
  const rules = ruleFiles.flatMap(rulesIn);
  const sections = read('docs/runbooks.md').split(/^## /m);
  for (const { alert, annotations } of rules) {
    // The exporter finds what this one is about.
    if (alert === undefined || alert === 'CorosyncProblem') continue;
    expect(annotations.runbook_url).toBe(
      `${manifest.homepage}/blob/main/docs/runbooks.md#${alert.toLowerCase()}`,
    );
    expect(
      sections.find((section) => section.startsWith(`${alert}\n`)),
      alert,
    ).toMatch(/\*\*Check\*\*\n\n {4}\S/);
  }
});

const anchor = (heading: string) =>
  heading
    .toLowerCase()
    .replace(/[^\w -]/g, '')
    .replaceAll(' ', '-');

/** Where links into a document can lead. */
const anchorsIn = (file: string): string[] => [
  ...Array.from(read(file).matchAll(/^#+ (.*)$/gm), ([, heading = '']) =>
    anchor(heading),
  ),
  ...Array.from(read(file).matchAll(/<a id="(.*?)">/g), ([, id = '']) => id),
];

const problems = everyProblem();

test('docs/problems.md says about each problem how bad it is, and when somebody is called', () => {
  const sections = read('docs/problems.md').matchAll(/^### (.*)\n\n\*\*(.*?)\.\*\*/gm);
  expect(Array.from(sections, ([, what, urgency]) => `${what}: ${urgency}`)).toEqual(
    knownProblems.map((what) => `${what}: ${urgencyOf(what, problems)}`),
  );
});

test('exporter.yml knows the words of each problem', () => {
  const words = new Set(problems.map(({ what }) => what));
  expect([...words].sort()).toEqual([...knownProblems].sort());
});

test('links from the alerts of all versions lead somewhere', () => {
  const urls = [...ruleFiles, ...releasedRules].flatMap((file) =>
    [...read(file).matchAll(/runbooks\.md#([\w-]+)/g)].map(([, id = '']) => id),
  );
  expect(urls.length).toBeGreaterThan(40);
  // These were headings, too.
  const others = [
    'planned-work',
    'two-nodes-do-not-hear-each-other',
    'ping-works-but-corosync-does-not-connect',
    'remove-a-quorum-device-without-quorum',
    'pacemakers-commands',
    'end-a-maintenance',
    'exceptions',
    'useful-queries',
  ];
  expect(anchorsIn('docs/runbooks.md')).toEqual(
    expect.arrayContaining([...urls, ...others]),
  );
});

test('Alertmanager knows the alerts of all files', () => {
  const { route } = parse(read('config/alertmanager.yml'));
  const warnings = route.routes.at(-1).matchers[0].replace(/^alertname=~"|"$/g, '');
  const names = ruleFiles.flatMap(rulesIn).flatMap(({ alert }) => alert ?? []);
  expect(names.filter((name) => !new RegExp(`^(${warnings})$`).test(name))).toEqual([]);
});

test('docs/configuration.md lists every setting', () => {
  const rows = [...read('docs/configuration.md').matchAll(/^\| `([\w.-]+)` \|/gm)].map(
    ([, name]) => name,
  );
  expect(rows).toEqual(Object.keys(settings));
});

test('links between the documents lead somewhere', () => {
  for (const document of documents) {
    for (const [, target = ''] of read(document).matchAll(
      /\]\((?!https?:)([^)]+)\)/g,
    )) {
      const [path = '', section] = target.split('#');
      const file = path === '' ? document : join(dirname(document), path);
      const message = `${document}: ${target}`;
      if (section) expect(anchorsIn(file), message).toContain(section);
      else expect(existsSync(file), message).toBe(true);
    }
  }
});

test('the files that CONTRIBUTING.md names are there', () => {
  const names = read('CONTRIBUTING.md').matchAll(
    /`((?:config|dashboards|docs|exporter|packaging|src|test)\/[\w./-]+)`/g,
  );
  const files = Array.from(names, ([, name = '']) => name);
  expect(files.length).toBeGreaterThan(10);
  expect(files.filter((file) => !file.includes('NAME') && !existsSync(file))).toEqual(
    [],
  );
});
