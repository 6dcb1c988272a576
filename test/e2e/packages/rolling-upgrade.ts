import { deepStrictEqual, notStrictEqual, strictEqual } from 'node:assert/strict';
import type { Labels } from '../../lab/prometheus.ts';
import type { PastRelease } from '../../support/releases.ts';
import {
  type Cluster,
  crashCorosync,
  exchangesReports,
  fenceNode2,
  withCluster,
} from './cluster.ts';
import {
  assertEventsKept,
  findFailure,
  hasFailureAndRejoin,
  hasFencing,
  readEvents,
} from './history.ts';
import { type FiringAlert, Prometheus } from './prometheus.ts';
import { buildRelease, findPackage } from './releases.ts';
import {
  testCommands,
  testHelperJournal,
  testPrediction,
  testShutdownDetection,
} from './sandbox.ts';
import { assertMatch, step } from './steps.ts';
import type { Suite } from './systems.ts';

const SETTINGS_FILE = '/etc/corosync-exporter/exporter.yml';
const VERSION = /^corosync_exporter_build_info\{.*\bversion="(.+?)"/m;
const CHANGING_LABELS = ['version', 'summary', 'cause', 'command'];
/** These series exist only after an event, so any restart of the exporter ends them. */
const SERIES_OF_ONE_PROCESS = /_errors_total"|_last_transition_timestamp_seconds"/;

const SETTINGS = `web:
  listen-address: :15405
dispatch:
  interval: 500ms
cpg:
  join: true
collector:
  stats: ^stats.srp
pacemaker:
  attributes: ^site$
checks:
  PacemakerFencingDisabled: 1s
`;
/** The lines in /metrics that only these settings cause. */
const EFFECTS = [
  /^corosync_stats_srp_mcast_tx /m,
  /^pacemaker_node_attribute\{.*value="berlin"/m,
  /^corosync_health_check\{check="PacemakerFencingDisabled",state="firing"/m,
];

/** The correct alerts: those for the earlier failure of node2, and for the disabled fencing. */
const CORRECT_ALERTS = ['CorosyncNodeVanished node2', 'PacemakerFencingDisabled'];

/** Upgrades a running cluster one node at a time, and then tests the new version on it. */
export async function testRollingUpgrade(
  suite: Suite,
  release: PastRelease,
): Promise<void> {
  console.log(`Upgrade of a cluster from ${release} on ${suite}`);
  const earlierPackage = findPackage('deb', release);
  await withCluster(suite, async (cluster) => {
    const [one, two] = cluster;
    one.sh('crm_attribute --node node1 --name site --update berlin');
    for (const node of cluster) {
      node.copy(earlierPackage, '/root/earlier.deb');
      node.copy(findPackage('deb'), '/root/exporter.deb');
      node.sh('apt-get install --yes /root/earlier.deb');
      node.write(SETTINGS_FILE, SETTINGS);
      node.sh('systemctl restart corosync-exporter');
    }
    await recordIncident(cluster);
    await step('the settings take effect', () => assertSettingsApply(cluster));
    const earlierRules = new Prometheus(one, 9090, buildRelease(release));
    const currentRules = new Prometheus(one, 9091, '.');
    const servers = [earlierRules, currentRules];
    await step('node2 acquires the reboot lock', () =>
      two.sh('corosync-exporter may-reboot'),
    );
    await waitForEvaluations(servers);
    await step('the same warnings fire with both sets of rules', () => {
      for (const server of servers)
        deepStrictEqual(server.listAlerts('firing'), CORRECT_ALERTS);
    });
    const firing = currentRules.listFiringAlerts();
    const earlierSeries = currentRules.listSeries();
    const histories = cluster.map((node) => ({ node, events: readEvents(node) }));

    for (const [index, node] of cluster.entries()) {
      node.sh('apt-get install --yes /root/exporter.deb');
      await step(`node${index + 1} no longer runs ${release}`, () => {
        const [, version = release] = VERSION.exec(node.get('/metrics')) ?? [];
        notStrictEqual(version, release);
      });
      await step(
        `the exporters exchange reports after the upgrade of node${index + 1}`,
        () => exchangesReports(cluster),
      );
      await waitForEvaluations(servers);
      await step(
        `the nodes still have their ${histories.map(({ events }) => events.length).join(' and ')} events`,
        () => {
          for (const { node, events } of histories)
            assertEventsKept(events, readEvents(node));
        },
      );
      await step('node2 still holds the reboot lock', () => assertLockHeld(cluster));
      await step('the settings are kept and take effect', () =>
        assertSettingsApply(cluster),
      );
      await step('no false alert is pending', () => {
        for (const server of servers) deepStrictEqual(server.listAlerts('pending'), []);
      });
    }
    await step('only the correct alerts have fired, with both sets of rules', () => {
      for (const server of servers)
        deepStrictEqual([...new Set(server.listAllFiredAlerts())], CORRECT_ALERTS);
    });
    await step(
      'with the new rules, no alert has begun or ended, so no notification is due',
      () => {
        assertAlertsUnchanged(currentRules, firing);
      },
    );
    await step(`all ${earlierSeries.length} series continue`, () =>
      assertSeriesContinue(earlierSeries, currentRules.listSeries()),
    );
    await step('the new version releases the lock', () =>
      two.sh('corosync-exporter may-reboot --release'),
    );
    // These alerts have their delay in the exporter, so Prometheus does not list them as pending.
    await step('only the correct health checks fail', () => {
      const checks = currentRules.query('count by (check) (corosync_health_check)');
      deepStrictEqual(checks.map(({ check }) => check).sort(), [
        'CorosyncNodeVanished',
        'PacemakerFencingDisabled',
      ]);
    });

    await testPrediction(one);
    for (const node of cluster) await testHelperJournal(node);
    await testCommands(cluster);
    crashCorosync(two);
    await step(`the rules of ${release} fire for a crash of Corosync`, () =>
      earlierRules.listAlerts('firing').includes('CorosyncDown node2'),
    );
    await step('the new rules fire for it, too', () =>
      currentRules.listAlerts('firing').includes('CorosyncDown node2'),
    );
    two.sh('systemctl start pacemaker');
    await step('node2 rejoins', () => exchangesReports(cluster));
    await testShutdownDetection(cluster);
    await step('no evaluation of the new rules has failed', () =>
      deepStrictEqual(currentRules.listFailedGroups(), []),
    );
  });
}

/** Crashes node2 and brings it back, so that the event history has an incident. */
async function recordIncident(cluster: Cluster): Promise<void> {
  const [one, two] = cluster;
  await step('the earlier exporters exchange reports', () => exchangesReports(cluster));
  await fenceNode2(cluster);
  await step('node1 records the failure of node2', () =>
    Boolean(findFailure(readEvents(one))),
  );
  two.sh('systemctl start pacemaker');
  await step('they exchange reports again after node2 has rejoined', () =>
    exchangesReports(cluster),
  );
  await step('node1 records the rejoin', () => hasFailureAndRejoin(readEvents(one)));
  await step('both nodes have the fencing in their history', () =>
    cluster.map(readEvents).every(hasFencing),
  );
}

function assertLockHeld(cluster: Cluster): void {
  for (const node of cluster)
    assertMatch(
      node.get('/metrics'),
      /^corosync_exporter_reboot_lock_expiry_timestamp_seconds\{.*node="node2"/m,
    );
  assertMatch(
    cluster[0].sh('corosync-exporter may-reboot; echo "status $?"'),
    /node2 holds the reboot lock.*status 1/s,
  );
}

function assertSettingsApply(cluster: Cluster): void {
  for (const node of cluster) {
    strictEqual(node.sh(`cat ${SETTINGS_FILE}`), SETTINGS);
    const metrics = node.get('/metrics');
    for (const effect of EFFECTS) assertMatch(metrics, effect);
  }
}

/** Throws unless each earlier series still exists. Texts and versions in labels may differ. */
function assertSeriesContinue(
  earlier: readonly Labels[],
  current: readonly Labels[],
): void {
  const identify = (labels: Labels) =>
    JSON.stringify(
      Object.entries(labels).filter(([name]) => !CHANGING_LABELS.includes(name)),
    );
  const remaining = new Set(current.map(identify));
  deepStrictEqual(
    earlier
      .map(identify)
      .filter(
        (series) => !remaining.has(series) && !SERIES_OF_ONE_PROCESS.test(series),
      ),
    [],
  );
}

/** Throws unless these alerts have fired without a break, and no other one has ever fired. */
function assertAlertsUnchanged(
  server: Prometheus,
  earlier: readonly FiringAlert[],
): void {
  deepStrictEqual(server.listFiringAlerts(), earlier);
  strictEqual(server.countAllFiredAlerts(), earlier.length);
}

/** Waits until each server has scraped both nodes without a failure for 20 seconds. */
async function waitForEvaluations(servers: readonly Prometheus[]): Promise<void> {
  await step('Prometheus scrapes both nodes, and evaluates all rules', () => {
    for (const server of servers) {
      const stable = server.query(
        'sum_over_time(up[20s]) >= 10 and time() - process_start_time_seconds > 20',
      );
      deepStrictEqual(stable.map(({ instance }) => instance).sort(), [
        'node1',
        'node2',
      ]);
      deepStrictEqual(server.listUnhealthyRules(), []);
    }
  });
}
