import { memoizeLast } from '../../util/memoize.ts';
import type { CollectorReport } from '../collector.ts';
import { classifyUnreported, type Daemon, type Reading } from '../corosync/daemon.ts';
import type { CorosyncState } from '../corosync/state.ts';
import { hasQuorumWithout } from '../corosync/votequorum.ts';
import { lossesIn, onlyOn } from './failover.ts';
import {
  type HelperFile,
  type HelperOutput,
  openHelperOutput,
} from './helper-client.ts';
import { parseStatus } from './parse/crm-mon.ts';
import { readReasons } from './parse/simulation.ts';
import { withMemory } from './retained-events.ts';
import type { PacemakerCluster, PacemakerState } from './state.ts';

export const daemon: Daemon = {
  name: 'Pacemaker',
  group: 'crmd',
  service: 'pacemaker',
  helper: 'corosync-exporter-pacemaker',
};

/**
 * Milliseconds. pacemaker-status looks after Pacemaker every ten seconds, or later if a
 * prediction takes long.
 */
const MAX_AGE = 45_000;
/**
 * What Pacemaker on this node says. pacemaker-status asks it, so that nobody here waits
 * for it or needs access to it.
 */
export class PacemakerReader {
  readonly name = 'pacemaker';
  readonly #answers: HelperOutput;
  readonly #ask: () => Promise<boolean>;
  readonly #parseStatus: ReturnType<typeof createParser>;
  readonly #predicted = memoizeLast(predictionIn);

  /**
   * `attributes` selects node attributes by their name, and `ask` renews the answers.
   */
  constructor(
    answers: HelperOutput = openHelperOutput(),
    attributes?: RegExp,
    ask = async () => true,
  ) {
    this.#answers = answers;
    this.#ask = ask;
    this.#parseStatus = createParser(attributes);
  }

  async report(cluster: CorosyncState): Promise<CollectorReport<PacemakerCluster>> {
    if (!cluster.up) return { state: { pacemaker: 'outdated' } };
    const status = this.#answers('status');
    const known = status
      ? this.#read(status, cluster)
      : classifyUnreported(daemon, cluster);
    const report = typeof known === 'string' ? {} : happened(known);
    // While corosync agrees on a new membership, Pacemaker answers with old data.
    // Without the process groups, nobody knows whether its controller still runs.
    if (cluster.syncing || (status?.controller && !cluster.groups))
      return { ...report, state: { pacemaker: 'outdated' } };
    return {
      ...report,
      state: { pacemaker: known, sbd: status?.sbd },
      ...this.#predict(status, known, cluster),
    };
  }

  async refresh(): Promise<string> {
    // Where nobody asks Pacemaker, report() says so.
    const isRenewed = this.#answers('status') === undefined || (await this.#ask());
    return isRenewed ? '' : 'Pacemaker does not answer in time. Ask again.';
  }

  #read(
    status: HelperFile,
    { localId, groups }: CorosyncState,
  ): Reading<PacemakerState> {
    const crmd = groups?.find(({ name }) => name === daemon.group);
    // The answers end with their controller. Corosync or the file might not tell.
    const isSame = !groups || !status.controller || crmd?.pid === status.controller;
    if (status.age >= MAX_AGE || !isSame) return 'silent';
    const configuration = this.#answers('configuration')?.text;
    // The last reason of a service that still does not run.
    const reasons = this.#answers('reasons')?.text;
    const state = this.#parseStatus(status.text, configuration, reasons);
    // Until it has joined the others, Pacemaker reports that every node is offline.
    const hasJoined = state?.nodes.some(({ id, online }) => online && id === localId);
    if (!state || !hasJoined) return 'silent';
    if (stampOf(reasons ?? '') === stampOf(status.text)) return state;
    return { ...state, settling: true, unasked: reasons === undefined };
  }

  /** What would not run again if this node failed now, and why. */
  #predict(
    status: HelperFile | undefined,
    now: Reading<PacemakerState>,
    cluster: CorosyncState,
  ): Pick<CollectorReport<never>, 'notReady' | 'losses'> {
    const { localId = 0 } = cluster;
    const quorate = hasQuorumWithout(cluster, localId);
    const failover = this.#answers('losses');
    if (!status || !failover || typeof now === 'string' || quorate === undefined)
      return {};
    // After a change, the prediction follows a moment later.
    if (stampOf(failover.text) !== stampOf(status.text)) return {};
    const node = now.nodes.find(({ id }) => id === localId)?.name ?? '';
    return this.#predicted(now, failover.text, node, quorate);
  }
}

/** What would not run again without the node. */
function predictionIn(
  now: PacemakerState,
  answer: string,
  node: string,
  quorate: boolean,
): Pick<CollectorReport<never>, 'notReady' | 'losses'> {
  const losses = lossesIn(now, { node, reasons: readReasons(answer), quorate });
  return { notReady: losses.flatMap(({ resources }) => resources), losses };
}

/** What Pacemaker remembers, and what runs only on one node. */
const happened = memoizeLast((state: PacemakerState) => {
  const online = state.nodes.filter((node) => node.online);
  const places = online.map(({ id, name }) => ({ id, services: onlyOn(state, name) }));
  return { events: state.events, places };
});

/** pacemaker-status ends both answers with the same comment if they belong together. */
const stampOf = (text: string) => /<!--.*-->\s*$/.exec(text.slice(-40))?.[0];

/** Parses answers only when one of them has changed. */
function createParser(attributes?: RegExp) {
  let last: PacemakerState | undefined;
  return memoizeLast((text: string, configuration?: string, reasons?: string) => {
    const state = parseStatus(text, configuration, attributes, reasons);
    last = state && withMemory(state, last);
    return last;
  });
}
