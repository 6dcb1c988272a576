// The properties of docs/development/design/event-history.md, checked against what was really done.
import type { HistoryJsonV1 } from '../../exporter/http/api/history-v1.ts';
import { readDepartures } from '../history/lab-history.ts';
import type { Exporter } from '../lab/exporter.ts';
import { pollUntil } from '../lab/processes.ts';
import { isFailure, type ListedDeparture } from '../support/history-lines.ts';
import type { Failure, Machine, Member, Site } from './site.ts';

/** How long a finding may last after a step. */
const SETTLING_MS = 45_000;
/** How much the history's time of a failure may differ from the real one. */
const FAILURE_TIME_ERROR_MS = 60_000;
/** These checks are about the load of the lab's host, and about clusters of two nodes. */
const UNRELATED_CHECK = /^Corosync(Starved|OneVoteFromQuorumLoss)$/;
const DEPARTURE_LINE = /stopped on|left|crashed|isolated|shut down|Quorum lost/;

const getExporter = ({ machine }: Member): Exporter => machine.exporter as Exporter;

const readIncidents = async (member: Member): Promise<HistoryJsonV1['incidents']> =>
  JSON.parse((await getExporter(member).scrape('/api/v1/history')).body).incidents;

/** Returns the value of a series about a node. */
const readNodeSeries = async (
  observer: Member,
  series: string,
  { id, name }: Member,
): Promise<number | undefined> =>
  (await getExporter(observer).scrape()).value(
    `corosync_membership_node_${series}{node_id="${id}",node="${name}"}`,
  );

