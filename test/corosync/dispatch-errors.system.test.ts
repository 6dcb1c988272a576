import { writeFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Exporter, getConfigFilePath, isUp, type Scrape } from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';

const ROUNDS = 5;

let lab: Lab;
let exporter: Exporter;

beforeAll(async () => {
  lab = await Lab.up({ nodes: 1 });
  // The poll loop pauses for this long after an event, so the scrape comes first.
  writeFileSync(getConfigFilePath(lab, 1), 'dispatch:\n  interval: 5s\n');
  exporter = new Exporter(lab, 1);
});
afterAll(() => lab?.down());

const isFullyConnected = (scrape: Scrape): boolean =>
  isUp(scrape) &&
  scrape.body.match(/^corosync_library_connected\{.*\} 1$/gm)?.length === 5 &&
  scrape.body.includes('corosync_cpg_group_members{group="corosync-exporter"');

const countDispatchErrors = ({ value }: Scrape, library: string) =>
  value(`corosync_dispatch_errors_total{library="${library}",code="CS_ERR_LIBRARY"}`);

test('counts the dispatch error when a scrape is the first to notice that Corosync was killed', async () => {
  const counts: (number | undefined)[][] = [];
  for (let round = 1; round <= ROUNDS; round += 1) {
    await exporter.scrapeUntil(isFullyConnected);
    // The reload wakes the poll loop.
    expect((await lab.exec(1, 'corosync-cfgtool', ['-R'])).code).toBe(0);
    await lab.node(1).kill();
    const scrape = await exporter.scrape();
    expect(scrape.value('corosync_up')).toBe(0);
    counts.push(['quorum', 'cpg'].map((name) => countDispatchErrors(scrape, name)));
    await lab.node(1).start();
  }
  expect(counts).toEqual(Array.from({ length: ROUNDS }, (_, i) => [i + 1, i + 1]));
});
