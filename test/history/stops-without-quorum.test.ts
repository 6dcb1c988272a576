import { afterEach, expect, test, vi } from 'vitest';
import { SimulatedCluster } from './simulated-cluster.ts';

// An operator who repairs a node that is cut off stops and starts its Corosync. The node does not
// rejoin in between, but these are no failed starts.

afterEach(() => vi.useRealTimers());

/** Lists the variant and the state of each alert CorosyncDown on node3, after a script. */
async function listAlerts(script: string): Promise<string[]> {
  const cluster = await SimulatedCluster.start(3);
  await cluster.run(`01:00, ${script}`);
  await cluster.poll(2);
  const { alerts } = await cluster.readState(3);
  return alerts
    .filter(({ check }) => check.id === 'CorosyncDown')
    .map(({ check, state }) => `${check.variant} ${state}`);
}

test.each([
  ['a clean stop', 'stopCorosync 3, 1 min, restartCorosync 3 7'],
  ['a crash', 'killCorosync 3, 1 min, restartCorosync 3 7'],
  ['a power failure', 'crash 1 2 3, 5 min, boot 3'],
])('the stop of a node that has run alone since %s is planned', async (_, script) => {
  expect(await listAlerts(`${script}, 20 min, stopCorosync 3, 30 s`)).toEqual([
    'unresponsive pending',
  ]);
});

test('clean restarts of a node that is cut off are no crash loop', async () => {
  const attempt = 'stopCorosync 3, 30 s, restartCorosync 3 7, 5 min, ';
  const repair = 'stopCorosync 3, 30 s, restartCorosync 3, 30 s';
  expect(await listAlerts(attempt.repeat(3) + repair)).toEqual([]);
});

test('an exit right after the start fires without the wait for planned work', async () => {
  const script = 'stopCorosync 3, 1 min, restartCorosync 3 7, stopCorosync 3, 30 s';
  expect(await listAlerts(script)).toEqual(['unresponsive firing']);
});

test.each(['killCorosync 3, 1 min, restartCorosync 3 7', 'crash 1 2 3, 5 min, boot 3'])(
  'so does an exit right after the start that follows a crash: %s',
  async (script) => {
    expect(await listAlerts(`${script}, stopCorosync 3, 30 s`)).toEqual([
      'unresponsive firing',
    ]);
  },
);
