import { readFileSync } from 'node:fs';
import type { MembershipState } from '../collectors/corosync/membership.ts';
import { critical, type Metrics, type Problems } from '../model/transitional.ts';
import { sh } from '../util/shell.ts';
import type { PeerReport } from './exchange.ts';

export interface DuplicateNodeState extends MembershipState {
  /** Ids of nodes of which two machines were in the cluster within the last hour. */
  readonly twins: readonly number[];
}

const HOUR = 3_600_000;

/** Seconds since this machine has booted, or this node of a lab. */
export function readUptimeSeconds(): number {
  const [, boot] = /^btime (\d+)$/m.exec(readFileSync('/proc/stat', 'utf8')) ?? [];
  // Somebody can set the clock meanwhile.
  const now = Math.min(Date.now(), performance.timeOrigin + performance.now());
  return Math.round(now / 1000 - Number(boot));
}

/**
 * Notices a copy of a node, such as one that was made from its backup: a machine that
 * had already booted while the node with its name was still there.
 */
export class DuplicateNodeDetector {
  /** In which boot each node was last heard, and when. */
  readonly #heard = new Map<number, { readonly boot: string; readonly at: number }>();
  readonly #found = new Map<number, number>();

  /** This node might have been paused, and its clock with it. */
  forget(): void {
    this.#heard.clear();
  }

  /** Corosync notices at most `patience` seconds later that a node is gone. */
  notice(views: Readonly<Record<number, PeerReport>>, patience: number): void {
    const at = performance.now();
    for (const [id, { boot, age = 0 }] of Object.entries(views)) {
      if (boot === undefined) continue;
      const last = this.#heard.get(Number(id));
      const isOther = last !== undefined && last.boot !== boot;
      if (isOther && 1000 * (age - patience) > at - last.at)
        this.#found.set(Number(id), at);
      this.#heard.set(Number(id), { boot, at });
    }
  }

  get found(): readonly number[] {
    return [...this.#found].flatMap(([id, at]) =>
      performance.now() - at < HOUR ? [id] : [],
    );
  }
}

export function* problems({ twins, configuration }: DuplicateNodeState): Problems {
  for (const { id, name, links } of configuration?.nodes ?? []) {
    if (!twins.includes(id)) continue;
    yield critical(name, 'is there twice', {
      why: 'another machine has its name and address, such as a copy from a backup. Switch one of them off',
      command: sh`ip neighbour show ${links[0]?.address}   # whose network card answers?`,
      needed: 'others',
    });
  }
}

/** Its problems say it all. */
export const metrics = (): Metrics => ({});
