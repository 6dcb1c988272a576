import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { drbdMetrics } from '../../../exporter/collectors/drbd/metrics.ts';
import { scaleRuns } from '../../support/quick-run.ts';
import {
  buildDrbdResource,
  readClusterState,
  renderPageText,
  runCheckNow,
  writeHelperOutput,
} from './states.ts';

const runs = { seed: 1, numRuns: scaleRuns(200) };

/** Concatenates the output of `check`, the page and the metrics for a helper output. */
function renderAllOutputs(helperOutput: string): string {
  writeHelperOutput(helperOutput);
  const state = readClusterState();
  const samples = drbdMetrics.map(({ read }) => read(state));
  return runCheckNow(state).output + renderPageText(state) + JSON.stringify(samples);
}

test('arbitrary text in place of the status produces well-formed output', async () => {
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
  await fc.assert(
    fc.property(text, (chosen) => {
      expect(renderAllOutputs(chosen.join(''))).not.toMatch(/undefined|NaN|\[object/);
    }),
    runs,
  );
});

test('arbitrary names, states and numbers produce well-formed output', async () => {
  const valid = JSON.stringify([
    buildDrbdResource({ node2: { connection: 'Connecting', outOfSync: 1 }, node3: {} }),
  ]);
  const values = [...valid.matchAll(/(?<=:)("[^"]*"|\d+)/g)];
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
  await fc.assert(
    fc.property(change, ([{ 0: old, index }, value]) => {
      const rest = valid.slice(index + old.length);
      const output = `${valid.slice(0, index)}${JSON.stringify(value)}${rest}`;
      expect(renderAllOutputs(output)).not.toMatch(/undefined|NaN|\[object/);
    }),
    runs,
  );
});
