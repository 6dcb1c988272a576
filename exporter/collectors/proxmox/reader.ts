import { existsSync, readFileSync, statSync } from 'node:fs';
import {
  type ComponentReading,
  createReading,
  NOT_INSTALLED,
} from '../../model/component.ts';
import type { ExceededInputLimit } from '../../model/limit.ts';
import { groupBy } from '../../util/group-by.ts';
import { memoizeLast } from '../../util/memoize.ts';
import type { ComponentStatusReader, ComponentStatusReadResult } from '../collector.ts';
import { classifyDaemonWithoutStatus, detectDaemon } from '../daemon.ts';
import { isKnownHelperFormat } from '../helper-format.ts';
import { LargeStatusFileWatcher } from '../large-file-watcher.ts';
import type { CorosyncState } from '../state.ts';
import { ProxmoxGuestsOutsideHaDown } from './checks/failed-node-guests.ts';
import {
  isClusterFilesystemStale,
  listOnlineNodeIds,
  PMXCFS_DAEMON_IDENTIFIERS,
} from './daemon.ts';
import { deriveGuestEvents, listStatusChanges } from './events.ts';
import { listLocalGuestFailoverReadiness, predictGuestFailovers } from './failover.ts';
import { collectQuorumAndPeerReports } from './failover-context.ts';
import { GuestsInterruptedByNodeFailureTracker } from './interrupted-guests.ts';
import { createHaGuestListParser } from './parse/guests.ts';
import { parseHaConfig } from './parse/ha-config.ts';
import { splitOutputIntoPveFiles } from './parse/helper-output.ts';
import { parseHaManagerAndLrmStatus } from './parse/manager-status.ts';
import { hasUnjudgedReplica } from './queries.ts';
import type { CorosyncStateWithProxmox, HaGuest, ProxmoxState } from './state.ts';

/**
 * The age at which the file of proxmox-status is stale. That program writes every ten
 * seconds, so an older file means that it hangs or has stopped.
 */
const MAX_FILE_AGE_MS = 30_000;

/** 5,000 guests need about 1 MiB. */
const MAX_FILE_MIB = 3;
const EXCEEDED_LIMIT: ExceededInputLimit = {
  input: 'Proxmox VE status',
  cause: `it has more than ${MAX_FILE_MIB} MiB, so the HA guests are not monitored`,
  command: 'ha-manager status',
  blocksReboots: true,
};

/**
 * The header line at which the configuration begins in the output of proxmox-status.
 * Everything before it is status.
 */
const CONFIG_HEADER = '==> ha/resources.cfg\n';

/** Matches the output of proxmox-status while /etc/pve is not mounted. */
const EMPTY_MEMBERS_SECTION = /^\d+\n==> \.members\n\n==> /;

/** Matches the output of proxmox-status while it cannot read a file, and captures the error. */
const UNREADABLE_SECTION = /^\d+\n==> unreadable\n(.*)/;

/** Matches the last section of the output of proxmox-status, and captures the format number. */
const FORMAT_SECTION = /\n==> format\n(.*)\n==> \d+$/;

type ReadFailure = 'silent' | 'absent' | 'incompatible' | 'tooLarge';

/**
 * Reads the state of Proxmox VE HA from the file that the helper proxmox-status publishes.
 * The exporter thus needs no access to /etc/pve, and never waits for it.
 */
