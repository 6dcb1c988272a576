import { execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import {
  type ClusterEvent,
  getEventId,
  getImportance,
  isClusterEvent,
} from '../model/event.ts';
import { parseJsonObject } from '../util/validate.ts';
import { bootId, Clock } from './clock.ts';
import { toLocalTime } from './clock-offset.ts';
import { Journal } from './journal.ts';
import {
  isMembershipRecord,
  isOwn,
  keyOf,
  type MembershipRecord,
  untilNow,
} from './membership-record.ts';
import { mergeLinks } from './merge-links.ts';

/** Later versions read every format that an earlier one wrote: see docs/design.md. */
const FORMAT = 2;
/** So many changes are kept. */
const KEPT = 200;
/** So many names are kept of what was forgotten: Pacemaker tells it again and again. */
const NAMES = 10_000;

/** All that this exporter has seen and heard. It is there when the exporter starts again. */
export class HistoryStore {
  /** What does not follow from the stays, by its name. */
  readonly changes = new Map<string, ClusterEvent>();
  readonly stays = new Map<string, MembershipRecord>();
  readonly since: number;
  readonly journal: Journal | undefined;
  /** Each one grows when there is news. */
  readonly versions = { changes: 0, stays: 0 };
  readonly #names = new Set<string>();
  readonly #clock: Clock;
  #currentKey = '';

  /** `text` is what the file has. */
  constructor(text = '', file?: string) {
    const records = text.split('\n').map(parseJsonObject);
    for (const record of [{ stay: signIn(records) }, ...records]) {
      if (isClusterEvent(record)) this.note(record);
      else if (isMembershipRecord(record.stay)) this.keep(record.stay);
    }
    this.since = Number(
      records.map(({ since }) => since).find(Number.isFinite) ?? Date.now(),
    );
    const last = this.own.filter((stay) => stay.boot !== bootId).at(-1);
    this.#clock = new Clock(last && last.from + last.lasted);
    if (file)
      this.journal = new Journal(file, () => [
        { format: FORMAT, since: this.since },
        ...this.changes.values(),
        ...Array.from(this.stays.values(), (stay) => ({ stay })),
      ]);
  }

  /** `folder` is what the service manager keeps for the exporter. */
  static async open(folder: string): Promise<HistoryStore> {
    const file = `${folder}/story`;
    return new HistoryStore(await readFile(file, 'utf8').catch(() => ''), file);
  }

  /** What this exporter has seen itself. */
  get own(): readonly MembershipRecord[] {
    return [...this.stays.values()].filter(isOwn);
  }

  /** Where this node is now. */
  get current(): MembershipRecord | undefined {
    return this.stays.get(this.#currentKey);
  }

  /** Whether it was noted before, even if it is forgotten. From now on, it was. */
  knows(change: ClusterEvent): boolean {
    const name = getEventId(change);
    const isKnown = this.#names.delete(name);
    this.#names.add(name);
    const [oldest = ''] = this.#names;
    if (this.#names.size > NAMES) this.#names.delete(oldest);
    return isKnown;
  }

  /** Replaces what has the same name. The oldest that matters little makes room. */
  note(change: ClusterEvent): void {
    this.knows(change);
    const links = [...this.changes].filter(
      ([, { kind, from }]) => kind === 'links' && from?.id === change.from?.id,
    );
    const [key = '', before] = links.at(-1) ?? [];
    const merged = mergeLinks(before, change);
    this.changes.set(merged ? key : getEventId(change), merged ?? change);
    if (this.changes.size > KEPT) {
      const all = [...this.changes];
      const [name] = all.find(([, each]) => getImportance(each) < 4) ?? all[0] ?? [];
      this.changes.delete(`${name}`);
    }
    this.journal?.write(change);
    this.versions.changes += 1;
  }

  /** A sign of life is no news. */
  keep(stay: MembershipRecord, isNews = true): void {
    this.stays.set(keyOf(stay), stay);
    if (stay.boot === bootId) this.#currentKey = keyOf(stay);
    // Version 0.5.0 would take a bare stay for the beginning of a boot.
    this.journal?.write({ stay });
    if (isNews) this.versions.stays += 1;
  }

  /** Somebody has deleted or changed something. */
  renew(): void {
    this.journal?.renew();
    this.versions.stays += 1;
  }

  /** The disk can be a copy of another node's. */
  identify(id: number): void {
    if (this.own.every(({ by }) => by === id)) return;
    for (const each of [this.changes, this.#names, this.stays]) each.clear();
    this.renew();
  }

  /** If somebody has corrected the clock, all that it has dated moves. */
  correct(): void {
    const [step, since] = this.#clock.correction();
    if (step === 0) return;
    for (const [name, change] of this.changes)
      if (change.time >= since)
        this.changes.set(name, toLocalTime(change, new Map([[bootId, -step]])));
    for (const stay of this.own) {
      const { from, corrected = 0 } = stay;
      if (stay.boot === bootId && from >= since)
        this.keep({ ...stay, from: from + step, corrected: corrected + 1 });
    }
    this.renew();
  }

  /** Somebody stops the exporter, or the whole node. */
  async end(isNodeStaying = askSystemd()): Promise<void> {
    const ended = !(await isNodeStaying);
    if (this.current) this.keep({ ...untilNow(this.current), ended });
    await this.journal?.writing;
  }
}

/** Without an answer, the node might be going down: D-Bus can have ended first. */
const askSystemd = (): Promise<boolean> =>
  new Promise((resolve) => {
    execFile('systemctl', ['is-system-running'], { timeout: 500 }, (_, answer) =>
      resolve(/^(running|degraded|starting)/.test(answer)),
    );
  });

/** Format 1 had signs of life instead of stays. The last one is a stay without others. */
function signIn(records: readonly Readonly<Record<string, unknown>>[]): unknown {
  const last = (key: string) => records.filter((record) => record[key]).at(-1) ?? {};
  const { alive, node, resources, pressure } = last('alive');
  const by = Object(node).id;
  // Version 0.4.0 wrote the whole name.
  const name = `${last('boot').boot}`.slice(0, 8);
  return (
    name !== bootId && {
      ring: 0,
      former: by,
      members: [by],
      quorate: false,
      late: true,
      by,
      boot: name,
      from: alive,
      lasted: 0,
      uptime: 0,
      services: resources,
      pressure,
      ended: records.indexOf(last('end')) > records.indexOf(last('boot')),
    }
  );
}
