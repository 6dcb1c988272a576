// npm run test:notifications -- [PATTERN] [--parallel N]
// Measures which notifications an operator receives, and when, with real clusters, a real
// Prometheus and a real Alertmanager. A run of all scenarios writes docs/reports/notifications.md.
import { table, writeReport } from '../../bench/report.ts';
import { buildRelease } from '../lab/releases.ts';
import { formatAlertText } from './alert-text.ts';
import {
  COMPATIBILITY_COLUMNS,
  compatibilityScenarios,
} from './notifications/compatibility.ts';
import { INCIDENT_COLUMNS, incidentScenarios } from './notifications/incidents.ts';
import {
  OVERLAPPING_FAULT_COLUMNS,
  overlappingFaultScenarios,
} from './notifications/overlapping-faults.ts';
import {
  QUORUM_COLUMNS,
  QUORUM_LIMIT_SECONDS,
  quorumScenarios,
} from './notifications/quorum.ts';
import type { Measurement } from './notifications/scenario.ts';
import { textScenarios } from './notifications/texts.ts';
import {
  exitWithSummary,
  parseRunOptions,
  runScenarios,
  type Scenario,
} from './scheduler.ts';

type Outcomes = ReadonlyMap<string, Measurement | Error>;

function writeNotificationsReport(
  outcomes: Outcomes,
  failures: readonly string[],
): void {
  const getMeasurements = (group: readonly Scenario<Measurement>[]): Measurement[] =>
    group.flatMap(({ name }) => {
      const outcome = outcomes.get(name);
      return outcome === undefined || outcome instanceof Error ? [] : [outcome];
    });
  const getRows = (group: readonly Scenario<Measurement>[]): (readonly string[])[] =>
    getMeasurements(group).map(({ row = [] }) => row);
  const quotes = getMeasurements([...quorumScenarios, ...textScenarios]).flatMap(
    ({ quote }) => quote ?? [],
  );
  const { firing, delivery, resolution } = QUORUM_LIMIT_SECONDS;
  writeReport('notifications', 'Notifications under real faults', [
    '`npm run test:notifications` runs each scenario on a real three-node cluster of its own. A real Prometheus and a real Alertmanager use the shipped files, with intervals of 15 seconds, and a webhook records the notifications. Prometheus is polled once a second, and times are rounded up. [Alerts under real faults](alerts.md) covers more faults, without Alertmanager.',
    failures.length === 0
      ? 'All requirements on this page were met.'
      : `**These requirements were missed:**\n\n${failures.map((each) => `- ${each.split('\n')[0]}`).join('\n')}`,
    '## Notifications per incident',
    'An approved reboot must send no notification, without a silence. A fault may send three, including the all-clear, and no alert may be sent as firing after the recovery. Mocks of Slack, Telegram and a mail server count them until 170 s after the recovery. These clusters run Pacemaker. The reboot and the crash have a fence device that only reports success, and the others run without fencing.',
    table(INCIDENT_COLUMNS, getRows(incidentScenarios)),
    'Telegram received these messages:',
    ...getMeasurements(incidentScenarios).flatMap(({ row = [], messages = [] }) =>
      messages.length === 0
        ? []
        : [`**${row[0]}, ${row[1]}**`, `\`\`\`text\n${messages.join('\n\n')}\n\`\`\``],
    ),
    '## Loss of quorum',
    `When two of three nodes lose power, \`CorosyncQuorumLost\` must fire within ${firing} s and be delivered within ${delivery} s. An isolated node must raise \`CorosyncNodeWithoutQuorum\` instead. Neither fault may raise the alert of the other. After quorum has returned, the alert must resolve in Prometheus within ${resolution} s, and the first run of \`corosync-exporter check\` must no longer report it.`,
    'These clusters run Pacemaker. Scrapes of a node without power time out. The runs differ in the time between a scrape and the fault, and the phase of the rule evaluation is random.',
    table(QUORUM_COLUMNS, getRows(quorumScenarios)),
    '## Overlapping faults',
    'The monitoring often fails together with the cluster. These clusters run only Corosync. A delivery can take a minute longer if another critical alert of the cluster was sent first, because Alertmanager then waits for its `group_interval`.',
    table(OVERLAPPING_FAULT_COLUMNS, getRows(overlappingFaultScenarios)),
    '## Rules and exporters of different releases',
    'Each fault must be delivered, and must fire under one alert name only, including while it resolves. The Alertmanager configuration is from the same release as the rules, and each exporter uses the Pacemaker helper of its own release. `current` is the commit above. All delays are the defaults, and resolution times count from the repair.',
    table(COMPATIBILITY_COLUMNS, getRows(compatibilityScenarios)),
    '## Delivered texts',
    "Each block shows the severity, name, summary, description and runbook link of an alert, as the webhook received them. Where a fault names an override, that shortened the check's delay. The HA manager of Proxmox VE is simulated.",
    ...quotes.flatMap(({ fault, alert }) => [
      `### ${alert.labels.alertname}`,
      `Fault: ${fault}.`,
      `\`\`\`text\n${formatAlertText(alert)}\n\`\`\``,
    ]),
  ]);
}

const options = parseRunOptions();
const scenarios = [
  ...incidentScenarios,
  ...quorumScenarios,
  ...overlappingFaultScenarios,
  ...compatibilityScenarios,
  ...textScenarios,
];
// A build blocks this process, so it must not happen during a measurement.
if (compatibilityScenarios.some(({ name }) => options.pattern.test(name)))
  for (const release of ['0.5.0', '0.6.0', '0.7.0'] as const) buildRelease(release);

const outcomes = await runScenarios(scenarios, options);
const failures = [...outcomes].flatMap(([name, outcome]) =>
  (outcome instanceof Error ? [outcome.message] : outcome.failures).map(
    (failure) => `${name}: ${failure}`,
  ),
);
if (outcomes.size === scenarios.length) writeNotificationsReport(outcomes, failures);
exitWithSummary(failures);
