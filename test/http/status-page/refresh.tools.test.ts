import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import type { ClusterState } from '../../../exporter/health/state.ts';
import { parseHistoryExpansion } from '../../../exporter/http/status-page/history.ts';
import {
  contentSecurityPolicy,
  renderPage,
} from '../../../exporter/http/status-page/page.ts';
import type { ClusterEvent } from '../../../exporter/model/event.ts';
import { buildCluster, buildPacemaker, buildResource } from '../../support/states.ts';
import {
  type Browser,
  INSECURE_HOST,
  launchBrowser,
  type Page,
} from '../../ui-tools/browser.ts';

const HOUR_MS = 3_600_000;

/** The snapshot that the server renders. */
let state: ClusterState;
/** Replaces the server's way to answer. */
let interfere: ((response: ServerResponse, body: string) => void) | undefined;
const server = createServer((request, response) => {
  const { pathname, searchParams } = new URL(request.url ?? '', 'http://localhost');
  if (pathname !== '/') return void response.writeHead(404).end();
  const expansion = parseHistoryExpansion(Object.fromEntries(searchParams));
  const body = renderPage(state, undefined, expansion);
  response.setHeader('Content-Security-Policy', contentSecurityPolicy);
  if (interfere) interfere(response, body);
  else response.end(body);
});

let browser: Browser;
let page: Page;
beforeAll(async () => {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  browser = await launchBrowser();
});
afterEach(async () => {
  interfere = undefined;
  await page?.close();
});
afterAll(async () => {
  await browser?.close();
  server.close();
});

async function open(shown: ClusterState, width: number): Promise<void> {
  state = shown;
  page = await browser.newPage();
  await page.setViewport({ width, height: 600 });
  await page.goto(`http://${INSECURE_HOST}:${(server.address() as AddressInfo).port}/`);
}

/** Serves another snapshot, and waits until the page shows it. */
async function refreshTo(next: ClusterState): Promise<void> {
  state = { ...next, time: state.time + 1000 };
  await page.waitForSelector(
    `header time[datetime="${new Date(state.time).toISOString()}"]`,
    { timeout: 0 },
  );
}

const readText = (selector: string): Promise<string> =>
  page.$eval(selector, ({ textContent }) => textContent);
const readTop = (selector: string): Promise<number> =>
  page.$eval(selector, (element) => element.getBoundingClientRect().top);
const isNoticeShown = (): Promise<boolean> =>
  page.$eval('#out-of-date', (element) => element.checkVisibility());

async function pressEditKey(key: 'c' | 'v'): Promise<void> {
  await page.keyboard.down('Control');
  await page.keyboard.press(key);
  await page.keyboard.up('Control');
}

/** Returns the text of the clipboard, by pasting it as a user would. */
async function paste(): Promise<unknown> {
  await page.evaluate(
    `document.body.appendChild(document.createElement('textarea')).focus()`,
  );
  await pressEditKey('v');
  return page.evaluate(
    `{ const area = document.querySelector('textarea'); area.remove(); area.value }`,
  );
}

/** Returns an incident for each of the last hours, newest first. */
const buildIncidents = (count: number, endMs = buildCluster().time): ClusterEvent[] =>
  Array.from({ length: count }, (_, hour) =>
    [1, 2, 3].map(
      (i): ClusterEvent => ({
        kind: 'pause',
        seconds: i,
        time: endMs - (hour + 1) * HOUR_MS - 1000 * i,
      }),
    ),
  ).flat();

const pacemaker = buildPacemaker(
  ['web', 'mail', 'db'].map((name) => buildResource(name, ['node1'])),
);

