import { cpSync, mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { choose, createRandom } from '../../bench/endurance/random.ts';
import type { Release } from '../lab/releases.ts';
import { PropertyChecker } from './properties.ts';
import { Site } from './site.ts';
import { type StepName, setUp, setUpAndUpgrade, steps } from './steps.ts';

/** What was done in a sequence, and what was wrong after its last step. */
export interface SequenceResult {
  readonly log: readonly string[];
  readonly violations: readonly string[];
}

/**
 * Sets a cluster up, and plays steps until one violates a property. `plan` has the name of each
 * step, or `random`. With `upgradesFrom`, the cluster begins under that release. The seed decides
 * everything else.
 */
export async function playSequence(
  seed: number,
  plan: readonly (StepName | 'random')[],
  release: Release = 'current',
  upgradesFrom?: Release,
): Promise<SequenceResult> {
  const site = await Site.create(release);
  const checker = new PropertyChecker(site);
  const random = createRandom(seed);
  const log: string[] = [];
  const report = (text: string): void => void log.push(`  ${text}`);
  const play = async (name: string, run: typeof setUp): Promise<void> => {
    if (checker.violations.length > 0) return;
    log.push(`${new Date().toISOString().slice(11, 19)} ${name}`);
    await run({ site, random, checker, report });
    await checker.checkCompleteCluster();
  };
  try {
    if (upgradesFrom)
      await play(`upgrade from ${upgradesFrom}`, (context) =>
        setUpAndUpgrade(context, upgradesFrom),
      );
    else await play('setUp', setUp);
    for (const planned of plan) {
      const possible = (Object.keys(steps) as StepName[]).filter((name) =>
        steps[name].sizes.includes(site.members.length),
      );
      const name = planned === 'random' ? choose(random, possible) : planned;
      // Two nodes lose quorum with one of them.
      if (!possible.includes(name)) await play('add', steps.add.run);
      await play(name, steps[name].run);
    }
    await play('closing', () => site.waitForClosing());
  } catch (error) {
    checker.violations.push(`the lab failed: ${(error as Error).stack}`);
  }
  if (checker.violations.length > 0) report(`files are in ${saveFiles(site)}`);
  await site.lab.down();
  return { log, violations: checker.violations };
}

/** Copies the histories and Corosync's logs, and returns where they are. */
function saveFiles({ lab }: Site): string {
  const directory = mkdtempSync(join(tmpdir(), 'life-cycle-'));
  for (const { name, stateDir, logFile } of lab.nodes) {
    cpSync(logFile, join(directory, `${name}.log`));
    cpSync(stateDir, join(directory, name), {
      recursive: true,
      filter: (path) => !path.endsWith('socket'),
    });
  }
  return directory;
}
