// npm run soak -- links [SCENARIO...]: tests the checks of link quality on real clusters.
// Up to three scenarios run at a time, and each prints its result.
import { setTimeout as sleep } from 'node:timers/promises';
import { badNetworkScenarios } from './bad-networks.ts';
import { healthyNetworkScenarios } from './healthy-networks.ts';
import { ObservedLabCluster } from './observed-cluster.ts';

/** Lets each exporter take its first readings on the healthy network. */
const WARM_UP_MS = 35_000;

const PARALLEL_CLUSTERS = 3;

const scenarios = { ...healthyNetworkScenarios, ...badNetworkScenarios };
const names = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(scenarios);

async function runScenario(name: string): Promise<string> {
  const scenario = scenarios[name];
  if (scenario === undefined)
    throw new Error(`The scenarios are ${Object.keys(scenarios).join(', ')}`);
  const cluster = await ObservedLabCluster.start(name, scenario.cluster);
  try {
    await sleep(WARM_UP_MS);
    const result = await scenario.run(cluster);
    const loads = cluster.loadAverages;
    const mean = loads.reduce((sum, load) => sum + load, 0) / loads.length;
    return `${result} | load ${mean.toFixed(0)}, at most ${Math.max(...loads).toFixed(0)}`;
  } finally {
    cluster.log(`all alerts: ${[...cluster.seenAlerts].join(', ') || 'none'}`);
    await cluster.stop();
  }
}

async function runRemainingScenarios(): Promise<void> {
  for (let name = names.shift(); name !== undefined; name = names.shift()) {
    const result = await runScenario(name).catch((error: unknown) => {
      process.exitCode = 1;
      return `FAILED: ${error}`;
    });
    console.log(`| ${name} | ${result} |`);
  }
}

await Promise.all(
  Array.from({ length: PARALLEL_CLUSTERS }, async (_, index) => {
    // On two cores, several clusters that start together time out.
    await sleep(index * WARM_UP_MS);
    await runRemainingScenarios();
  }),
);
