import { afterAll, expect, test } from 'vitest';
import { findUndocumentedValues } from '../support/label-values.ts';
import { LATEST_RELEASE } from '../support/releases.ts';
import { formatWithAndWithoutCache } from './golden/adapter.ts';
import { TestCluster } from './golden/cluster.ts';
import { findDifferences } from './golden/compare.ts';
import { isIntendedChange } from './golden/intended-changes.ts';
import { type Output, readOutputs, writeOutputs } from './golden/recordings.ts';
import { type Scenario, scenarios } from './golden/scenarios.ts';

// Runs the exporter through the scenarios in which the releases were recorded, and
// compares everything that it serves, saves and sends. See golden/README.md.

/** The release that is being recorded, if any. */
const recordedVersion = process.env.GOLDEN_RECORD;

const outputsByVersion = new Map<string, Record<string, Output>>();

function getRecorded(version: string, scenario: string): Output {
  const outputs = outputsByVersion.get(version) ?? readOutputs(version);
  outputsByVersion.set(version, outputs);
  const output = outputs[scenario];
  if (!output) throw new Error(`${scenario} was not recorded for ${version}`);
  return output;
}

async function runScenario(scenario: Scenario): Promise<Output> {
  const cluster = new TestCluster(scenario);
  try {
    await scenario.run(cluster, getRecorded);
    const output = await cluster.captureOutput();
    for await (const [cached, uncached] of formatWithAndWithoutCache())
      expect(cached).toBe(uncached);
    return output;
  } finally {
    cluster.machine.dispose();
  }
}

if (recordedVersion) {
  const outputs: Record<string, Output> = {};
  outputsByVersion.set(recordedVersion, outputs);
  const supported = scenarios.filter(
    ([, { since = '' }]) =>
      since.localeCompare(recordedVersion, 'en', { numeric: true }) <= 0,
  );
  test.each(supported)('records %s', async (name, scenario) => {
    outputs[name] = await runScenario(scenario);
  });
  afterAll(() => writeOutputs(recordedVersion, outputs));
} else {
  test.each(scenarios)(
    `%s: the output matches ${LATEST_RELEASE}`,
    async (name, scenario) => {
      const released = getRecorded(LATEST_RELEASE, name);
      const output = await runScenario(scenario);
      const differences = findDifferences(released, output)
        .filter(({ path }) => !isIntendedChange(name, path))
        .map(({ path, message }) => `${path} ${message}`);
      expect(differences, differences.join('\n')).toEqual([]);
      expect(findUndocumentedValues(Object.keys(output.metrics))).toEqual([]);
    },
  );
}
