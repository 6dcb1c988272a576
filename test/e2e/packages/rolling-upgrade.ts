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

/** The alerts that describe the cluster correctly, by name and subject. All others are false. */
interface CorrectAlerts {
  /** These must fire. */
  readonly fired: readonly string[];
  /** These have a longer delay than the test lasts, and may be pending. */
  readonly pending: readonly string[];
  /** The name of an alert that these rules raise wrongly, but only while an exporter restarts. */
  readonly firesDuringRestart?: string;
}

/** What differs between the releases from which a cluster is upgraded. */
interface Expectations {
  /** An exporter.yml, as an operator of that release would have written it. */
  readonly settings: string;
  /** The lines in /metrics that only these settings cause. */
  readonly effects: readonly RegExp[];
  /** The correct alerts with the rules of that release. */
  readonly earlierAlerts: CorrectAlerts;
  /** The correct alerts with the new rules. */
  readonly currentAlerts: CorrectAlerts;
  /** The alert of that release for a crash of Corosync on node2. */
  readonly crashAlert: string;
  /** The labels whose values a later release has corrected. */
  readonly correctedLabels?: readonly string[];
  /** Whether the incident before the upgrade includes a fencing. */
  readonly storesFencing?: boolean;
  /** Whether node2 holds the reboot lock throughout the upgrade. */
  readonly holdsLock?: boolean;
  /** Whether some rules of that release cannot be evaluated while several nodes report the lock. */
  readonly rulesFailUnderLock?: boolean;
  /** Whether the upgrade must not begin, end or relabel any alert, with either set of rules. */
  readonly sendsNoNotification?: boolean;
}

