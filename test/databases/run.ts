// npm run soak -- databases [PATTERN] [--parallel N]
// Plays random faults and planned work on real clusters with a replicated database. The variables
// SEED, SEQUENCES, STEPS and RELEASE select them and the exporter, and PATTERN selects some by
// their name, such as "3 postgres".
import { createHash } from 'node:crypto';
import { createRandom } from '../../bench/endurance/random.ts';
import {
  exitWithSummary,
  parseRunOptions,
  runScenarios,
} from '../fault-injection/scheduler.ts';
import { buildRelease, isRelease } from '../lab/releases.ts';
import type { Layout } from './cib.ts';
import { playSequence } from './sequence.ts';
import { chooseStep } from './steps.ts';

const {
  SEED = `${Date.now()}`,
  SEQUENCES = '40',
  STEPS = '15',
  RELEASE = 'current',
} = process.env;
if (!isRelease(RELEASE)) throw new Error(`Unknown release ${RELEASE}`);
console.log(`SEED=${SEED}`);
// The build blocks this process, which would disturb a running sequence.
buildRelease(RELEASE);

/** The kinds of database, in the order of the sequences. */
const DATABASES = ['promotable', 'promotable', 'postgres', 'address'] as const;

/** Forty sequences have `promotable` 16 times, `clone` 4 times, and the other two 10 times each. */
function getLayout(index: number): Layout {
  const round = Math.floor(index / DATABASES.length);
  const database = DATABASES[index % DATABASES.length] as Layout['database'];
  const number = database === 'promotable' ? 2 * round + (index % 2) : round;
  return {
    nodes: 2 + (number % 2),
    // PAF requires fencing.
    hasFencing: number % 4 >= 2 || database === 'postgres',
    database: database === 'promotable' && number % 5 === 4 ? 'clone' : database,
  };
}

const sequences = Array.from({ length: Number(SEQUENCES) }, (_, index) => ({
  name: `${index + 1} ${getLayout(index).database}`,
  estimatedSeconds: 40 * Number(STEPS),
  async run(): Promise<readonly string[]> {
    // Neighboring seeds would begin with the same choices.
    const seed = createHash('sha256')
      .update(`${SEED} ${index}`)
      .digest()
      .readUIntBE(0, 3);
    const random = createRandom(seed + 1);
    const layout = getLayout(index);
    const { log, violations, sampleCount } = await playSequence(
      layout,
      function* (cluster) {
        for (let step = 0; step < Number(STEPS); step++)
          yield chooseStep(cluster, random);
      },
      RELEASE,
    );
    const title = `== sequence ${index + 1} ${JSON.stringify(layout)}`;
    const result = `${violations.length} violations in ${sampleCount} samples`;
    console.log([title, ...log, ...violations, result].join('\n'));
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
