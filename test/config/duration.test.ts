import {
  assert,
  constantFrom,
  integer,
  property,
  string,
  subarray,
  tuple,
} from 'fast-check';
import { expect, test } from 'vitest';
import { parseDurationMs } from '../../exporter/config/duration.ts';
import { scaleRuns } from '../support/quick-run.ts';

const RUNS = { seed: 1, numRuns: scaleRuns(500) };

test.each([
  ['0', 0],
  ['0s', 0],
  ['250ms', 250],
  ['90s', 90_000],
  ['1.5h', 5_400_000],
  ['1h30m', 5_400_000],
  ['1m1ms', 60_001],
  ['2d', 172_800_000],
  ['1w', 604_800_000],
  ['1y', 31_536_000_000],
])('%s is %i ms', (text, expected) => {
  expect(parseDurationMs(text)).toBe(expected);
});

test.each([
  '',
  '5',
  '00',
  'm',
  '-1m',
  '1M',
  '1 m',
  '1h 30m',
  '1min',
  '1h30',
  '.5h',
  '1e3s',
])('%j is not a duration', (text) => {
  expect(parseDurationMs(text)).toBeNaN();
});

test('any combination of units equals the same span on a calendar', async () => {
  const amount = integer({ min: 0, max: 999 });
  const amounts = tuple(amount, amount, amount, amount, amount, amount);
  const units = subarray(['w', 'd', 'h', 'm', 's', 'ms'], { minLength: 1 });
  await assert(
    property(units, amounts, (chosen, values) => {
      const get = (unit: string) => values[chosen.indexOf(unit)] ?? 0;
      const text = chosen.map((unit) => `${get(unit)}${unit}`).join('');
      const day = 1 + 7 * get('w') + get('d');
      expect(parseDurationMs(text)).toBe(
        Date.UTC(1970, 0, day, get('h'), get('m'), get('s'), get('ms')),
      );
    }),
    RUNS,
  );
});

test('a duration with any other character before or after it is rejected', async () => {
  const noise = string({ unit: 'binary', minLength: 1, maxLength: 3 }).filter(
    (text) => !/[\d.s]/.test(text),
  );
  await assert(
    property(constantFrom('0', '5s', '1h30m'), noise, (duration, text) => {
      expect(parseDurationMs(text + duration)).toBeNaN();
      expect(parseDurationMs(`${duration} ${text}`)).toBeNaN();
    }),
    RUNS,
  );
});
