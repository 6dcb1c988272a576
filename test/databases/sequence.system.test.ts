import { expect, test } from 'vitest';
import { isRelease } from '../lab/releases.ts';
import { playSequence } from './sequence.ts';

// One short sequence. npm run test:databases plays many random ones. With RELEASE=1.4.0, the
// first and the last step fail.

const { RELEASE = '' } = process.env;

test('the exporters call a database down only while it has no primary', async () => {
  const { log, violations, sampleCount } = await playSequence(
    { nodes: 2, hasFencing: false, isPromotable: true },
    () => [
      { name: 'crash a replica', nodeid: 2, slowAction: 'start' },
      { name: 'crash a serving instance', nodeid: 1, slowAction: 'promote' },
      { name: 'switch over', nodeid: 2, restartedExporter: 2 },
    ],
    isRelease(RELEASE) ? RELEASE : 'current',
  );
  expect(violations, log.join('\n')).toEqual([]);
  expect(sampleCount).toBeGreaterThanOrEqual(3);
});
