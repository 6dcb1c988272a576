import { expect, test } from 'vitest';
import { CsError } from '../../src/index.ts';
import { changes, corosync, pass, read, scrape } from '../support/simulation.ts';

const REFUSAL = /refuses clients/;

/** Restarts Corosync, which then answers each connection attempt with this code. */
function restartWith(code: number): void {
  corosync.refusals.set('quorum', code);
  corosync.condition = 'stopped';
  corosync.condition = 'running';
}

const readProblem = async () =>
  (await read()).alerts.find(({ check }) => check.id === 'CorosyncDown');

test('CorosyncDown says that Corosync keeps refusing clients, and leads to its log', async () => {
  restartWith(CsError.CS_ERR_TRY_AGAIN);
  await pass(18);
  expect((await readProblem())?.state).toBe('pending');
  await pass(4);
  expect(await readProblem()).toMatchObject({
    state: 'firing',
    check: { severity: 'critical', summary: 'Corosync on {node} is not responding' },
    cause: expect.stringMatching(REFUSAL),
    command: expect.stringContaining('journalctl -u corosync'),
  });
});

test('the metrics, the state API and the events report that Corosync as stopped', async () => {
  restartWith(CsError.CS_ERR_TRY_AGAIN);
  await pass(60);
  const value = await scrape();
  expect(value('corosync_up')).toBe(0);
  expect(value('corosync_down_seconds')).toBeGreaterThan(59);
  expect(changes).toMatchObject([{ kind: 'up' }, { kind: 'down', problem: 'stopped' }]);
});

test('a short refusal during a start changes no cause, however often it happens', async () => {
  for (let start = 0; start < 3; start += 1) {
    restartWith(CsError.CS_ERR_LIBRARY);
    await pass(30);
    const cause = (await readProblem())?.cause;
    expect(cause).not.toMatch(REFUSAL);
    restartWith(CsError.CS_ERR_TRY_AGAIN);
    await pass(8);
    expect((await readProblem())?.cause).toBe(cause);
  }
});

test('the refusal is no longer reported once Corosync has exited, or accepts clients', async () => {
  restartWith(CsError.CS_ERR_TRY_AGAIN);
  await pass(30);
  restartWith(CsError.CS_ERR_LIBRARY);
  await pass(2);
  expect((await readProblem())?.cause).not.toMatch(REFUSAL);

  restartWith(CsError.CS_ERR_TRY_AGAIN);
  await pass(30);
  corosync.refusals.clear();
  await pass(2);
  expect(await read()).toMatchObject({ up: true, outage: undefined });
  corosync.condition = 'stopped';
  expect((await read()).outage).toBe('stopped');
});
