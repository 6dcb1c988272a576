import fc from 'fast-check';
import { expect, test } from 'vitest';
import { metrics } from '../../../exporter/collectors/drbd/metrics.ts';
import { check, read, resourceOf, textOf } from './states.ts';

const runs = { seed: 1, numRuns: 200 };

/** Everything that shows it, in one text. */
function everything(written: string): string {
  const state = read(written);
  return check(state).output + textOf(state) + JSON.stringify(metrics(state));
}

test('any text instead of a status', () => {
  const parts = [
    ...['[', ']', '{', '}', '"', ',', ': ', '\n', '"name"', '"devices"', 'null', '1'],
    ...[
      ' 0: cs:',
      'Connected',
      ' ro:',
      'Primary/',
      ' ds:',
      '/',
      ' C r-----',
      'since 1 ',
    ],
  ];
  const text = fc.array(
    fc.oneof(
      { weight: 4, arbitrary: fc.constantFrom(...parts) },
      fc.string({ unit: 'binary', maxLength: 3 }),
    ),
  );
  fc.assert(
    fc.property(text, (chosen) => {
      expect(everything(chosen.join(''))).not.toMatch(/undefined|NaN|\[object/);
    }),
    runs,
  );
});

test('any name, state or number that DRBD could print', () => {
  const healthy = JSON.stringify([
    resourceOf({ node2: { connection: 'Connecting', outOfSync: 1 }, node3: {} }),
  ]);
  const values = [...healthy.matchAll(/(?<=:)("[^"]*"|\d+)/g)];
  const change = fc
    .constantFrom(...values)
    .chain((value) =>
      fc.tuple(
        fc.constant(value),
        value[0].startsWith('"')
          ? fc.string({ unit: 'binary', maxLength: 9 })
          : fc.nat({ max: 2 ** 50 }),
      ),
    );
  fc.assert(
    fc.property(change, ([{ 0: old, index }, value]) => {
      const rest = healthy.slice(index + old.length);
      const written = `\n${healthy.slice(0, index)}${JSON.stringify(value)}${rest}`;
      expect(everything(written)).not.toMatch(/undefined|NaN|\[object/);
    }),
    runs,
  );
});
