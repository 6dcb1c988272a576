import { expect, test } from 'vitest';
import { CorosyncExitDetector } from '../../exporter/history/corosync-exit.ts';

const never = new Promise<number>(() => {});

test.each([
  ['is removed', 1, Number.NaN, true],
  ['is left behind', 1, 1, false],
  ['was never visible', Number.NaN, Number.NaN, false],
  ['cannot be read in time', 1, never, false],
])(
  'an exit of Corosync is judged by its PID file, which %s',
  async (_, before, after, isClean) => {
    const times = [before, after];
    const detector = new CorosyncExitDetector({
      readChangeTime: async () => times.shift(),
    });
    expect(await detector.hasStoppedCleanly({ up: true })).toBe(false);
    expect(await detector.hasStoppedCleanly({ up: false, outage: 'stopped' })).toBe(
      isClean,
    );
  },
);
