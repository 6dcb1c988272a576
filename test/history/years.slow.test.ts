import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { CorosyncNetworkTrouble } from '../../exporter/collectors/corosync/checks/link-quality.ts';
import { formatHistoryFile } from '../../exporter/formats/history-file.ts';
import { EventHistory } from '../../exporter/history/history.ts';
import { findCompleteSince } from '../../exporter/history/incidents/incidents.ts';
import { HistoryStore } from '../../exporter/history/storing/store.ts';
import { type Alert, createProblem } from '../../exporter/model/problem.ts';

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
beforeEach(() => void vi.useFakeTimers({ toFake: ['Date', 'performance'] }));
afterEach(() => vi.useRealTimers());

/** One warning about the network that all nodes see, and one about the node itself. */
function buildAlerts(nodeId: number): Alert[] {
  const details = { cause: 'a backup', command: 'true' };
  return [
    createProblem(CorosyncNetworkTrouble.network, { link: '0' }, details),
    createProblem(CorosyncNetworkTrouble.unlocated, { node: `${nodeId}` }, details),
  ].map((problem) => ({
    ...problem,
    state: 'firing',
    activeSeconds: 0,
    isHeld: false,
  }));
}

test.each([3, 16])(
  '%i nodes with warnings every night keep recording for 500 nights',
  (size) => {
    let store = new HistoryStore();
    let local = new EventHistory({ store });
    const fencedAt = Date.now();
    local.record({ time: fencedAt, kind: 'fenced', node: '3', by: '1' });
    for (let night = 1; night <= 500; night += 1) {
      if (night % 120 === 0) {
        store = new HistoryStore(formatHistoryFile(store));
        local = new EventHistory({ store });
      }
      vi.advanceTimersByTime(21 * HOUR_MS);
      const evening = Date.now();
      const nodes = [
        local,
        ...Array.from({ length: size - 1 }, () => new EventHistory()),
      ];
      local.record({ time: evening, kind: 'pause', seconds: 2 });
      for (const isFiring of [true, false, false]) {
        for (const [index, history] of nodes.entries()) {
          vi.advanceTimersByTime(500);
          history.setLocalNodeId(index + 1);
          history.recordAlerts(isFiring ? buildAlerts(index + 1) : []);
          if (history !== local)
            local.receive(index + 1, history.getSharedHistory(), Date.now());
        }
        vi.advanceTimersByTime(HOUR_MS - 500 * size);
      }
      const { timeline } = local;
      const lastNight = timeline.filter(({ time }) => time >= evening);
      expect(lastNight.map(({ kind }) => kind)).toEqual([
        ...Array(size + 1).fill('alert'),
        'pause',
      ]);
      expect(store.events.filter(({ time }) => time >= evening)).toHaveLength(size + 3);
      expect(timeline.some(({ kind }) => kind === 'fenced')).toBe(true);
    }
    expect(store.events.length).toBeLessThanOrEqual(1_501);
    expect(formatHistoryFile(store).length).toBeLessThan(600_000);
    const completeSince = findCompleteSince(local.timeline, fencedAt);
    const pauses = local.timeline.filter(({ kind }) => kind === 'pause');
    expect(pauses).toHaveLength(Math.floor((Date.now() - completeSince) / DAY_MS));
  },
  600_000,
);
