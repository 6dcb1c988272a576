import { NO_STABLE_QUORUM_INHIBITORS } from '../../exporter/collectors/inhibitors.ts';
import type { DatabaseCluster, Instance } from './cluster.ts';

/** For how long a state must have lasted before the exporters are judged by it. */
export const SETTLE_MS = 15_000;
/** During an outage, a new exporter can count a failure that is this much older. */
const AMBIGUOUS_FAILURE_MS = 300_000;

const PENDING_CAUSE = 'a Pacemaker transition may still be in progress';
const OUTAGE_CHECKS = ['PacemakerResourceDown', 'PacemakerResourceStarting'];
const DATABASE_CHECKS = [...OUTAGE_CHECKS, 'PacemakerCloneDegraded'];
const CAUSE_CHECKS = [...NO_STABLE_QUORUM_INHIBITORS, 'PacemakerNodeUnclean'];

type Labels = Readonly<Record<string, string | undefined>>;

/** What an exporter that has a status of Pacemaker reports. A pending check counts. */
interface Report {
  readonly nodeid: number;
  readonly startedAt: number;
  /** The failing checks that are about the state of the database. */
  readonly checks: readonly Labels[];
  /** A critical check about the cluster or the address fails, which explains an outage. */
  readonly reportsCause: boolean;
  /**
   * The helper has yet to simulate this status, which it does at a limited rate. Until then, the
   * exporter cannot tell whether a stopped instance is missed, and keeps its earlier warning.
   */
  readonly isSimulating: boolean;
}

const parseSeries = (body: string, metric: string): Labels[] =>
  body
    .split('\n')
    .filter((line) => line.startsWith(`${metric}{`))
    .map((line) =>
      Object.fromEntries(
        Array.from(line.matchAll(/(\w+)="((?:[^"\\]|\\.)*)"/g), (each) =>
          each.slice(1),
        ),
      ),
    );

const hasCheck = ({ checks }: Report, ...ids: readonly string[]): boolean =>
  checks.some(({ check = '' }) => ids.includes(check));

const formatChecks = ({ checks }: Report): string =>
  checks
    .map(({ check, summary, cause }) => `${check} (${summary}: ${cause})`)
    .join('; ') || 'nothing';

const formatInstances = (instances: readonly Instance[]): string =>
  instances
    .map(
      ({ nodeid, state, hasFailed }) =>
        `node${nodeid} ${state}${hasFailed ? ' (failed)' : ''}`,
    )
    .join(', ');

/** Compares what the exporters report with the database's own state. */
export class PropertyChecker {
  /** The number of times that the exporters were judged. */
  sampleCount = 0;
  /** At the last of those times, the warnings of an exporter could not be judged yet. */
  awaitsSimulation = false;
  readonly #cluster: DatabaseCluster;
  readonly #timer: NodeJS.Timeout;
  #state = '';
  #stateSince = 0;
  #lastServedAt = 0;
  /** The same, without a primary that was too brief to appear in a status. */
  #lastVisiblyServedAt = 0;
  #lastFailureAt = -Infinity;