const COMMON_SETTINGS = `web:
  listen-address: :15405
dispatch:
  interval: 500ms
cpg:
  join: true
collector:
  stats: ^stats.srp
pacemaker:
  attributes: ^site$
`;
const COMMON_EFFECTS = [
  /^corosync_stats_srp_mcast_tx /m,
  /^pacemaker_node_attribute\{.*value="berlin"/m,
];

const ALERTS_OF_0_6_0 = [
  'CorosyncProblem Pacemaker does not fence',
  'CorosyncProblem node2 vanished',
];

const ALERTS_OF_0_7_0: CorrectAlerts = {
  fired: ['CorosyncNodeVanished node2', 'PacemakerFencingDisabled'],
  pending: [],
};

const SINCE_0_7_0: Expectations = {
  settings: `${COMMON_SETTINGS}checks:
  PacemakerFencingDisabled: 1s
`,
  effects: [
    ...COMMON_EFFECTS,
    /^corosync_health_check\{check="PacemakerFencingDisabled",state="firing"/m,
  ],
  earlierAlerts: ALERTS_OF_0_7_0,
  currentAlerts: ALERTS_OF_0_7_0,
  crashAlert: 'CorosyncDown node2',
};

const SINCE_1_0_0: Expectations = {
  ...SINCE_0_7_0,
  storesFencing: true,
  holdsLock: true,
  sendsNoNotification: true,
};

// The correct alerts are those for the earlier failure of node2, and for the disabled fencing.
const BEFORE_1_0_0: Readonly<Partial<Record<PastRelease, Expectations>>> = {
  '0.5.0': {
    settings: COMMON_SETTINGS,
    effects: COMMON_EFFECTS,
    earlierAlerts: {
      fired: ['CorosyncNodeVanished node2'],
      pending: ['PacemakerFencingDisabled'],
    },
    currentAlerts: {
      fired: ['CorosyncNodeVanished node2'],
      pending: ['CorosyncExporterOld node2'],
    },
    crashAlert: 'CorosyncDown node2',
    // 0.5.0 reports `none` if corosync.conf does not set them.
    correctedLabels: ['crypto_cipher', 'crypto_hash'],
  },
  '0.6.0': {
    settings: `${COMMON_SETTINGS}problems:
  db is starting: 20m
  cannot fail over: 1h
  does not fence: 1s
`,
    effects: [
      ...COMMON_EFFECTS,
      /^corosync_exporter_alert\{.*problem="does not fence"/m,
    ],
    earlierAlerts: { fired: ALERTS_OF_0_6_0, pending: [] },
    // The new rules pass on the alerts of the exporters that are not upgraded yet.
    currentAlerts: {
      fired: [
        ...ALERTS_OF_0_6_0,
        'CorosyncNodeVanished node2',
        'PacemakerFencingDisabled',
      ],
      pending: [],
    },
    crashAlert: 'CorosyncProblem Corosync on node2 does not answer',
  },
  '0.7.0': SINCE_0_7_0,
  '0.8.0': {
    ...SINCE_0_7_0,
    holdsLock: true,
    rulesFailUnderLock: true,
    // This rule works only while node1 restarts, and then keeps the alert that was pending.
    earlierAlerts: { ...ALERTS_OF_0_7_0, pending: ['CorosyncExporterDown node1'] },
  },
  '0.9.0': {
    ...SINCE_0_7_0,
    holdsLock: true,
    earlierAlerts: {
      ...ALERTS_OF_0_7_0,
      firesDuringRestart: 'CorosyncAlertUnconfirmed',
    },
  },
};

/** Upgrades a running cluster one node at a time, and then tests the new version on it. */
export async function testRollingUpgrade(
  suite: Suite,
  release: PastRelease,
): Promise<void> {
  console.log(`Upgrade of a cluster from ${release} on ${suite}`);
  const expected = BEFORE_1_0_0[release] ?? SINCE_1_0_0;
  const earlierPackage = findPackage('deb', release);
  await withCluster(suite, async (cluster) => {
    const [one, two] = cluster;
    one.sh('crm_attribute --node node1 --name site --update berlin');
    for (const node of cluster) {
      node.copy(earlierPackage, '/root/earlier.deb');
      node.copy(findPackage('deb'), '/root/exporter.deb');
      node.sh('apt-get install --yes /root/earlier.deb');
      node.write(SETTINGS_FILE, expected.settings);
      node.sh('systemctl restart corosync-exporter');
    }
    await recordIncident(cluster, expected);
    await step('the settings take effect', () =>
      assertSettingsApply(cluster, expected),
    );
    const earlierRules = new Prometheus(one, 9090, buildRelease(release));
    const currentRules = new Prometheus(one, 9091, '.');
    const servers = expected.rulesFailUnderLock
      ? [currentRules]
      : [earlierRules, currentRules];
    if (expected.holdsLock)
      await step('node2 acquires the reboot lock', () =>
        two.sh('corosync-exporter may-reboot'),
      );
    await waitForEvaluations(servers);
    if (expected.sendsNoNotification)
      await step('the same warnings fire with both sets of rules', () => {
        deepStrictEqual(
          currentRules.listAlerts('firing'),
          expected.currentAlerts.fired,
        );
        deepStrictEqual(listFiringLabels(currentRules), listFiringLabels(earlierRules));
      });
    const firing = servers.map((server) => ({
      server,
      alerts: server.listFiringAlerts(),
    }));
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
      if (expected.holdsLock)
        await step('node2 still holds the reboot lock', () => assertLockHeld(cluster));
      await step('the settings are kept and take effect', () =>
        assertSettingsApply(cluster, expected),
      );
      await step('no false alert is pending', () => {
        assertNoFalsePending(earlierRules, expected.earlierAlerts);
        assertNoFalsePending(currentRules, expected.currentAlerts);
      });
    }
    await step('only the correct alerts have fired, with both sets of rules', () => {
      assertFired(earlierRules, expected.earlierAlerts);
      assertFired(currentRules, expected.currentAlerts);
    });
    if (expected.sendsNoNotification)
      await step('no alert has begun or ended, so no notification is due', () => {
        for (const { server, alerts } of firing) assertAlertsUnchanged(server, alerts);
      });
    await step(`all ${earlierSeries.length} series continue`, () =>
      assertSeriesContinue(earlierSeries, currentRules.listSeries(), expected),
    );
    if (expected.holdsLock)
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
      earlierRules.listAlerts('firing').includes(expected.crashAlert),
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
async function recordIncident(
  cluster: Cluster,
  { storesFencing }: Expectations,
): Promise<void> {
  const [one, two] = cluster;
  await step('the earlier exporters exchange reports', () => exchangesReports(cluster));
  if (storesFencing) await fenceNode2(cluster);
  else crashCorosync(two);
  await step('node1 records the failure of node2', () =>
    Boolean(findFailure(readEvents(one))),
  );
  two.sh('systemctl start pacemaker');
  await step('they exchange reports again after node2 has rejoined', () =>
    exchangesReports(cluster),
  );
  // In 0.5.0, node2 records its own return as a join of node1.
  await step('node1 records the rejoin', () => hasFailureAndRejoin(readEvents(one)));
  if (storesFencing)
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

function assertSettingsApply(
  cluster: Cluster,
  { settings, effects }: Expectations,
): void {
  for (const node of cluster) {
    strictEqual(node.sh(`cat ${SETTINGS_FILE}`), settings);
    const metrics = node.get('/metrics');
    for (const effect of effects) assertMatch(metrics, effect);
  }
}

/** Throws unless each earlier series still exists. Texts and versions in labels may differ. */
function assertSeriesContinue(
  earlier: readonly Labels[],
  current: readonly Labels[],
  { correctedLabels = [] }: Expectations,
): void {
  const ignored = [...CHANGING_LABELS, ...correctedLabels];
  const identify = (labels: Labels) =>
    JSON.stringify(Object.entries(labels).filter(([name]) => !ignored.includes(name)));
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

function assertFired(
  server: Prometheus,
  { fired, firesDuringRestart }: CorrectAlerts,
): void {
  const firing = server.listAlerts('firing');
  const hasEndedWithRestart = (name: string): boolean =>
    name.split(' ')[0] === firesDuringRestart && !firing.includes(name);
  deepStrictEqual(
    server.listAllFiredAlerts().filter((name) => !hasEndedWithRestart(name)),
    [...fired].sort(),
  );
}

const listFiringLabels = (server: Prometheus): Labels[] =>
  server.listFiringAlerts().map(({ labels }) => labels);

/** Throws unless these alerts have fired without a break, and no other one has ever fired. */
function assertAlertsUnchanged(
  server: Prometheus,
  earlier: readonly FiringAlert[],
): void {
  deepStrictEqual(server.listFiringAlerts(), earlier);
  strictEqual(server.countAllFiredAlerts(), earlier.length);
}

function assertNoFalsePending(server: Prometheus, { pending }: CorrectAlerts): void {
  deepStrictEqual(
    server.listAlerts('pending').filter((name) => !pending.includes(name)),
    [],
  );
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
