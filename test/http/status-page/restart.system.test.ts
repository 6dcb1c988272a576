// @module-tag soak/corosync

import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { createOptionsWithStateDir, Exporter } from '../../lab/exporter.ts';
import { Lab } from '../../lab/lab.ts';
import { type Browser, launchBrowser } from '../../ui-tools/browser.ts';

const RELAY_SCRIPT = `const socket = require('net').connect(15405, '127.0.0.1');
socket.on('error', () => {}).on('close', () => process.exit());
process.stdin.pipe(socket).pipe(process.stdout);`;

let lab: Lab;
let browser: Browser;
/** Passes the browser's connections into the network namespace of node1. */
const relay = createServer((socket) => {
  const child = lab.spawn(1, process.execPath, ['-e', RELAY_SCRIPT], { stdio: 'pipe' });
  if (child.stdin) socket.pipe(child.stdin).on('error', () => {});
  child.stdout?.pipe(socket).on('error', () => {});
});
beforeAll(async () => {
  lab = await Lab.up({ nodes: 3 });
  browser = await launchBrowser();
  await once(relay.listen(0, '127.0.0.1'), 'listening');
});
afterAll(async () => {
  await browser?.close();
  relay.close();
  await lab?.down();
});

test("a phone keeps a real cluster's problem and selected step across a restart of the exporter", async () => {
  const [exporter] = await Exporter.startOnAllNodes(lab, createOptionsWithStateDir);
  const page = await browser.newPage();
  await page.setViewport({ width: 360, height: 640 });
  await page.goto(`http://127.0.0.1:${(relay.address() as AddressInfo).port}/`);
  const readText = (selector: string): Promise<string> =>
    page.$eval(selector, ({ textContent }) => textContent);
  const isOutOfDate = (): Promise<boolean> =>
    page.$eval('#out-of-date', (element) => element.checkVisibility());
  const readSelection = (): Promise<unknown> => page.evaluate('`${getSelection()}`');

  lab.partition([1, 2], [3]);
  await expect.poll(() => readText('h1')).toBe('node3 left unexpectedly');
  const command = await readText('#summary code');
  await page.click('#summary code');

  await exporter?.stop('SIGTERM');
  await expect.poll(isOutOfDate).toBe(true);
  expect(await readText('#summary')).toContain('CorosyncNodeMissing');
  expect(await readSelection()).toBe(command);

  new Exporter(lab, 1, createOptionsWithStateDir(lab, 1));
  await expect.poll(isOutOfDate).toBe(false);
  await expect.poll(() => readText('h1')).toBe('node3 left unexpectedly');
  expect(await readSelection()).toBe(command);

  lab.heal();
  await expect.poll(() => readText('#history')).toContain('node3 joined');
});
