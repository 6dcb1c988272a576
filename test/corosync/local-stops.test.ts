import { describe, expect, test, vi } from 'vitest';
import { createDemoCorosync } from '../../exporter/demo/scenario.ts';
import { ClusterMonitor } from '../../exporter/monitor/cluster-monitor.ts';
import { pass, read } from '../support/simulation.ts';

// The duration of a ring is measured by the uptime, which must follow the fake timers.
vi.mock('node:os', async (original) => ({
  ...(await original()),
  uptime: () => 86_400 + performance.now() / 1000,
}));

const DOWN = 'CorosyncDown';
const NO_QUORUM = 'CorosyncNodeWithoutQuorum';

/** `exit` is what the PID file shows: it is removed, it stays, or it is never visible. */
async function startNode(exit: 'clean' | 'crash' | 'hidden') {
  const corosync = createDemoCorosync();
  let isRunning = true;
  vi.spyOn(corosync, 'readChangeTime').mockImplementation(async () =>
    exit === 'crash' || (exit === 'clean' && isRunning) ? 0 : Number.NaN,
  );
  const monitor = new ClusterMonitor({ corosync, joinsGroups: true });
  void monitor.watch();
  const start = performance.now();
  const firedAfter = new Map<string, number>();
  async function watch(seconds: number) {
    for (let second = 0; second < seconds; second += 2) {
      await pass(2);
      for (const { check, state, severity } of (await read(monitor)).alerts)
        if (state === 'firing' && severity === 'critical' && !firedAfter.has(check.id))
          firedAfter.set(check.id, (performance.now() - start) / 1000);
    }
  }
  await watch(2);
  return {
    firedAfter,
    leavePidFile() {
      exit = 'crash';
    },
    async restart({ down = 4, alone = 4, up = 30 } = {}) {
      [isRunning, corosync.condition] = [false, 'stopped'];
      await watch(down);
      corosync.join([1]);
      [isRunning, corosync.condition] = [true, 'running'];
      await watch(alone);
      corosync.join([1, 2, 3, 4, 5]);
      await watch(up);
    },
  };
}

describe('with a visible PID file', () => {
  test('three clean restarts within 90 s raise no alert', async () => {
    const node = await startNode('clean');
    for (let count = 0; count < 3; count++) await node.restart();
    expect([...node.firedAfter.keys()]).toEqual([]);
  });

  test('a loop of clean restarts pages once it exceeds planned work', async () => {
    const node = await startNode('clean');
    for (let count = 0; count < 5; count++) await node.restart();
    expect([...node.firedAfter.keys()]).toContain(NO_QUORUM);
  });

  test('a restart that is too quick to be seen as clean does not add to a clean one', async () => {
    const node = await startNode('clean');
    await node.restart();
    node.leavePidFile();
    await node.restart();
    expect([...node.firedAfter.keys()]).toEqual([]);
  });

  test('two short crashes add up', async () => {
    const node = await startNode('crash');
    await node.restart();
    expect([...node.firedAfter.keys()]).toEqual([]);
    await node.restart();
    expect([...node.firedAfter.keys()]).toEqual([DOWN, NO_QUORUM]);
  });

  test('a node that stays without quorum after a clean restart has its alert', async () => {
    const node = await startNode('clean');
    await node.restart();
    await node.restart({ alone: 24 });
    expect([...node.firedAfter.keys()]).toEqual([NO_QUORUM]);
  });
});

describe('without a visible PID file', () => {
  test('a stop pages after five minutes', async () => {
    const node = await startNode('hidden');
    await node.restart({ down: 320 });
    expect(node.firedAfter.get(DOWN)).toBeGreaterThan(300);
    expect(node.firedAfter.get(DOWN)).toBeLessThan(310);
  });

  test('a crash loop does not renew that wait', async () => {
    const node = await startNode('hidden');
    for (let count = 0; count < 10; count++) await node.restart();
    expect(node.firedAfter.get(NO_QUORUM)).toBeLessThan(60);
    expect(node.firedAfter.get(DOWN)).toBeLessThan(360);
  });
});
