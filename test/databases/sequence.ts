import { cpSync, mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Release } from '../lab/releases.ts';
import type { Layout } from './cib.ts';
import { DatabaseCluster } from './cluster.ts';
import { PostgresCluster } from './postgres-cluster.ts';
import { PropertyChecker, SETTLE_MS } from './properties.ts';
import { type PlannedStep, type Step, steps } from './steps.ts';

const SAMPLE_INTERVAL_MS = 2_000;
/** A state that lasts this long is judged two or three times. */
const JUDGED_STATE_MS = SETTLE_MS + 3 * SAMPLE_INTERVAL_MS;
/** By then, a monitor has noticed a crash, and a slow operation is running. */
const EXPORTER_RESTART_DELAY_MS = 6_000;

/** What was done and seen in a sequence, and what was wrong. */
export interface SequenceResult {
  readonly log: readonly string[];
  readonly violations: readonly string[];
  /** The number of times that the exporters were judged. */
  readonly sampleCount: number;
}

const describeStep = ({ name, nodeid, slowAction, restartedExporter }: PlannedStep) =>
  [
    `${name} (node${nodeid})`,
    slowAction && `slow ${slowAction}`,
    restartedExporter && `the exporter of node${restartedExporter} restarts`,
  ]
    .filter(Boolean)
    .join(', ');

/** Starts a cluster, plays the steps that `plan` yields, and judges the exporters all the time. */
export async function playSequence(
  layout: Layout,
  plan: (cluster: DatabaseCluster) => Iterable<PlannedStep>,
  release: Release = 'current',
): Promise<SequenceResult> {
  const cluster = await (layout.database === 'postgres'
    ? PostgresCluster.create(layout, release)
    : DatabaseCluster.create(layout, release));
  const checker = new PropertyChecker(cluster);
  const log: string[] = [];
  const violations = new Set<string>();
  let number = 0;
  let lastObservation = '';
  const note = (text: string) =>
    log.push(`${new Date().toISOString().slice(11, 19)} ${text}`);
  cluster.note = note;
  const judge = async (): Promise<void> => {
    const result = await checker.check();
    if (result === undefined) return;
    if (result.observation !== lastObservation) note(`  ${result.observation}`);
    lastObservation = result.observation;
    for (const each of result.violations) violations.add(`step ${number}: ${each}`);
  };
  try {
    await cluster.start();
    for (const step of plan(cluster)) {
      note(`step ${++number}: ${describeStep(step)}`);
      const ended = playStep(cluster, checker, step).then(() => true);
      while (!(await Promise.race([ended, sleep(SAMPLE_INTERVAL_MS)]))) await judge();
      for (const each of cluster.violations.splice(0))
        violations.add(`step ${number}: ${each}`);
    }
  } catch (error) {
    violations.add(`the lab failed: ${(error as Error).stack}`);
  }
  checker.stop();
  if (violations.size > 0) note(`files are in ${saveFiles(cluster)}`);
  await cluster.close();
  return { log, violations: [...violations], sampleCount: checker.sampleCount };
}

/** Runs a step, and waits until the state that it ends in has been judged. */
async function playStep(
  cluster: DatabaseCluster,
  checker: PropertyChecker,
  { name, nodeid, slowAction, restartedExporter }: PlannedStep,
): Promise<void> {
  if (slowAction) cluster.slowDownOnce(slowAction, JUDGED_STATE_MS / 1000);
  const step: Step = steps[name];
  await step.run(cluster, nodeid);
  await sleep(EXPORTER_RESTART_DELAY_MS);
  if (restartedExporter && cluster.poweredNodes.includes(restartedExporter))
    await cluster.restartExporter(restartedExporter);
  const waitForLastingState = () =>
    cluster.waitFor(
      'a lasting state',
      () =>
        !cluster.isBusy &&
        !checker.awaitsSimulation &&
        checker.stateAgeMs > JUDGED_STATE_MS,
    );
  await waitForLastingState();
  // That can change the state again: a lagging replica catches up.
  cluster.removeFaults();
  await waitForLastingState();
}

/** Copies the logs of Pacemaker, and returns where they are. */
function saveFiles({ lab }: DatabaseCluster): string {
  const directory = mkdtempSync(join(tmpdir(), 'databases-'));
  for (const { name } of lab.nodes)
    cpSync(join(lab.directory, name, 'pacemaker/log'), join(directory, name), {
      recursive: true,
    });
  return directory;
}