  constructor(cluster: DatabaseCluster) {
    this.#cluster = cluster;
    this.#timer = setInterval(() => this.#observe(), 100);
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  /** For how long neither the agent's state has changed, nor the operator has done anything. */
  get stateAgeMs(): number {
    this.#observe();
    return Date.now() - Math.max(this.#stateSince, this.#cluster.changedAt);
  }

  /**
   * Reads the exporters. Returns what they say about which state, and the violations. The result
   * is undefined while the state is too young.
   */
  async check(): Promise<{ observation: string; violations: string[] } | undefined> {
    if (this.stateAgeMs < SETTLE_MS) return undefined;
    const reports = await this.#readReports();
    if (this.stateAgeMs < SETTLE_MS || reports.length === 0) return undefined;
    this.sampleCount++;
    this.awaitsSimulation = reports.some(({ isSimulating }) => isSimulating);
    const texts = [...new Set(reports.map(formatChecks))].join(' | ');
    return {
      observation: `${this.#state}${this.awaitsSimulation ? ', not yet simulated' : ''}: ${texts}`,
      violations: [
        ...reports.flatMap((report) =>
          Array.from(
            this.#findFalseReports(report),
            (text) =>
              `node${report.nodeid} ${text}. It reports ${formatChecks(report)}`,
          ),
        ),
        ...this.#findDisagreement(reports),
      ],
    };
  }

  #observe(): void {
    const { instances, servingNodes } = this.#cluster;
    const state = `${formatInstances(instances)}, serving [${servingNodes}]`;
    if (state !== this.#state) this.#stateSince = Date.now();
    this.#state = state;
    if (servingNodes.length > 0) this.#lastServedAt = Date.now();
    if (servingNodes.length > 0 && Date.now() - this.#stateSince > SETTLE_MS)
      this.#lastVisiblyServedAt = Date.now();
    if (instances.some(({ hasFailed }) => hasFailed)) this.#lastFailureAt = Date.now();
  }

  async #readReports(): Promise<Report[]> {
    const reports = await Promise.all(
      Array.from(this.#cluster.exporters, async ([nodeid, { exporter, startedAt }]) => {
        const isSimulating = this.#cluster.isSimulating(nodeid);
        const scrape = await exporter.scrape().catch(() => undefined);
        if (scrape?.value('pacemaker_up') !== 1) return [];
        const all = parseSeries(scrape.body, 'corosync_health_check_info');
        const checks = all.filter(
          ({ check = '', resource }) =>
            resource === 'db' && DATABASE_CHECKS.includes(check),
        );
        const reportsCause = parseSeries(scrape.body, 'corosync_health_check').some(
          ({ check = '', severity }) =>
            severity === 'critical' && CAUSE_CHECKS.includes(check),
        );
        // On a busy machine, the start of the address can wait for a slow stop of the database.
        const lacksAddress =
          this.#cluster.layout.database === 'address' &&
          all.some(
            ({ check = '', resource }) =>
              resource === 'vip' && OUTAGE_CHECKS.includes(check),
          );
        return {
          nodeid,
          startedAt,
          checks,
          reportsCause: reportsCause || lacksAddress,
          isSimulating,
        };
      }),
    );
    return reports.flat();
  }

  *#findFalseReports(report: Report): Iterable<string> {
    const { instances, servingNodes, standbyNodes } = this.#cluster;
    const reportsOutage = hasCheck(report, ...OUTAGE_CHECKS);
    if (servingNodes.length > 0 && reportsOutage && !this.#servesFromCrashLoop())
      yield 'calls the database down, although it serves its clients';
    if (servingNodes.length === 0 && !reportsOutage && !report.reportsCause)
      yield 'has no critical check, although the database is down';
    if (hasCheck(report, 'PacemakerResourceDown') || report.reportsCause) return;
    // Pacemaker can restart failed instances one at a time, and shows no failure for those that wait.
    const isRestarting = instances.some(
      ({ state, hasFailed }) => hasFailed && state !== 'stopped',
    );
    for (const { nodeid, state, hasFailed } of instances) {
      if (state === 'stopped' && (report.isSimulating || isRestarting)) continue;
      const isReported = report.checks.some(({ node }) => node === `node${nodeid}`);
      if (hasFailed && !standbyNodes.has(nodeid) && !isReported)
        yield `says nothing about the failed instance on node${nodeid}`;
      if (state === 'stale' && !isReported && !report.isSimulating)
        yield `says nothing about the replica on node${nodeid}, which does not replicate`;
      if (
        state === 'replica' &&
        servingNodes.length > 0 &&
        !report.isSimulating &&
        report.checks.some(
          ({ node, variant }) =>
            node === `node${nodeid}` && variant === 'notReplicating',
        )
      )
        yield `says that node${nodeid} does not replicate, although it does`;
    }
  }

  /** An instance that keeps crashing may or may not count as working, beside a failed one. */
  #servesFromCrashLoop(): boolean {
    const { instances, workingNodes } = this.#cluster;
    return (
      instances.some(({ hasFailed }) => hasFailed) &&
      workingNodes.length > 0 &&
      workingNodes.every((nodeid) => this.#cluster.keepsCrashing(nodeid))
    );
  }

  #findDisagreement(reports: readonly Report[]): string[] {
    const mayCountOldFailure = (report: Report): boolean =>
      report.startedAt > this.#lastVisiblyServedAt &&
      this.#lastServedAt - this.#lastFailureAt < AMBIGUOUS_FAILURE_MS &&
      hasCheck(report, 'PacemakerResourceDown');
    // A cleanup deletes the failure that began an outage. Only an older exporter remembers it.
    const hasMissedFailure = ({ startedAt }: Report): boolean =>
      startedAt > this.#lastFailureAt && this.#lastFailureAt > this.#lastServedAt;
    // Only the simulation tells whether Pacemaker will start a stopped database.
    const awaitsCause = ({ isSimulating, checks }: Report): boolean =>
      isSimulating && checks.some(({ cause }) => cause === PENDING_CAUSE);
    const results = reports
      .filter(
        (report) =>
          !mayCountOldFailure(report) &&
          !hasMissedFailure(report) &&
          !awaitsCause(report),
      )
      .map(({ checks }) =>
        checks
          .filter(
            ({ check = '' }) => !this.awaitsSimulation || OUTAGE_CHECKS.includes(check),
          )
          .map(({ check, node }) => `${check} ${node}`)
          .sort()
          .join(),
      );
    if (new Set(results).size <= 1 || this.#servesFromCrashLoop()) return [];
    const details = reports.map(
      (each) => `node${each.nodeid} reports ${formatChecks(each)}`,
    );
    return [`the exporters disagree: ${details.join('. ')}`];
  }
}
