import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';

/** A test that needs a cluster of its own. */
export interface Scenario<Outcome> {
  readonly name: string;
  /** A rough duration. The longest scenarios start first, so that the run ends sooner. */
  readonly estimatedSeconds: number;
  run(): Promise<Outcome>;
}

/** The command line `[PATTERN] [--parallel N]` of the fault injection scripts. */
export interface RunOptions {
  /** Selects scenarios by name. */
  readonly pattern: RegExp;
  /** The number of clusters that run at the same time. */
  readonly parallel: number;
}

/** Starting a cluster takes much more CPU time than running it, so the starts are staggered. */
const START_INTERVAL_MS = 5_000;

/** Parses the command line of this process, and exits with status 2 if it is invalid. */
export function parseRunOptions(): RunOptions {
  try {
    const { positionals, values } = parseArgs({
      allowPositionals: true,
      options: { parallel: { type: 'string', default: '7' } },
    });
    const parallel = Number(values.parallel);
    if (!Number.isInteger(parallel) || parallel < 1)
      throw new Error('--parallel needs a positive integer');
    return { pattern: new RegExp(positionals[0] ?? ''), parallel };
  } catch (error) {
    console.error(`${(error as Error).message}\nArguments: [PATTERN] [--parallel N]`);
    process.exit(2);
  }
}

/**
 * Runs the selected scenarios, and returns the outcome or the error of each, in their
 * original order. Exits with status 2 if the pattern selects none.
 */
export async function runScenarios<Outcome>(
  scenarios: readonly Scenario<Outcome>[],
  { pattern, parallel }: RunOptions,
): Promise<ReadonlyMap<string, Outcome | Error>> {
  const selected = scenarios.filter(({ name }) => pattern.test(name));
  if (selected.length === 0) {
    console.error(`No scenario matches ${pattern}`);
    process.exit(2);
  }
  const queue = [...selected].sort((a, b) => b.estimatedSeconds - a.estimatedSeconds);
  const outcomes = new Map<string, Outcome | Error>(
    selected.map(({ name }) => [name, new Error('The scenario did not run')]),
  );
  const work = async (_: unknown, worker: number): Promise<void> => {
    await sleep(START_INTERVAL_MS * worker);
    for (let next = queue.shift(); next !== undefined; next = queue.shift()) {
      const outcome = await next.run().catch((error: Error) => error);
      if (outcome instanceof Error) console.log(`${next.name}: ${outcome.stack}`);
      outcomes.set(next.name, outcome);
    }
  };
  await Promise.all(Array.from({ length: Math.min(parallel, queue.length) }, work));
  return outcomes;
}

/** Prints the failures and the duration of the run, and exits with status 1 if any failed. */
export function exitWithSummary(failures: readonly string[]): never {
  const minutes = (process.uptime() / 60).toFixed(1);
  for (const failure of failures) console.log(`FAILED ${failure}`);
  console.log(`${failures.length} failures in ${minutes} minutes`);
  // A scenario that has thrown can leave a timer behind.
  process.exit(failures.length === 0 ? 0 : 1);
}
