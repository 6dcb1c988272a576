import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { readConfig } from '../../exporter/config/config.ts';
import { allChecks } from '../../exporter/health/catalog.ts';
import { tempDir } from '../support/temp-dir.ts';

async function readError(text: string): Promise<string> {
  const file = join(tempDir, 'exporter.yml');
  writeFileSync(file, text);
  return (await readConfig({}, file).catch((error) => error)).message;
}

test.each([
  ['log.level: "info\n', 'A quote is not closed'],
  ["log.level: 'info\n", 'A quote is not closed'],
  ['usually-off: ["node1]', 'A quote is not closed'],
  ['usually-off:\n  - node1\n - node2', 'Align the items of the list'],
  ['usually-off:\n  - "node1"\n   - node2', 'Align the items of the list'],
  ['usually-off: ["node1" "node2"]', 'A comma is missing'],
  ['log.level: "info"# quiet', 'Write a space before the #'],
  ['log.level: info\nmetrics-only', 'A key has no value'],
  ['web:\n  listen address: :9100', 'Write web.listen-address'],
  ['web.listenIP: 192.0.2.1', ':1: web: unknown setting'],
  ['web.config.file: webTLS.yml', ':1: web.config.file: there is no such file'],
])('the error about %j names the mistake', async (text, part) => {
  expect(await readError(text)).toContain(part);
});

test('the error about a check outside its section says where it belongs', async () => {
  for (const id of new Set(allChecks.map(({ id }) => id)))
    expect(await readError(`${id}: 1h`)).toContain(
      ':1: indent a check below "checks:"',
    );
});

test.each([
  'web.listen-address: URL',
  'web.telemetry-path: URL',
  'web.config.file: URL',
  'collector.stats: (URL',
  'URL: 1h',
  'checks:\n  URL: 1h',
  'checks:\n  CorosyncDown: URL',
])('the error about %j omits the password in the URL', async (text) => {
  for (const url of [
    'https://me:secret@node1:15405/metrics',
    'https://me:secret@secret/secret:secret@node1',
    'https://secret@node1',
    'me:secret@node1:15405',
  ])
    expect(await readError(text.replace('URL', url))).not.toContain('secret');
});

test.each([
  ['http://node1:15405', 'http://node1:15405'],
  ['http://me:secret@node1:15405', 'http://***@node1:15405'],
])('an error quotes the address %s as %s', async (url, quoted) => {
  expect(await readError(`web.listen-address: ${url}`)).toContain(`not "${quoted}"`);
});
