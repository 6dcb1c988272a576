// npm run soak -- notifications [PATTERN] [--parallel N]
// Prints which notifications an operator receives, and when, with real clusters, a real
// Prometheus and three real Alertmanagers. notifications/properties.ts lists what must hold.
import { buildRelease } from '../lab/releases.ts';
import { coldStartScenarios } from './notifications/cold-starts.ts';
import { compatibilityScenarios } from './notifications/compatibility.ts';
import { failingDispatchScenarios } from './notifications/failing-dispatch.ts';
import { monitoringFaultScenarios } from './notifications/monitoring-faults.ts';
import { outageScenarios } from './notifications/outages.ts';
import { plannedWorkScenarios } from './notifications/planned-work.ts';
import { runScenario } from './notifications/scenario.ts';
import { shortLossScenarios } from './notifications/short-losses.ts';
import { watchdogScenarios } from './notifications/watchdogs.ts';
import { exitWithSummary, parseRunOptions, runScenarios } from './scheduler.ts';

const options = parseRunOptions();
const scenarios = [
  ...outageScenarios,
  ...coldStartScenarios,
  ...watchdogScenarios,
  ...shortLossScenarios,
  ...monitoringFaultScenarios,
  ...failingDispatchScenarios,
  ...plannedWorkScenarios,
  ...compatibilityScenarios,
];
// A build blocks this process, so it must not happen during a measurement.
for (const { name, setup } of scenarios)
  if (options.pattern.test(name))
    for (const release of setup?.releases ?? []) buildRelease(release);

const outcomes = await runScenarios(
  scenarios.map((scenario) => ({ ...scenario, run: () => runScenario(scenario) })),
  options,
);
exitWithSummary(
  [...outcomes].flatMap(([name, outcome]) =>
    (outcome instanceof Error ? [outcome.message] : outcome).map(
      (failure) => `${name}: ${failure}`,
    ),
  ),
);