/** Lists the pending and firing checks of a node, with the node that each one names. */
async function readProblems(
  member: Member,
): Promise<{ check: string; node: string }[]> {
  const { body } = await getExporter(member).scrape();
  return Array.from(
    body.matchAll(/^corosync_health_check\{check="(\w+)".*/gm),
    ([line, check = '']) => ({ check, node: /\bnode="(.*?)"/.exec(line)?.[1] ?? '' }),
  ).filter(({ check }) => !UNRELATED_CHECK.test(check));
}

const isEventOfFailure = (event: ListedDeparture, { name, time }: Failure): boolean =>
  isFailure(event) &&
  event.node === name &&
  Math.abs(time - event.time) < FAILURE_TIME_ERROR_MS;

/** Finds violations of the properties. */
export class PropertyChecker {
  readonly violations: string[] = [];
  readonly #site: Site;
  /** What each machine has listed after the previous step. */
  readonly #earlierIncidents = new Map<Machine, HistoryJsonV1['incidents']>();

  constructor(site: Site) {
    this.#site = site;
  }

  /** Checks on every node that nothing is false and no failure is lost, once a step is finished. */
  async checkCompleteCluster(): Promise<void> {
    await this.#site.waitForHistoryExchange();
    await this.#expectNone(this.#site.members, async (observer) => [
      ...(await this.#findFalseAlarms(observer)),
      ...(await this.#findFalseFailures(observer)),
      ...(await this.#findLostFailures(observer)),
      ...(await this.#findRetoldIncidents(observer)),
    ]);
    await this.rememberIncidents();
  }

  /** Notes what each node lists, which later steps must not change. */
  async rememberIncidents(): Promise<void> {
    for (const member of this.#site.members)
      this.#earlierIncidents.set(member.machine, await readIncidents(member));
  }

  /** Requires these nodes to list and count a failure after every step from now on. */
  requireFailure({ witnesses }: Failure, observers: readonly Member[]): void {
    for (const { machine } of observers) witnesses.set(machine, machine.exporter);
  }

  /** Cuts the power of a node, and checks that the failure is alerted, counted once and logged. */
  async checkFailure(victim: Member): Promise<Failure> {
    const others = this.#site.members.filter((member) => member !== victim);
    const readCount = (observer: Member) =>
      readNodeSeries(observer, 'losses_total', victim);
    const counts = await Promise.all(others.map(readCount));
    const logLengths = others.map((member) => getExporter(member).logLines.length);
    const failure = await this.#site.cutPower(victim);
    this.requireFailure(failure, others);
    await this.#site.waitForRing(others);
    await this.#expectNone(others, async (observer, index) => {
      const increase = Number(await readCount(observer)) - Number(counts[index]);
      const problems = await readProblems(observer);
      const log = getExporter(observer).logLines.slice(logLengths[index]);
      return [
        increase !== 1 && `counts ${increase} failures of ${victim.name}`,
        !problems.some(
          ({ check, node }) => check === 'CorosyncNodeVanished' && node === victim.name,
        ) && `raises no alert about ${victim.name}`,
        !log.some((line) => /unexpected/.test(line) && line.includes(victim.name)) &&
          `has not logged the failure of ${victim.name}`,
      ];
    });
    return failure;
  }

  /** Checks that every node knows of the last crash, once the node is back. */
  async checkCrashIsExplained({ name }: Member): Promise<void> {
    await this.#site.waitForHistoryExchange();
    await this.#expectNone(this.#site.members, async (observer) => {
      const events = await this.#readDepartures(observer);
      const last = events.findLast(isFailure);
      const isExplained = last?.kind === 'crashed' && last.node === name;
      return [!isExplained && `does not say that ${name} crashed`];
    });
  }

  /** Checks that every node lists a stop of every node since a time. */
  async checkAllStopsAreListed(since: number): Promise<void> {
    const { members } = this.#site;
    await this.#site.waitForHistoryExchange();
    await this.#expectNone(members, async (observer) => {
      const stopped = (await this.#readDepartures(observer)).filter(
        (event) => !isFailure(event) && event.time >= since,
      );
      return members.map(
        ({ name }) =>
          !stopped.some(({ node }) => node === name) && `lists no stop of ${name}`,
      );
    });
  }

  #readDepartures(observer: Member): Promise<ListedDeparture[]> {
    return readDepartures(
      getExporter(observer),
      this.#site.members.map(({ name }) => name),
    );
  }

  async #findFalseAlarms(observer: Member): Promise<string[]> {
    const hasFailed = (node: string): boolean =>
      this.#site.members.some(({ name, machine }) => name === node && machine.failures);
    return (await readProblems(observer))
      .filter(
        ({ check, node }) => !(check === 'CorosyncNodeVanished' && hasFailed(node)),
      )
      .map(({ check, node }) => `raises ${check} ${node}`);
  }

  async #findFalseFailures(observer: Member): Promise<string[]> {
    const findings: string[] = [];
    for (const member of this.#site.members) {
      const { name, machine } = member;
      const count = (await readNodeSeries(observer, 'losses_total', member)) ?? 0;
      if (count > machine.failures)
        findings.push(`counts ${count} failures of ${name}`);
      if (
        machine.failures === 0 &&
        (await readNodeSeries(observer, 'last_loss_timestamp_seconds', member))
      )
        findings.push(`has a time for a failure of ${name}`);
    }
    const unlisted = [...this.#site.failures];
    for (const event of await this.#readDepartures(observer)) {
      if (!isFailure(event)) continue;
      // A machine that joins after a removal knows only the ID of the removed node.
      const index = unlisted.findIndex(
        (failure) =>
          isEventOfFailure(event, failure) ||
          (!failure.witnesses.has(observer.machine) &&
            isEventOfFailure(event, { ...failure, name: `${failure.id}` })),
      );
      if (index < 0) findings.push(`lists a failure of ${event.node} too many`);
      else unlisted.splice(index, 1);
    }
    return findings;
  }

  async #findLostFailures(observer: Member): Promise<string[]> {
    const { failures, members } = this.#site;
    const findings: string[] = [];
    const events = await this.#readDepartures(observer);
    for (const failure of failures) {
      if (!failure.witnesses.has(observer.machine)) continue;
      const index = events.findIndex((event) => isEventOfFailure(event, failure));
      if (index < 0) findings.push(`does not list a failure of ${failure.name}`);
      else events.splice(index, 1);
    }
    for (const member of members.filter(({ machine }) => machine.failures > 0)) {
      const { length } = failures
        .filter(({ machine }) => machine === member.machine)
        .slice(-member.machine.failures)
        .filter(
          ({ witnesses }) => witnesses.get(observer.machine) === getExporter(observer),
        );
      const count = (await readNodeSeries(observer, 'losses_total', member)) ?? 0;
      if (count < length)
        findings.push(`counts ${count} of ${length} failures of ${member.name}`);
    }
    return findings;
  }

  /** Steps follow each other so quickly that most continue an incident. Its lines must remain. */
  async #findRetoldIncidents(observer: Member): Promise<string[]> {
    const incidents = await readIncidents(observer);
    const lines = incidents.flatMap(({ events }) => events.map(({ text }) => text));
    const findings: string[] = [];
    for (const earlier of this.#earlierIncidents.get(observer.machine) ?? []) {
      const { title = earlier.title } =
        incidents.find(
          ({ firstEventAt, lastEventAt }) =>
            firstEventAt === earlier.firstEventAt &&
            lastEventAt === earlier.lastEventAt,
        ) ?? {};
      if (title !== earlier.title)
        findings.push(`retitles "${earlier.title}" "${title}"`);
      for (const { text } of earlier.events.filter(({ text }) =>
        DEPARTURE_LINE.test(text),
      )) {
        const index = lines.indexOf(text);
        if (index < 0) findings.push(`no longer lists "${text}"`);
        else lines.splice(index, 1);
      }
    }
    return findings;
  }

  /** Notes the findings that do not end by themselves. */
  async #expectNone(
    observers: readonly Member[],
    find: (observer: Member, index: number) => Promise<readonly (string | false)[]>,
  ): Promise<void> {
    let findings: string[] = [];
    const hasNone = async (): Promise<boolean> => {
      findings = [];
      for (const [index, observer] of observers.entries())
        for (const finding of await find(observer, index))
          if (finding) findings.push(`${observer.name} ${finding}`);
      return findings.length === 0;
    };
    await pollUntil(hasNone, SETTLING_MS, 3_000);
    this.violations.push(...findings);
  }
}
