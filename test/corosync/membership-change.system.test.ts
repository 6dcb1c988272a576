import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { EXPORTER_PATH, Exporter, isUp, type Scrape } from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';
import { addQdevice, startQdevice, startQnetd } from '../lab/qdevice.ts';

/** A program that prints the flow control flag whenever it changes. */
const WATCH_FLOW_CONTROL = `
  import { FlowControl } from '${EXPORTER_PATH.replace('exporter/main.js', 'src/index.js')}';
  const flowControl = await FlowControl.connect();
  let last;
  setInterval(() => {
    const flag = flowControl.isHoldingRequests;
    if (flag !== last) console.log(String(flag));
    last = flag;
  }, 20);`;

let lab: Lab;
beforeAll(async () => (lab = await Lab.up({ nodes: 2, configure: addQdevice })));
afterAll(() => lab?.down());

test('during a stalled membership change, Corosync is up and idle, votes are current, and scrapes are fast', async () => {
  const total = 'corosync_votequorum_total_votes';
  const exporter = new Exporter(lab, 1);
  const device = (name: string) => `corosync_qdevice_${name}`;
  await exporter.scrapeUntil(
    ({ value }) =>
      value(device('configured')) === 1 && value(device('registered')) === 0,
  );
  await startQnetd(lab, 1);
  const other = startQdevice(lab, 2);
  // The other node would keep quorum with the device's vote, which this node does not have.
  await expect
    .poll(async () => (await lab.exec(2, 'corosync-quorumtool', ['-s'])).stdout)
    .toMatch(/Total votes: +3/);
  expect((await exporter.scrape()).value(total)).toBe(2);
  other.kill('SIGTERM');
  const qdevice = startQdevice(lab, 1);
  const votes = ['configured', 'registered', 'alive', 'cast_vote'].map(device);
  await exporter.scrapeUntil(
    ({ value }) => value(total) === 3 && votes.every((name) => value(name) === 1),
  );
  const flags: string[] = [];
  const watcher = lab.spawn(1, process.execPath, [
    '--input-type=module',
    '-e',
    WATCH_FLOW_CONTROL,
  ]);
  watcher.stdout?.on('data', (text) => flags.push(...`${text}`.trim().split('\n')));
  await expect.poll(() => flags).toEqual(['false']);
  qdevice.kill('SIGSTOP');
  await lab.node(2).stop();
  await expect
    .poll(() => readFileSync(lab.node(1).logFile, 'utf8'))
    .toContain('waiting for quorum device');

  const isStalled = (scrape: Scrape) =>
    isUp(scrape) &&
    scrape.value('corosync_sync_in_progress') === 1 &&
    scrape.value(total) === 2 &&
    scrape.durationMs < 500;
  const { body } = await exporter.scrapeUntil(isStalled);
  expect(body).not.toMatch(
    /^corosync_(membership_members?|link_connected|cpg_group_members)[ {]/m,
  );
  const [began, before] = [performance.now(), lab.node(1).cpuTimeMs];
  while (performance.now() < began + 2_000) await exporter.scrapeUntil(isStalled);
  expect((lab.node(1).cpuTimeMs - before) / (performance.now() - began)).toBeLessThan(
    0.3,
  );
  expect(flags).toEqual(['false', 'true']);
  // An exporter that starts now must not take the change for a frozen Corosync.
  expect((await lab.exec(1, EXPORTER_PATH, ['--once'])).stdout).toMatch(
    /^corosync_sync_in_progress 1$/m,
  );
  expect((await lab.exec(1, EXPORTER_PATH, ['doctor'])).stdout).toMatch(
    /Corosync (answers|is responding|responds)/,
  );

  qdevice.kill('SIGCONT');
  await exporter.scrapeUntil(
    ({ value }) =>
      value('corosync_membership_members') === 1 &&
      value('corosync_sync_in_progress') === 0,
  );
  await expect.poll(() => flags).toEqual(['false', 'true', 'false']);
});
