import { setTimeout as sleep } from 'node:timers/promises';
import { CorosyncError, type CpgEvent, CpgReason, CsError } from '../../src/index.ts';
import type { CpgConnection } from '../corosync-client/client.ts';
import { isClusterEvent } from '../model/event.ts';
import { isSharedMembershipRecord } from '../model/legacy-history-sync.ts';
import type { PeerReport, PeersState } from '../model/peers.ts';
import type { Metrics } from '../model/transitional.ts';
import {
  isBoolean,
  isListOf,
  isString,
  isStringList,
  parseJsonObject,
  type Validator,
} from '../util/validate.ts';

export { problems } from './reboot-lock.ts';

export type { PeerReport, PeersState };

const GROUP = 'corosync-exporter';
/** Readers cannot make it send more often than this. */
const PAUSE = 1_000;
const RETRY = 50;
const FORGET = 45_000;
/** Exporters ignore larger messages. */
const MAX_BYTES = 16_384;
/** Bytes for the time on this node's clock. */
const CLOCK = 32;

/**
 * The exporters of a cluster send each other their views in a process group of their
 * own, so that each one knows every link.
 */
export class PeerExchange {
  readonly #received = new Map<
    number,
    { readonly view: PeerReport; readonly key: string; readonly at: number }
  >();
  /** The first one is no view, and ignored by the others. */
  #sent = '{}';
  #sentAt = Number.NEGATIVE_INFINITY;
  readonly state = { confchg: {} as Record<number, number>, deliveries: 0 };

  async join(cpg: CpgConnection): Promise<void> {
    await cpg.join(GROUP);
    this.#received.clear();
    this.#sentAt = Number.NEGATIVE_INFINITY;
  }

  /** What a node sees, such as this one. */
  keep(nodeid: number, view: PeerReport, key = ''): void {
    this.#received.set(nodeid, { view, key, at: performance.now() });
  }

  /** Sends this node's view, unless the others have it already. */
  async share(cpg: CpgConnection, view: PeerReport): Promise<void> {
    // What happened matters less than what would happen.
    const short = { ...view, news: undefined };
    const shorter = { ...short, losses: undefined };
    const shortest = { ...shorter, notReady: undefined, stays: [] };
    const message = [view, short, shorter, shortest]
      .map((each) => JSON.stringify(each))
      .find((text) => Buffer.byteLength(text) < MAX_BYTES - CLOCK);
    if (message !== undefined && message !== this.#sent) await this.#send(cpg, message);
  }

  /**
   * Sends the last view again, as soon as corosync takes messages. It does not while it
   * agrees on a new membership.
   */
  async repeat(cpg: CpgConnection, isAlive: () => boolean): Promise<void> {
    if (performance.now() - this.#sentAt < PAUSE) return;
    // A corosync that dies meanwhile would refuse messages forever: its mark in the
    // shared memory stays.
    while (!(await this.#send(cpg, this.#sent)) && isAlive()) await sleep(RETRY);
  }

  /** Resolves to false if corosync takes no messages now. */
  async #send(cpg: CpgConnection, message: string): Promise<boolean> {
    try {
      const clock = message.includes('"news":') ? `,"clock":${Date.now()}}` : '}';
      await cpg.mcastJoined(Buffer.from(message.replace(/}$/, clock)));
    } catch (error) {
      if (error instanceof CorosyncError && error.code === CsError.CS_ERR_TRY_AGAIN)
        return false;
      throw error;
    }
    this.#sent = message;
    this.#sentAt = performance.now();
    return true;
  }

  handle(event: CpgEvent): void {
    if (event.kind === 'deliver') {
      this.state.deliveries += 1;
      const { nodeid, message } = event;
      const text =
        message.byteLength > MAX_BYTES ? '' : Buffer.from(message).toString();
      // Most messages repeat the one before, but for the clock.
      const [key = '', clock] = text.split(/,"clock":(\d+)}$/);
      const before = this.#received.get(nodeid);
      const view = key === before?.key ? before.view : parseView(text);
      if (view)
        this.keep(nodeid, clock ? { ...view, clock: Number(clock) } : view, key);
    }
    if (event.kind === 'confchg') {
      for (const { reason } of [...event.joined, ...event.left]) {
        this.state.confchg[reason] = (this.state.confchg[reason] ?? 0) + 1;
      }
      for (const { nodeid } of event.left) this.#received.delete(nodeid);
    }
  }

  /** By node id: those that were fresh at this time of performance.now(). */
  viewsAt(time: number): Record<number, PeerReport> {
    const fresh = [...this.#received].filter(([, { at }]) => time - at < FORGET);
    return Object.fromEntries(fresh.map(([nodeid, { view }]) => [nodeid, view]));
  }
}

const isLoss: Validator = (value) => {
  const { resources, why, command } = Object(value);
  return isStringList(resources) && isStringList([why, command]);
};
const isListById: Validator = (value) =>
  Object.entries(Object(value)).every(
    ([id, numbers]) => /^\d+$/.test(id) && isListOf(Number.isInteger)(numbers),
  );

/** What an exporter can tell. A later version can tell of other things. */
const checks: Readonly<Record<keyof PeerReport, Validator>> = {
  quorate: isBoolean,
  down: isListById,
  notReady: isStringList,
  losses: isListOf(isLoss),
  canWrite: isBoolean,
  hash: Number.isInteger,
  unread: isStringList,
  news: Array.isArray,
  stays: Array.isArray,
  clock: Number.isFinite,
  boot: isString,
  age: Number.isFinite,
};

/**
 * Undefined if the message is not a view: any process that corosync lets in can write
 * to the group.
 */
function parseView(text: string): PeerReport | undefined {
  const told = parseJsonObject(text);
  const known = Object.entries(checks).filter(([key]) => told[key] !== undefined);
  if (told.quorate === undefined || known.some(([key, check]) => !check(told[key]))) {
    return undefined;
  }
  const view = Object.fromEntries(known.map(([key]) => [key, told[key]])) as unknown;
  const { news, stays, ...rest } = view as PeerReport;
  return {
    ...rest,
    ...(news && { news: news.filter(isClusterEvent) }),
    ...(stays && { stays: stays.filter(isSharedMembershipRecord) }),
  };
}

const reasons = {
  join: CpgReason.CPG_REASON_JOIN,
  leave: CpgReason.CPG_REASON_LEAVE,
  nodedown: CpgReason.CPG_REASON_NODEDOWN,
  nodeup: CpgReason.CPG_REASON_NODEUP,
  procdown: CpgReason.CPG_REASON_PROCDOWN,
};

export const metrics = ({ peers }: PeersState): Metrics => ({
  corosync_cpg_confchg_total: [
    "Exporters that joined or left the exporters' own process group.",
    Object.entries(reasons).map(([reason, code]) => [
      { reason },
      peers && (peers.confchg[code] ?? 0),
    ]),
  ],
  corosync_cpg_deliveries_total: [
    "Messages delivered in the exporters' own process group.",
    peers?.deliveries,
  ],
});