export class ProxmoxHaStatusReader
  implements ComponentStatusReader<CorosyncStateWithProxmox>
{
  readonly name = 'proxmox';
  readonly #path: string;
  readonly #watcher: LargeStatusFileWatcher | undefined;
  /** The Corosync snapshot of the last report, if the status could be read then. */
  #lastCluster: CorosyncState | undefined;
  /**
   * The content of the status file that proxmox-status publishes, from the last read that
   * found it completely written. Empty if the file is stale, or has an unknown format.
   */
  #text = '';
  #lastState: ProxmoxState | undefined;
  /** Whether Proxmox VE is installed, from the last read that could tell. */
  #isInstalled: boolean | undefined;
  /** Whether /etc/pve/.members named no cluster when it could last be read. */
  #hasNoCluster = false;
  #parseGuests = createHaGuestListParser();
  /**
   * Parses the configuration part of the status file, and reuses the result while that text
   * is unchanged. The configuration changes far less often than the status.
   */
  readonly #parseConfig = memoizeLast((text: string) =>
    parseHaConfig(splitOutputIntoPveFiles(text)),
  );
  readonly #groupRunningGuests = memoizeLast(groupRunningGuests);
  readonly #interruptedGuests: GuestsInterruptedByNodeFailureTracker;

  /**
   * Creates a reader for the file that proxmox-status writes. With `onChange`, a large file is
   * parsed as soon as it is written, and a change of the guests is announced.
   */
  constructor(
    path = '/run/corosync-exporter/proxmox',
    onChange?: () => void,
    failingBeforeRestart?: ReadonlySet<string>,
  ) {
    this.#interruptedGuests = new GuestsInterruptedByNodeFailureTracker(
      failingBeforeRestart?.has(ProxmoxGuestsOutsideHaDown.notRestarted.id),
    );
    this.#path = path;
    this.#watcher =
      onChange &&
      new LargeStatusFileWatcher(path, () => {
        if (this.#predictIfGuestsChanged()) onChange();
      });
  }

  report(cluster: CorosyncState): ComponentStatusReadResult<CorosyncStateWithProxmox> {
    const interruptedGuests = this.#interruptedGuests.update(
      cluster.membershipStats,
      this.#lastState,
    );
    // After a gap, it is unknown when a change happened.
    const previous = this.#lastCluster && this.#lastState;
    const reading = this.#takeReading(cluster);
    this.#isInstalled = reading === 'tooLarge' || reading.isInstalled;
    this.#lastCluster = reading !== 'tooLarge' && reading.status ? cluster : undefined;
    if (reading === 'tooLarge')
      return {
        state: { proxmox: createReading('outdated'), lastProxmox: this.last },
        exceededLimit: EXCEEDED_LIMIT,
      };
    const failedOutput = reading.noStatusReason === 'silent' ? this.#text : '';
    const state = {
      proxmox: reading,
      lastProxmox: this.last,
      interruptedGuests,
      isStandalone: this.#isStandalone(cluster),
      isPveUnmounted: EMPTY_MEMBERS_SECTION.test(failedOutput),
      pveReadError: UNREADABLE_SECTION.exec(failedOutput)?.[1],
    };
    const proxmox = reading.status;
    if (!proxmox) return { state };
    const running = this.#groupRunningGuests(proxmox.guests);
    const places = proxmox.nodes
      .filter((node) => node.online)
      .map(({ id, name }) => ({ id, services: running.get(name) ?? [] }));
    const context = collectQuorumAndPeerReports(cluster, proxmox);
    const unready = listLocalGuestFailoverReadiness(proxmox, context, cluster.localId)
      .filter(({ isReady }) => !isReady)
      .map(({ guest }) => guest);
    // Without HA guests, this is left to Pacemaker, which can run on the same node.
    // A peer takes the replicas of a guest that the list omits for current.
    const hasPrediction =
      proxmox.guests.length > 0 && !proxmox.guests.some(hasUnjudgedReplica);
    return {
      state,
      events: proxmox.events,
      changes: previous && listStatusChanges(previous, proxmox, Date.now()),
      eventClockNodeName: proxmox.master,
      servicesByNode: places,
      blockedResources: hasPrediction ? unready : undefined,
    };
  }

  /**
   * The last Proxmox VE state that could be read, without its guests and events, which may be
   * out of date. It still shows whether the watchdog is armed, because that does not change
   * when a node loses quorum.
   */
  get last(): ProxmoxState | undefined {
    return this.#lastState && { ...this.#lastState, guests: [], events: [] };
  }

  /**
   * Reads the HA state from the file that the helper proxmox-status publishes. Returns
   * `absent` if the file is missing or access is denied, `incompatible` if its format is
   * unknown, and `silent` if it is stale or unusable. `members` are the IDs of the Corosync
   * members. The result is only current on a node with quorum, because /etc/pve is read-only
   * without it.
   */
  read(members: readonly number[] = []): ProxmoxState | ReadFailure {
    const state = this.#readWithoutEvents(members);
    return typeof state === 'string' ? state : this.#addEvents(state);
  }

  /** Computes the prediction for a new file in advance. Returns whether that was necessary. */
  #predictIfGuestsChanged(): boolean {
    const cluster = this.#lastCluster;
    if (cluster === undefined) return false;
    const state = this.#readWithoutEvents(listOnlineNodeIds(cluster));
    if (typeof state === 'string' || state.guests === this.#lastState?.guests)
      return false;
    predictGuestFailovers(state, collectQuorumAndPeerReports(cluster, state));
    return true;
  }

  #readWithoutEvents(members: readonly number[]): ProxmoxState | ReadFailure {
    try {
      // An exception for a missing file would cost more than everything else here.
      const stat = statSync(this.#path, { throwIfNoEntry: false });
      if (stat === undefined) return this.#forgetState();
      const { mtimeMs, size } = stat;
      this.#watcher?.watchOnceIfLarge(size);
      const isExpired = Date.now() - mtimeMs > MAX_FILE_AGE_MS;
      if (!isExpired && size > MAX_FILE_MIB * 1024 * 1024) return 'tooLarge';
      const text = isExpired ? '' : readFileSync(this.#path, 'utf8');
      if (!isKnownHelperFormat(FORMAT_SECTION.exec(text.slice(-64))?.[1])) {
        this.#text = '';
        return 'incompatible';
      }
      // The helper writes in place. A complete file starts and ends with the same timestamp.
      if (isExpired || text.endsWith(`\n==> ${getTimestamp(text)}`)) this.#text = text;
      return this.#parse(this.#text, members.join());
    } catch (error) {
      // If this user may not enter the directory, Corosync shows whether Proxmox VE runs.
      const { code } = error as NodeJS.ErrnoException;
      return code === 'ENOENT' || code === 'EACCES' ? this.#forgetState() : 'silent';
    }
  }

  /** A member that has lost its corosync.conf must not count, so all sources have to agree. */
  #isStandalone({ offlineNode, outage, localId }: CorosyncState): boolean {
    if (outage !== 'stopped' || localId !== undefined) return false;
    if (!offlineNode?.lacksConfigFile || offlineNode.wasMember) return false;
    this.#readWithoutEvents([]);
    const members = splitOutputIntoPveFiles(this.#text).get('.members');
    if (members?.includes('"nodename"'))
      this.#hasNoCluster = !/"cluster"\s*:/.test(members);
    return this.#hasNoCluster;
  }

  #forgetState(): 'absent' {
    this.#lastState = undefined;
    this.#parseGuests = createHaGuestListParser();
    return 'absent';
  }

  #takeReading(cluster: CorosyncState): ComponentReading<ProxmoxState> | 'tooLarge' {
    const { quorum, syncing } = cluster;
    const members = listOnlineNodeIds(cluster);
    // /etc/pve accepts no writes without quorum, or during a membership change.
    if (!quorum?.quorate || syncing || members.length === 0)
      return this.#detectWithoutStatus(cluster);
    if (isClusterFilesystemStale(cluster)) {
      // The file still shows whether /etc/pve is mounted at all.
      this.#readWithoutEvents(members);
      return createReading('silent');
    }
    const reading = this.read(members);
    if (reading === 'tooLarge') return reading;
    return reading === 'absent'
      ? classifyDaemonWithoutStatus(PMXCFS_DAEMON_IDENTIFIERS, cluster)
      : createReading(reading);
  }

  /**
   * Finds out whether Proxmox VE is installed while its status would be stale. The last answer
   * holds while the CPG groups are unknown, because a membership change installs nothing.
   */
  #detectWithoutStatus(cluster: CorosyncState): ComponentReading<never> {
    const isInstalled =
      existsSync(this.#path) ||
      (detectDaemon(PMXCFS_DAEMON_IDENTIFIERS, cluster).isInstalled ??
        this.#isInstalled);
    return isInstalled === false
      ? NOT_INSTALLED
      : { isInstalled, noStatusReason: 'outdated' };
  }

  /**
   * Parses the text of the status file, and reuses the result while the text and the Corosync
   * members are unchanged. The member IDs are passed as one comma-separated string, so that
   * the cache compares them by value.
   */
  readonly #parse = memoizeLast(
    (text: string, memberIds: string): ProxmoxState | 'silent' => {
      const configStart = text.indexOf(CONFIG_HEADER);
      const state = parseHaManagerAndLrmStatus(
        splitOutputIntoPveFiles(text.slice(0, configStart)),
        Number(getTimestamp(text)),
        memberIds.split(',').map(Number),
        this.#parseConfig(text.slice(configStart, text.lastIndexOf('\n'))),
        this.#parseGuests,
      );
      return state ? { ...state, events: [] } : 'silent';
    },
  );

  /** Adds the events since the last state that `read()` has returned. */
  readonly #addEvents = memoizeLast((state: ProxmoxState): ProxmoxState => {
    this.#lastState = { ...state, events: deriveGuestEvents(this.#lastState, state) };
    return this.#lastState;
  });
}

/**
 * Returns the first line of the status file: the time at which proxmox-status wrote it, in
 * seconds since the Unix epoch.
 */
const getTimestamp = (text: string): string => text.slice(0, text.indexOf('\n'));

/** Maps each node name to the IDs of the guests that run there. */
function groupRunningGuests(
  guests: readonly HaGuest[],
): ReadonlyMap<string, readonly string[]> {
  const byNode = groupBy(
    guests.filter(({ running }) => running),
    ({ node }) => node,
  );
  return new Map(Array.from(byNode, ([node, own]) => [node, own.map(({ id }) => id)]));
}
