// Real faults, a real Prometheus, the shipped alerts: npm run drill [PATTERN]. Writes
// docs/reports/alerts.md.
import { copyFileSync, mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { stringify } from 'yaml';
import { table, writeReport } from '../../bench/report.ts';
import { configFilePath, program } from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';
import { until } from '../lab/processes.ts';
import { Prometheus } from '../lab/prometheus.ts';
import { addQdevice } from '../lab/qdevice.ts';
import { type Site, siteOf } from '../lab/site.ts';
import { type Fault, faults as known } from './faults.ts';

/** So many clusters at once. */
const WORKERS = 7;
/** Seconds. A pause or a lost packet counts for three minutes, and any problem for 90 s more. */
const LIMIT_GONE = 300;

const slow = known.filter(({ slowly }) => slowly);
const faults = [
  ...known.map((fault) => ({ ...fault, interval: 15 })),
  ...slow.map((fault) => ({
    ...fault,
    name: `${fault.name}, scraped once a minute`,
    interval: 60,
    within: (fault.within ?? 60) + 120,
  })),
];

/** Says for an hour what happened. */
const isLasting = (alert: string) => alert.endsWith(' vanished');

interface Outcome {
  readonly fault: string;
  /** What fired, and after how many seconds. */
  readonly fired: ReadonlyMap<string, number>;
  readonly problems: readonly string[];
  /** Seconds from the repair until no alert was left. */
  readonly gone: number;
}

/**
 * Copies the logs of Corosync and the exporters, which go with the lab, and returns
 * where they are.
 */
function keepLogs({ lab, exporters }: Site): string {
  const folder = mkdtempSync(join(tmpdir(), 'drill-'));
  for (const { name, logFile } of lab.nodes)
    copyFileSync(logFile, join(folder, `${name}-corosync.log`));
  for (const { nodeid, lines } of exporters)
    writeFileSync(join(folder, `node${nodeid}-exporter.log`), lines.join('\n'));
  return folder;
}

/** What Prometheus knows, and `check` does not say on any node. */
async function unheardIn({ lab }: Site, firing: readonly string[]): Promise<string[]> {
  const answers = await Promise.all(
    lab.nodes.map(async ({ nodeid, stateDir }) => {
      const args = [`STATE_DIRECTORY=${stateDir}`, program, 'check'];
      return (await lab.exec(nodeid, 'env', args)).stdout;
    }),
  );
  const text = answers.join();
  // "node1 and node2 have no quorum"
  const wordsOf = (alert: string) => alert.replace(/ (is|has|does) /, ' ').split(' ');
  return firing
    .filter((alert) => !/^Corosync[A-Z]/.test(alert))
    .filter((alert) => !wordsOf(alert).every((word) => text.includes(word)));
}

async function drill(fault: (typeof faults)[number]): Promise<Outcome> {
  const {
    name,
    interval,
    qdevice,
    services,
    sbd,
    guests,
    hurried,
    meant,
    alerts,
    within = 60,
    follow = [],
  } = fault;
  const lab = await Lab.up({
    nodes: qdevice ? 2 : 3,
    links: 2,
    ...(qdevice && { configure: addQdevice }),
  });
  try {
    const problems = meant
      ? { [meant]: 'never' }
      : Object.fromEntries(alerts.map((alert) => [alert, '2m']));
    for (const { nodeid } of hurried || meant ? lab.nodes : [])
      writeFileSync(configFilePath(lab, nodeid), stringify({ problems }));
    const site = await siteOf(lab, fault);
    const prometheus = new Prometheus(lab, { interval: `${interval}s` });
    const started = Date.now();
    await fault.prepare?.(site);
    // The first failure and the first daemon that is missing need something to compare
    // with.
    const healthy = [
      'corosync_votequorum_total_votes == corosync_votequorum_expected_votes',
      services && 'pacemaker_failover_ready{resource="ping"} == 1',
      sbd && 'corosync_cpg_group_members{group="sbd:cluster",node="node1"} == 1',
      sbd && 'min by (instance) (sbd_device_up) == 1',
      guests && 'proxmox_ha_failover_ready == 1',
    ];
    const onAll = healthy
      .filter(Boolean)
      .map((each) => `count(${each}) == ${lab.nodes.length}`);
    const isHealthy = async () =>
      (await prometheus.query(onAll.join(' and '))).length > 0;
    if (!(await until(isHealthy, 180_000, 1_000)))
      throw new Error('the cluster did not become healthy');
    // A new Prometheus shows no alert before the second evaluation.
    await sleep(started + 2 * 60_000 - Date.now());

    const begin = Date.now();
    const seconds = () => Math.round((Date.now() - begin) / 1000);
    const fired = new Map<string, number>();
    let firing: readonly string[] = [];
    const watch = setInterval(async () => {
      firing = await prometheus.firing();
      for (const alert of firing) if (!fired.has(alert)) fired.set(alert, seconds());
    }, 1_000);
    await fault.inject(site);
    if (alerts.length > 0)
      await until(
        () => alerts.every((alert) => fired.has(alert)),
        1000 * (within + 30),
      );
    // What else would fire?
    await sleep(alerts.length > 0 ? 20_000 : 60_000);
    const unheard = await unheardIn(site, firing);
    await fault.repair?.(site);
    const repaired = seconds();
    await until(() => firing.every(isLasting), 1000 * (LIMIT_GONE + 30));
    const gone = seconds() - repaired;
    const ended = () =>
      [...fired.keys()].filter((alert) => isLasting(alert) && !firing.includes(alert));
    await until(() => ended().length === 0, 90_000);
    clearInterval(watch);
    if ((await prometheus.query('up')).length === 0)
      throw new Error('Prometheus has ended');
    const mistakes = [
      ...unheard.map((alert) => `check does not say ${alert}`),
      ...alerts
        .filter((alert) => !((fired.get(alert) ?? Infinity) <= within))
        .map((alert) => `${alert} came too late`),
      ...[...fired.keys()]
        .filter(
          (alert) =>
            ![...alerts, ...follow].includes(alert) &&
            !(alerts.length > 0 && isLasting(alert)),
        )
        .map((alert) => `${alert} was not expected`),
      ...ended().map((alert) => `${alert} ended early`),
      ...(gone > LIMIT_GONE ? ['alerts stayed too long'] : []),
    ];
    if (mistakes.length > 0) console.log(`${name}: logs in ${keepLogs(site)}`);
    return { fault: name, fired, problems: mistakes, gone };
  } finally {
    await lab.down();
  }
}

const selected = faults.filter(({ name }) =>
  new RegExp(process.argv[2] ?? '').test(name),
);
const queue = [...selected];
const outcomes = new Map<string, Outcome>();
await Promise.all(
  Array.from({ length: WORKERS }, async (_, worker) => {
    await sleep(5_000 * worker);
    for (let fault = queue.shift(); fault !== undefined; fault = queue.shift()) {
      const outcome = await drill(fault).catch((error: Error): Outcome => {
        return {
          fault: (fault as Fault).name,
          fired: new Map(),
          problems: [error.message],
          gone: 0,
        };
      });
      outcomes.set(fault.name, outcome);
      console.log(
        fault.name,
        [...outcome.fired],
        `gone after ${outcome.gone} s`,
        outcome.problems,
      );
    }
  }),
);

const results = selected.map(({ name }) => outcomes.get(name) as Outcome);
if (selected.length === faults.length) {
  const describe = (fired: Outcome['fired']) =>
    [...fired].map(([alert, after]) => `${alert}: ${after} s`).join('<br>');
  writeReport('alerts', 'Alerts under real faults', [
    'Each fault was injected into a real cluster of its own, watched by a real Prometheus with the shipped alerts, which scraped every 15 seconds if nothing else is said. Times count from the fault until the alert was firing, and from the end of the repair until no alert was left but that of a node that vanished, which stays for an hour.',
    'What waits for 15 minutes to four hours otherwise waited for two minutes, as exporter.yml said: services that start or cannot fail over, maintenance, and fencing that is off.',
    'sbd, the HA manager of Proxmox VE and its file system were played: small programs did what the exporter sees of them.',
    table(
      ['fault', 'alerts', 'gone after'],
      results.map(({ fault, fired, gone, problems }) => [
        fault,
        [describe(fired), ...problems].filter(Boolean).join('<br>') || 'none',
        fired.size > 0 ? `${gone} s` : '',
      ]),
    ),
  ]);
}
const problems = results.flatMap(({ fault, problems }) =>
  problems.map((problem) => `${fault}: ${problem}`),
);
console.log(problems.length === 0 ? 'As expected.' : problems.join('\n'));
// A fault that could not be injected can have left a timer.
process.exit(problems.length === 0 ? 0 : 1);
