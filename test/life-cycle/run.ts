// npm run soak -- life-cycle [PATTERN] [--parallel N]
// Plays random sequences of a cluster's life on real clusters. The variables SEED, SEQUENCES and
// RELEASE select them and the exporter, and PATTERN selects some by their number.
import { createHash } from 'node:crypto';
import {
  exitWithSummary,
  parseRunOptions,
  runScenarios,
} from '../fault-injection/scheduler.ts';
import { isRelease } from '../lab/releases.ts';
import { LATEST_RELEASE } from '../support/releases.ts';
import { playSequence } from './sequence.ts';

const { SEED = `${Date.now()}`, SEQUENCES = '20', RELEASE = 'current' } = process.env;
if (!isRelease(RELEASE)) throw new Error(`Unknown release ${RELEASE}`);
console.log(`SEED=${SEED}`);

/** The releases from which the sequences upgrade, in turn. The others begin with stock machines. */
const EARLIER_RELEASES = [LATEST_RELEASE, undefined, undefined] as const;

const sequences = Array.from({ length: Number(SEQUENCES) }, (_, index) => ({
  name: `${index + 1}`,
  estimatedSeconds: 300,
  async run(): Promise<readonly string[]> {
    // Neighboring seeds would begin with the same choices.
    const seed = createHash('sha256')
      .update(`${SEED} ${index}`)
      .digest()
      .readUIntBE(0, 3);
    const { log, violations } = await playSequence(
      seed + 1,
      [...Array(5).fill('random'), 'fail'],
      RELEASE,
      EARLIER_RELEASES[index % EARLIER_RELEASES.length],
    );
    const result = violations.length > 0 ? violations : ['passed'];
    console.log([`== sequence ${index + 1}`, ...log, ...result].join('\n'));
    return violations;
  },
}));
const outcomes = await runScenarios(sequences, parseRunOptions());
exitWithSummary(
  [...outcomes].flatMap(([name, outcome]) => {
    const [first] = outcome instanceof Error ? [outcome.message] : outcome;
    return first === undefined ? [] : `sequence ${name}: ${first}`;
  }),
);
