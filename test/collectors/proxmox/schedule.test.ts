import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { measureIntervals } from '../../../exporter/collectors/proxmox/parse/schedule.ts';

const DAY = 24 * 60;
const WEEKDAYS = ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun'];

test.each([
  ['*/15', 15],
  ['5', 60],
  ['10/20', 20],
  ['0,10', 50],
  ['*/25', 25],
  ['*/2:00', 120],
  ['22:30', DAY],
  ['2,22:30:15 UTC', 20 * 60],
  ['8..18/5:00', 14 * 60],
  ['mon..fri', 3 * DAY],
  ['Saturday,wed 12:05', 4 * DAY],
  ['mon..fri 8..17,22:0/15', 2 * DAY + 9 * 60 + 15],
  ['hourly', 60],
  ['weekly', 7 * DAY],
])('the longest interval of %s is %i minutes', (schedule, minutes) => {
  expect(measureIntervals(schedule, 1)).toBe(minutes);
});

test.each(['', 'monthly', '*-*-01 02:00', 'sat *-1..7 15:00', '*/0', '24:00', 'foo'])(
  'the intervals of "%s" are unknown',
  (schedule) => expect(measureIntervals(schedule, 3)).toBeUndefined(),
);

test('the result is what a clock finds that ticks through several weeks', async () => {
  const someOf = (count: number) =>
    fc.uniqueArray(fc.nat(count - 1), { minLength: 1, maxLength: 4 });
  await fc.assert(
    fc.property(someOf(7), someOf(24), someOf(60), (days, hours, minutes) => {
      const runs = Array.from({ length: 28 * DAY }, (_, time) => time).filter(
        (time) =>
          minutes.includes(time % 60) &&
          hours.includes(Math.floor(time / 60) % 24) &&
          days.includes(Math.floor(time / DAY) % 7),
      );
      const spans = runs.slice(3).map((time, index) => time - (runs[index] as number));
      const schedule = `${days.map((day) => WEEKDAYS[day])} ${hours}:${minutes}`;
      expect(measureIntervals(schedule, 3)).toBe(Math.max(...spans));
    }),
    { seed: 1, numRuns: 30 },
  );
});

test('any text gives a positive number, or none', async () => {
  const unit = fc.constantFrom(...'*/:,. -0159'.split(''), '..', 'mon', 'sun');
  await fc.assert(
    fc.property(fc.string({ unit }), (text) => (measureIntervals(text, 3) ?? 1) > 0),
    { seed: 1, numRuns: 500 },
  );
});
