import { expect, test } from 'vitest';
import { bootId } from '../../exporter/history/clocks/clock.ts';
import { reconstructRingsFromRecords } from '../../exporter/history/explaining/rings.ts';
import { EventHistory } from '../../exporter/history/history.ts';
import { buildPeerRecord } from './builders.ts';

test.each([
  ['is late', -25_000, undefined, 0],
  ['seems late, and the peer finds the local clock ahead', -25_000, { 1: 25 }, -25_000],
  ['arrives before it was sent', 25_000, undefined, 25_000],
])(
  'a message that %s yields the proven offset',
  (_, differenceMs, clockLeads, offsetMs) => {
    const history = new EventHistory();
    history.setLocalNodeId(1);
    const now = Date.now();
    const message = { sentAt: now + differenceMs, bootId: 'b', clockSteps: 0 };
    history.receiveClocks(2, { ...message, clockLeads }, now);
    const events = [{ kind: 'pause', seconds: 1, time: 100_000, clock: 'b' }] as const;
    history.receive(2, { ...message, events, records: [] }, now);
    expect(history.timeline).toMatchObject([{ time: 100_000 - offsetMs }]);
    expect(history.clockLeads).toEqual(offsetMs > 0 ? { 2: 25 } : undefined);
  },
);

test.each([
  [[60_000], 0],
  [[0, 60_000], 0],
  [[60_000, 60_000], 60_000],
])(
  'rings that a peer dated later by %j ms prove an offset of %d ms',
  (delaysMs, offsetMs) => {
    const records = delaysMs.flatMap((delayMs, i) => [
      { ...buildPeerRecord(1, 8 + 4 * i, [1, 2], bootId), startedAt: i * 3_600_000 },
      {
        ...buildPeerRecord(2, 8 + 4 * i, [1, 2], 'b'),
        startedAt: i * 3_600_000 + delayMs,
      },
    ]);
    const { clockOffsets } = reconstructRingsFromRecords(records, new Map());
    expect(clockOffsets.get('b')).toBe(offsetMs);
  },
);
