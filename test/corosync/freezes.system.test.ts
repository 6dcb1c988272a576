import { once } from 'node:events';
import type { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Exporter } from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';

const SCRAPE_DEADLINE_MS = 3_000;
const LINK = 'corosync_link_connected{node_id="2",node="node2",link="1"}';
/** The series that only a responding Corosync can confirm. */
const CONFIRMED_SERIES =
  /^corosync_(quorum_quorate|membership_members?|link_\w+|totem_\w+|cpg_group_members|votequorum_total_votes)[ {]/m;

let lab: Lab;
beforeAll(async () => (lab = await Lab.up({ nodes: 3, links: 2 })));
afterAll(() => lab?.down());

/**
 * Scrapes node1 back to back, so that a read is nearly always under way. Returns a function
 * that stops it, and resolves to the duration of each scrape.
 */
async function startScraping(): Promise<() => Promise<number[]>> {
  const format = '%{stderr}%{http_code} %{time_total}\n';
  const curl = lab.spawn(
    1,
    'curl',
    ['-s', '-w', format, 'localhost:15405/metrics?[1-99999]'],
    {
      stdio: ['ignore', 'ignore', 'pipe'],
    },
  );
  let output = '';
  const stderr = curl.stderr as Readable;
  await once(
    stderr.on('data', (text) => (output += text)),
    'data',
  );
  return async () => {
    curl.kill();
    await once(curl, 'close');
    const lines = output.split('\n').slice(0, -1);
    expect(lines.filter((line) => !line.startsWith('200 '))).toEqual([]);
    return lines.map((line) => 1000 * Number(line.slice(4)));
  };
}

/**
 * Freezes Corosync at random moments, and expects that no scrape shows a stale value. Returns the
 * duration of each scrape. An even count leaves all links up.
 */
async function playFreezes(count: number): Promise<number[]> {
  const exporter = new Exporter(lab, 1);
  await exporter.scrapeUntil(({ value }) => value(LINK) === 1);
  const durationsMs: number[] = [];
  for (let round = 0; round < count; round += 1) {
    const stopScraping = await startScraping();
    await sleep(200 * Math.random());
    lab.node(1).freeze();
    // The first scrape meets a read whose probe Corosync has answered before it froze.
    for (const frozen of [await exporter.scrape(), await exporter.scrape()]) {
      durationsMs.push(frozen.durationMs);
      expect(frozen.value('corosync_up')).toBe(0);
      expect(frozen.body).not.toMatch(CONFIRMED_SERIES);
    }
    durationsMs.push(...(await stopScraping()));

    // The calls that hang must not bring back the state from before the freeze.
    const isLinkUp = round % 2 === 1;
    lab.setLink(2, 1, isLinkUp ? 'up' : 'down');
    lab.node(1).thaw();
    await exporter.scrapeUntil(({ value, durationMs }) => {
      durationsMs.push(durationMs);
      return (
        value(LINK) === Number(isLinkUp) && value('corosync_membership_members') === 3
      );
    });
  }
  await exporter.stop('SIGTERM');
  return durationsMs;
}

test('when Corosync freezes at a random moment, scrapes show nothing stale', async () => {
  await playFreezes(4);
});

test('through 50 such freezes, every scrape takes less than 3 s', {
  tags: 'soak/timing',
  timeout: 1_800_000,
}, async () => {
  const durationsMs = await playFreezes(50);
  // A probe times out after one second, and the calls that follow it after two.
  const lateCount = durationsMs.filter((ms) => ms > 1_900).length;
  const slowestMs = Math.max(...durationsMs);
  console.log(
    `${durationsMs.length} scrapes; ${lateCount} took about 2 s or more, the slowest ${Math.round(slowestMs)} ms`,
  );
  expect(slowestMs).toBeLessThan(SCRAPE_DEADLINE_MS);
});
