// npm run test:notifications -- [PATTERN] [--parallel N]
// Prints which notifications an operator receives, and when, with real clusters, a real
// Prometheus and a real Alertmanager.
import { buildRelease } from '../lab/releases.ts';
import { compatibilityScenarios } from './notifications/compatibility.ts';
import { incidentScenarios } from './notifications/incidents.ts';
import { overlappingFaultScenarios } from './notifications/overlapping-faults.ts';
import { quorumScenarios } from './notifications/quorum.ts';
import { textScenarios } from './notifications/texts.ts';
import { exitWithSummary, parseRunOptions, runScenarios } from './scheduler.ts';

const options = parseRunOptions();
const scenarios = [
  ...incidentScenarios,
  ...quorumScenarios,
  ...overlappingFaultScenarios,
  ...compatibilityScenarios,
  ...textScenarios,
];
// A build blocks this process, so it must not happen during a measurement.
buildRelease('0.8.0');
if (compatibilityScenarios.some(({ name }) => options.pattern.test(name)))
  for (const release of ['0.5.0', '0.6.0', '0.7.0'] as const) buildRelease(release);

const outcomes = await runScenarios(scenarios, options);
exitWithSummary(
  [...outcomes].flatMap(([name, outcome]) =>
    (outcome instanceof Error ? [outcome.message] : outcome.failures).map(
      (failure) => `${name}: ${failure}`,
    ),
  ),
);