describe.each([1100, 360])('on a screen of %i pixels', (width) => {
  test('a selected command can still be copied after its problem has moved down', async () => {
    await open(buildCluster({ nodes: 5, broken: [[2, 3]] }), width);
    const command = await readText('#summary code');
    await page.click('#summary code');
    await refreshTo(buildCluster({ nodes: 5, broken: [[2, 3]] }));
    const down = buildPacemaker([buildResource('mail', [])]);
    await refreshTo(buildCluster({ nodes: 5, broken: [[2, 3]], pacemaker: down }));
    expect(await readText('#summary code')).not.toBe(command);
    await pressEditKey('c');
    expect(await paste()).toBe(command);
  });

  test('a command is copied exactly with a key or a click, over plain HTTP', async () => {
    const name = (id: number): string => `a  <b>&'\u00a0${id}`;
    await open(buildCluster({ absent: [2], name }), width);
    expect(await page.evaluate('isSecureContext')).toBe(false);
    await page.focus('#summary a');
    await page.keyboard.press('Tab');
    await refreshTo(state);
    await page.keyboard.press('Enter');
    expect(await paste()).toBe(state.problems[0]?.command);
    await page.click('#details button');
    expect(await paste()).toBe('corosync-exporter may-reboot --dry-run');
  });

  test('an expanded incident stays in place while everything above it changes', async () => {
    const events = buildIncidents(10);
    await open(buildCluster({ pacemaker, events }), width);
    const incident = `#incident-${events.at(-1)?.time}`;
    await page.click(`${incident} summary`);
    await page.$eval(incident, (element) =>
      element.scrollIntoView({ block: 'center' }),
    );
    const top = await readTop(incident);
    const { time } = state;
    // The new incident displaces the expanded one from the latest ten.
    const more = [...buildIncidents(1, time + HOUR_MS), ...events];
    for (const options of [
      { absent: [2], broken: [[1, 3]], pacemaker, events: more },
      { pacemaker: 'outdated', events: more },
    ] as const) {
      await refreshTo(buildCluster(options));
      expect(Math.abs((await readTop(`${incident}[open]`)) - top)).toBeLessThan(2);
      expect(await page.$(`${incident} summary:focus`)).not.toBeNull();
    }
  });

  test('without the exporter, the page says so at every scroll position, and keeps its problem', async () => {
    await open(
      buildCluster({ absent: [2], pacemaker, events: buildIncidents(10) }),
      width,
    );
    const summary = await readText('#summary');
    await page.$eval('#services', (element) =>
      element.scrollIntoView({ block: 'center' }),
    );
    const top = await readTop('#services');
    interfere = (response) => response.destroy();
    await expect
      .poll(() => readText('#out-of-date'))
      .toMatch(
        /out of date\. The exporter is not responding\. Last updated \d+ (s|min) ago/,
      );
    expect(await isNoticeShown()).toBe(true);
    expect(Math.abs((await readTop('#services')) - top)).toBeLessThan(2);
    for (const y of [0, 500, 99_999]) {
      await page.evaluate(`scrollTo(0, ${y})`);
      expect(await readTop('#out-of-date')).toBeCloseTo(0, 0);
    }
    expect(await readText('#summary')).toBe(summary);
    expect(await page.title()).toMatch(/^Out of date · node2/);
    const readFilter = `getComputedStyle(document.querySelector('main')).filter`;
    expect(await page.evaluate(readFilter)).toBe('grayscale(1)');

    interfere = undefined;
    await expect.poll(isNoticeShown).toBe(false);
    expect(await page.evaluate(readFilter)).toBe('none');
  });
});

test('an incident stays expanded when an earlier event is added to it', async () => {
  const events = buildIncidents(3);
  await open(buildCluster({ events }), 1100);
  const first = events.at(-1)?.time ?? 0;
  await page.click(`#incident-${first} summary`);
  await refreshTo(state);
  await refreshTo(
    buildCluster({
      events: [...events, { kind: 'pause', seconds: 4, time: first - 1000 }],
    }),
  );
  expect(await page.$(`#incident-${first - 1000}[open]`)).not.toBeNull();
});

test('a refresh changes nothing but the time if the cluster is unchanged', async () => {
  await open(buildCluster({ absent: [2], pacemaker, events: buildIncidents(3) }), 1100);
  await page.evaluate(`
    changed = new Set();
    new MutationObserver((records) => {
      for (const { target } of records) changed.add((target.closest ? target : target.parentElement).closest('main > *')?.tagName);
    }).observe(document.querySelector('main'), { subtree: true, childList: true, attributes: true, characterData: true })`);
  await refreshTo(state);
  expect(await page.evaluate('[...changed]')).toEqual(['HEADER']);
});

test('no request begins before the previous one has ended', async () => {
  await open(buildCluster(), 1100);
  const steps: string[] = [];
  page.on('request', () => void steps.push('begin'));
  page.on('requestfailed', () => void steps.push('end'));
  page.on('requestfinished', () => void steps.push('end'));
  interfere = () => {};
  await expect
    .poll(() => steps.filter((step) => step === 'begin').length)
    .toBeGreaterThan(2);
  expect(steps.join()).not.toContain('begin,begin');
  expect(await isNoticeShown()).toBe(true);
});

test.each([200, 502])(
  'the page of a proxy, with status %i, replaces nothing',
  async (status) => {
    await open(buildCluster(), 1100);
    interfere = (response) =>
      response.writeHead(status).end('<main><h1>Log in</h1></main>');
    await expect.poll(() => readText('#out-of-date')).toContain(`HTTP ${status}`);
    expect(await readText('h1')).toBe('Quorate');
  },
);

test('a page that has slept is out of date before any request has failed', async () => {
  await open(buildCluster(), 1100);
  interfere = () => {};
  const text = await page.evaluate(`{
    const now = Date.now;
    Date.now = () => now() + ${3 * HOUR_MS};
    document.dispatchEvent(new Event('visibilitychange'));
    document.querySelector('#out-of-date:not([hidden])').textContent;
  }`);
  expect(text).toContain('Last updated 3 h ago');
});
