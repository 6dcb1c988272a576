import { readFileSync, statSync } from 'node:fs';
import { memoizeLast } from '../../util/memoize.ts';
import type { CollectorReport } from '../collector.ts';
import { type CpgGroupsState, findNodesInGroup } from '../corosync/cpg-groups.ts';
import { classifyUnreported, type Daemon, type Reading } from '../corosync/daemon.ts';
import type { CorosyncState } from '../corosync/state.ts';
import { eventsBetween } from './events.ts';
import { readinessOn } from './failover.ts';
import { outlookIn } from './failover-context.ts';
import { guestReader } from './parse/guests.ts';
import { settingsIn } from './parse/ha-config.ts';
import { parseManagerStatus } from './parse/manager-status.ts';
import { filesIn } from './parse/section-config.ts';
import type { ProxmoxCluster, ProxmoxState } from './state.ts';

export const daemon: Daemon = {
  name: 'Proxmox VE',
  group: 'pve_dcdb_v1',
  service: 'pve-cluster',
  helper: 'corosync-exporter-proxmox',
};

/**
 * Its copy of /etc/pve gets old: pve-cluster runs on other nodes, and has left here.
 */
export function isCutOff(cluster: CpgGroupsState): boolean {
  const nodes = findNodesInGroup(cluster, daemon.group);
  return nodes.length > 0 && !nodes.some(({ id }) => id === cluster.localId);
}

/** Milliseconds. proxmox-status writes every ten seconds. */
const MAX_AGE = 30_000;

/**
 * What Proxmox's HA manager says. proxmox-status reads /etc/pve, so that nobody here waits
 * for that or needs access to it.
 */
export class ProxmoxReader {
  readonly name = 'proxmox';
  readonly #path: string;
  /** The last complete text. */
  #text = '';
  #last: ProxmoxState | undefined;
  #guestsIn = guestReader();
  /** They seldom change. */
  readonly #settingsIn = memoizeLast((text: string) => settingsIn(filesIn(text)));

  constructor(path = '/run/corosync-exporter/proxmox') {
    this.#path = path;
  }

  report(cluster: CorosyncState): CollectorReport<ProxmoxCluster> {
    const proxmox = this.#known(cluster);
    const state = { proxmox, lastProxmox: this.last };
    if (typeof proxmox === 'string') return { state };
    const running = proxmox.guests.filter((guest) => guest.running);
    const places = proxmox.nodes
      .filter((node) => node.online)
      .map(({ id, name }) => ({
        id,
        services: running.filter(({ node }) => node === name).map((guest) => guest.id),
      }));
    const readiness = readinessOn(
      cluster.localId,
      proxmox,
      outlookIn(cluster, proxmox),
    );
    const lost = readiness.filter(([, isReady]) => !isReady).map(([id]) => id);
    // Without guests, Pacemaker can have something to say.
    const notReady = proxmox.guests.length > 0 ? lost : undefined;
    return { state, events: proxmox.events, places, notReady };
  }

  #known(cluster: CorosyncState): Reading<ProxmoxState> {
    const { quorum, syncing, members } = cluster;
    // Nobody writes in /etc/pve then.
    if (!quorum?.quorate || syncing) return 'outdated';
    if (isCutOff(cluster)) return 'silent';
    const found = this.read(members);
    return found === 'absent' ? classifyUnreported(daemon, cluster) : found;
  }

  /**
   * The last state, without what can have changed since. A node that loses quorum keeps
   * its watchdog.
   */
  get last(): ProxmoxState | undefined {
    return this.#last && { ...this.#last, guests: [], events: [] };
  }

  /** Only for a node with quorum: nobody writes in /etc/pve without it. */
  read(members: readonly number[] = []): ProxmoxState | 'silent' | 'absent' {
    try {
      const isOld = Date.now() - statSync(this.#path).mtimeMs > MAX_AGE;
      const text = isOld ? '' : readFileSync(this.#path, 'utf8');
      // It can be read while it is written, and begins and ends with the same time.
      if (isOld || text.endsWith(`\n==> ${timeIn(text)}`)) this.#text = text;
      return this.#stateIn(this.#text, members.join());
    } catch (error) {
      // Where the folder is closed to this user, Corosync knows whether Proxmox VE runs.
      const { code } = error as NodeJS.ErrnoException;
      if (code !== 'ENOENT' && code !== 'EACCES') return 'silent';
      this.#last = undefined;
      this.#guestsIn = guestReader();
      return 'absent';
    }
  }

  readonly #stateIn = memoizeLast((text: string, members: string) => {
    const end = text.indexOf('==> ha/resources.cfg\n');
    const settings = this.#settingsIn(text.slice(end, text.lastIndexOf('\n')));
    const ids = members.split(',').map(Number);
    const files = filesIn(text.slice(0, end));
    const state = parseManagerStatus(
      files,
      Number(timeIn(text)),
      ids,
      settings,
      this.#guestsIn,
    );
    if (state === undefined) return 'silent';
    this.#last = { ...state, events: eventsBetween(this.#last, state) };
    return this.#last;
  });
}

/** When proxmox-status wrote it, in seconds since 1970. */
const timeIn = (text: string): string => text.slice(0, text.indexOf('\n'));
