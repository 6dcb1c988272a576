// @module-tag soak/history

import { afterAll, expect, test } from 'vitest';
import { Exporter } from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';
import {
  addExternalQdevice,
  startExternalQnetd,
  startQdevice,
} from '../lab/qdevice.ts';
import { readEvents } from './lab-history.ts';

const SYNC_TIMEOUT_MS = 15_000;

let lab: Lab;
afterAll(() => lab?.down());

test('quorum is lost when Corosync stops waiting for the device, and not when the peer leaves', async () => {
  lab = await Lab.up({
    nodes: 2,
    configure: (text) =>
      addExternalQdevice(text).replace(
        /sync_timeout: \d+/,
        `sync_timeout: ${SYNC_TIMEOUT_MS}`,
      ),
  });
  await startExternalQnetd(lab);
  const [qdevice] = [1, 2].map((id) => startQdevice(lab, id));
  const exporter = new Exporter(lab, 1);
  await exporter.scrapeUntil(
    ({ value }) => value('corosync_votequorum_total_votes') === 3,
  );

  qdevice.kill('SIGSTOP');
  await lab.node(2).stop();
  const findTime = async (pattern: RegExp): Promise<number | undefined> =>
    (await readEvents(exporter)).findLast(({ text }) => pattern.test(text))?.time;
  await expect.poll(() => findTime(/^Quorum lost/), { interval: 1_000 }).toBeDefined();
  // On a busy machine, the exporter notices the departure late.
  expect(
    (await findTime(/^Quorum lost/)) - (await findTime(/stopped on node2|^node2 left/)),
  ).toBeGreaterThan(SYNC_TIMEOUT_MS / 3);
});
