import { existsSync, globSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { findUndocumentedValues } from '../support/label-values.ts';
import { LATEST_RELEASE } from '../support/releases.ts';
import { formatWithAndWithoutCache } from './golden/adapter.ts';
import { TestCluster } from './golden/cluster.ts';
import { formatOutput } from './golden/format.ts';
import { listNames } from './golden/names.ts';
import type { Output } from './golden/output.ts';
import {
  assertTreeIsLatestRelease,
  readRecordedList,
  writeRecording,
} from './golden/recordings.ts';
import { BASELINE, type Scenario, scenarios } from './golden/scenarios.ts';

// Runs the exporter through scenarios, and compares everything that it serves, saves and sends
// with the files in golden/expected. The flag -u updates them. See golden/README.md.

const DIRECTORY = join(import.meta.dirname, 'golden/expected');
const NAMES = 'names';
const scenarioNames = Object.keys(scenarios);

const outputs = new Map<string, Output>();

/** Runs a scenario, unless an earlier test has done so. */
async function getOutput(name: string): Promise<Output> {
  const output = outputs.get(name) ?? (await runScenario(scenarios[name] as Scenario));
  outputs.set(name, output);
  return output;
}

async function runScenario(scenario: Scenario): Promise<Output> {
  const cluster = new TestCluster(scenario);
  try {
    await scenario.run(cluster);
    const output = await cluster.captureOutput();
    for await (const [cached, uncached] of formatWithAndWithoutCache())
      expect(cached).toBe(uncached);
    return output;
  } finally {
    cluster.machine.dispose();
  }
}

async function listCurrentNames(): Promise<string[]> {
  for (const name of scenarioNames) await getOutput(name);
  return listNames(outputs.values());
}

const getGoldenPath = (name: string): string =>
  join(DIRECTORY, `${name.replaceAll(' ', '-')}.txt`);

const isUpdating = (): boolean =>
  expect.getState().snapshotState.snapshotUpdateState === 'all';

async function expectGoldenText(name: string, text: string): Promise<void> {
  const path = getGoldenPath(name);
  // Outside CI, Vitest would write a missing file, and pass.
  if (!isUpdating() && !existsSync(path))
    throw new Error(`${path} is missing. Run this test with -u to create it.`);
  await expect(text).toMatchFileSnapshot(path);
}

if (process.env.GOLDEN_RECORD)
  test(`records release ${LATEST_RELEASE}`, { timeout: 600_000 }, async () => {
    assertTreeIsLatestRelease();
    for (const name of scenarioNames) {
      await getOutput(name);
      // An upgrade scenario reads what was recorded from the one before it.
      writeRecording(outputs);
    }
  });

test.each(scenarioNames)('%s: the output matches its golden file', async (name) => {
  const baseline = name === BASELINE ? undefined : await getOutput(BASELINE);
  const output = await getOutput(name);
  await expectGoldenText(name, formatOutput(output, baseline));
  expect(findUndocumentedValues(Object.keys(output.metrics))).toEqual([]);
});

test('the names and types match their golden file', async () => {
  await expectGoldenText(NAMES, `${(await listCurrentNames()).join('\n')}\n`);
});

test(`every metric, label and key of ${LATEST_RELEASE} is kept, with its type`, async () => {
  const released = new Set(readRecordedList(LATEST_RELEASE, 'names'));
  expect([...released.difference(new Set(await listCurrentNames()))]).toEqual([]);
});

test('every golden file belongs to a scenario', () => {
  const expected = [NAMES, ...scenarioNames].map(getGoldenPath);
  const obsolete = globSync('**/*.*', { cwd: DIRECTORY })
    .map((name) => join(DIRECTORY, name))
    .filter((path) => !expected.includes(path));
  if (isUpdating()) for (const path of obsolete) rmSync(path);
  else expect(obsolete, 'Run this test with -u to delete them').toEqual([]);
});
