// @module-tag soak/life-cycle

import { expect, test } from 'vitest';
import { playSequence } from './sequence.ts';

// One short sequence. npm run soak -- life-cycle plays many random ones.

test('the exporters stay right while a cluster is set up, rebuilt and gets a new machine', async () => {
  const { log, violations } = await playSequence(4711, ['rebuild', 'replace', 'fail']);
  expect(violations, log.join('\n')).toEqual([]);
});
