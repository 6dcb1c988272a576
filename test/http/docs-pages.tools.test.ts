import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { allChecks, PROMETHEUS_ONLY_ALERTS } from '../../exporter/health/catalog.ts';
import { EXPORTER_PATH } from '../lab/exporter.ts';
import { findFreePort } from '../support/free-port.ts';
import { listCommands, SERVED_DOCS } from '../support/manual.ts';
import { tempDir } from '../support/temp-dir.ts';
import { type Browser, launchBrowser, type Page } from '../ui-tools/browser.ts';

const GET_STARTED = readFileSync('docs/get-started.md', 'utf8');
const PROMETHEUS_GUIDE = readFileSync('docs/prometheus.md', 'utf8');
const ALERTS = [
  ...new Set([...allChecks.map(({ id }) => id), ...PROMETHEUS_ONLY_ALERTS]),
];

let address: string;
let exporter: ChildProcess;
let browser: Browser;
let page: Page;
beforeAll(async () => {
  address = `127.0.0.1:${await findFreePort()}`;
  const demo = spawn(EXPORTER_PATH, ['--demo', `--web.listen-address=${address}`]);
  exporter = demo;
  await once(demo.stderr, 'data');
  browser = await launchBrowser();
  page = await browser.newPage();
});
afterAll(async () => {
  exporter?.kill();
  await browser?.close();
});

const runShell = (script: string): string =>
  execFileSync('bash', ['-ec', script], { encoding: 'utf8' });

/** Lists the links to the manual in some files, after the `sed` command of the manual. */
function listLinks(files: string): string[] {
  const [, expression] = /sed -i ('.*https.*') corosync/.exec(GET_STARTED) ?? [];
  const text = runShell(`sed ${expression} ${files} | grep node1:15405/docs`);
  const links = text
    .replaceAll('node1:15405', address)
    .match(/http:[^ "\n]*\/docs\/[^ "\n]*/g);
  return [...new Set(links)];
}

/** Opens a link, and returns the text of the heading or row that it has scrolled to. */
async function open(link: string): Promise<unknown> {
  await page.goto(link);
  return page.evaluate(`{
    const target = document.querySelector(':target')?.closest('h2, h3, tr, p');
    const top = target?.getBoundingClientRect().top;
    top > -50 && top < innerHeight ? target.textContent : undefined;
  }`);
}

test('the links of the dashboards open the entry of each alert, and the error codes', async () => {
  const [link = '', codesLink = '', ...others] = listLinks('dashboards/*.json').sort();
  expect(others).toEqual([]);
  expect(await open(codesLink)).toBe('Dispatch error codes');
  for (const id of ALERTS)
    expect(await open(link.replace(/\$\{__value.raw\}/, id))).toBe(id);
});

test('the links in the rules of every release open their entries', async () => {
  const links = listLinks('config/*.yml test/contracts/released/*/alerts.yml');
  expect(links.length).toBeGreaterThan(90);
  for (const link of links.filter((each) => !each.endsWith('{{'))) {
    const id = ALERTS.find((each) => link.endsWith(`#${each.toLowerCase()}`));
    expect(await open(link), link).toEqual(id ?? expect.any(String));
  }
});

test('the link of CorosyncProblem opens the entry of its check', async () => {
  const link = listLinks('config/alerts.yml').find((each) => each.endsWith('{{')) ?? '';
  for (const { id } of allChecks)
    expect(await open(link.replace('{{', id.toLowerCase())), id).toContain(id);
});

test('the copy of the pages for metrics-only has working links', async () => {
  const commands = listCommands(PROMETHEUS_GUIDE, /\/\*\.html/).join('\n');
  runShell(
    commands
      .replace('root@node1:/usr/libexec/corosync-exporter/', '')
      .replace(/scp '(.*)'/, 'cp $1')
      .replaceAll('/var/www/html/corosync', tempDir),
  );
  expect(await open(`file://${tempDir}/alerts.html#CorosyncDown`)).toBe('CorosyncDown');
  const link = await page.$eval('a[href$="#restart-corosync"]', ({ href }) => href);
  expect(await open(link)).toBe('Restart Corosync');
  const other = await page.$eval(
    'a[href^="alerting"][href$="#silences"]',
    ({ href }) => href,
  );
  expect(await open(other)).toBe('Silences');
});

test.each(
  SERVED_DOCS.flatMap((name) =>
    (/^(alerts|metrics|runbooks)$/.test(name) ? [320, 390, 820, 901] : [320, 901]).map(
      (width) => [name, width] as const,
    ),
  ),
)(
  'the page %s fits a screen of %i pixels, and no line ends inside an option',
  async (name, width) => {
    await page.setViewport({ width, height: 800 });
    await page.goto(`http://${address}/docs/${name}`);
    expect(await page.$eval('html', ({ scrollWidth }) => scrollWidth)).toBe(width);
    const brokenOptions = await page.evaluate(`
      [...document.querySelectorAll('code, code *')].flatMap((element) => [...element.childNodes])
        .filter((node) => node instanceof Text)
        .flatMap((node) => [...node.data.matchAll(/--\\w[\\w-]*/g)].filter((match) => {
          const range = new Range();
          range.setStart(node, match.index);
          range.setEnd(node, match.index + match[0].length);
          return new Set([...range.getClientRects()].map(({ top }) => top)).size > 1;
        })).flat()`);
    expect(brokenOptions).toEqual([]);
  },
);
