import { createHash } from 'node:crypto';
import { type CmapEvent, CmapTrack, CsError } from '../../src/index.ts';
import type { Node } from '../model/node.ts';
import { listChangedCmapKeys } from './changed-keys.ts';
import {
  type CmapConnection,
  COROSYNC_PID_FILE,
  type CorosyncFileAccess,
} from './client.ts';
import type {
  ConfiguredNode,
  RunningCmapSettings,
  RunningCorosyncConfig,
} from './config.ts';
import type { ReconnectingIpcConnection } from './connection.ts';
import {
  addResolvedIpsAndUnlistedMembers,
  type CmapSettings,
  type KnownMemberIdsAndNames,
  NODELIST_ENTRY_KEYS,
  parseNodelist,
  readMemberAddresses,
} from './nodelist.ts';
import { isSettingKey, KNOWN_SETTING_KEYS, VOTEQUORUM_KEYS } from './setting-keys.ts';
import {
  DEFAULT_PORT,
  getDefaultTransport,
  identifyUdpTransport,
  KNET_STATS_KEY,
} from './transport.ts';

type CmapIpcConnection = ReconnectingIpcConnection<CmapConnection, CmapEvent>;

/** The raw settings from cmap, and the configuration that was parsed from them. */
interface LoadedConfiguration extends RunningCmapSettings {
  readonly value: RunningCorosyncConfig;
}

/**
 * Reads Corosync's running configuration from cmap, and caches it until the next change.
 * After a rejected reload, cmap differs from what Corosync uses, so the earlier settings
 * are kept.
 */
export class CorosyncConfigReader {
  /** The last configuration that was read. It is kept while Corosync is down. */
  value: RunningCorosyncConfig | undefined;
  /** When the exporter last saw a reload, in milliseconds since the epoch. */
  reloadedAt: number | undefined;
  /**
   * The settings and parsed configuration that were last read on the current cmap connection.
   */
  #loaded: LoadedConfiguration | undefined;
  /**
   * The cmap settings from the last time that the local node was in a membership with another
   * node.
   */
  #settingsAtLastContact: CmapSettings | undefined;
  /** Increases whenever the configuration may have changed. */
  #revision = 1;
  #loadedRevision = 0;
  /** The last revision that may have added keys to cmap. */
  #revisionWithNewKeys = 1;
  /** The keys that corosync.conf named when the settings were last read. */
  #fileKeys: readonly string[] = [];
  /** Whether the keys have been read from the very file that Corosync has loaded. */
  #areAllKeysKnown = false;
  readonly #files: CorosyncFileAccess;
  readonly #names = new Map<number, string>();
  readonly #resolvedNodes = new Map<number, Node>();

  constructor(files: CorosyncFileAccess) {
    this.#files = files;
  }

  /**
   * The running configuration with its raw cmap settings. Undefined until it has been read on
   * the current cmap connection.
   */
  get running(): RunningCmapSettings | undefined {
    return this.#loaded;
  }

  /** Whether the configuration has been read since it last changed. */
  get isCurrent(): boolean {
    return this.#loadedRevision === this.#revision;
  }

  /** Marks the cached configuration as stale after a quorum event. */
  invalidateMembers(): void {
    this.#revision += 1;
  }

  /** Marks the cached configuration as stale after a tracked key has changed. */
  handleChange(key: string): void {
    if (key === 'config.reload_in_progress') {
      this.reloadedAt = Date.now();
      this.#areAllKeysKnown = false;
    }
    // Votequorum changes its status along with the membership.
    if (key.startsWith('runtime.votequorum.')) this.invalidateMembers();
    else this.#invalidateKeys();
  }

  /**
   * Whether the settings have these keys of corosync.conf if cmap has them. If not, as when the
   * file has just become readable, the settings are read again.
   */
  confirmKeysWereRead(keys: readonly string[]): boolean {
    const wasRead = (key: string) =>
      KNOWN_SETTING_KEYS.has(key) || this.#fileKeys.includes(key);
    if (this.#areAllKeysKnown || keys.every(wasRead)) return true;
    this.#invalidateKeys();
    return false;
  }

  /** Discards the settings, because a restarted Corosync can have different ones. */
  reset(): void {
    this.#invalidateKeys();
    this.#areAllKeysKnown = false;
    this.#loaded = undefined;
  }

  /** Reads the configuration until it is current, or the connection fails. */
  async read(
    { cmap, stats }: Readonly<Record<'cmap' | 'stats', CmapIpcConnection>>,
    getObservedNodes: () => Omit<KnownMemberIdsAndNames, 'names'>,
  ): Promise<void> {
    while (!this.isCurrent && cmap.connected) {
      const revision = this.#revision;
      const loaded = await cmap.use(async (connection) =>
        readConfiguration(
          connection,
          await this.#selectKeys(connection),
          { ...getObservedNodes(), names: this.#names },
          this.#loaded,
        ),
      );
      if (loaded === undefined) return;
      const transport =
        loaded.confirmedTransport ?? (await this.#observeTransport(stats, loaded));
      cmap.drain();
      // After a reload in between, a part of the result may be from before it.
      if (revision !== this.#revision) continue;
      this.#loadedRevision = revision;
      this.#store(
        {
          ...loaded,
          confirmedTransport: transport,
          value: { ...loaded.value, transport: transport ?? loaded.value.transport },
        },
        getObservedNodes().members,
      );
    }
  }

  /** Finds the transport in use without cmap. Resolves to undefined if that fails. */
  async #observeTransport(
    stats: CmapIpcConnection,
    { isCorosync2, settings }: RunningCmapSettings,
  ): Promise<string | undefined> {
    const usesKnet =
      !isCorosync2 &&
      (await stats.use(async (map) => (await map.get(KNET_STATS_KEY)) !== undefined));
    if (usesKnet !== false) return usesKnet && 'knet';
    const sockets = await this.#files.listUdpSockets();
    const port = Number(settings.get('totem.interface.0.mcastport') ?? DEFAULT_PORT);
    return sockets && identifyUdpTransport(sockets, port);
  }

  #invalidateKeys(): void {
    this.#revision += 1;
    this.#revisionWithNewKeys = this.#revision;
  }

  /** Returns the keys of `totem` and `quorum` to ask for, because cmap must not be listed. */
  async #selectKeys(cmap: CmapConnection): Promise<readonly string[]> {
    const present = [...(this.#loaded?.settings.keys() ?? [])].filter(isSettingKey);
    // Asking for all keys would add requests while the cluster is in trouble.
    if (this.#revisionWithNewKeys <= this.#loadedRevision)
      return [...present, ...VOTEQUORUM_KEYS];
    const file = await this.#files.readConfigFileKeys(await detectCorosync2(cmap));
    const startedAt = await this.#files.readChangeTime(COROSYNC_PID_FILE);
    const loadedAt = Math.max(startedAt || 0, this.reloadedAt ?? 0);
    if (file && file.changedAt <= loadedAt) this.#areAllKeysKnown = true;
    const earlierKeys = this.#fileKeys;
    this.#fileKeys = file?.keys ?? [];
    return [...present, ...earlierKeys, ...this.#fileKeys, ...KNOWN_SETTING_KEYS];
  }

  #store(loaded: LoadedConfiguration, members: readonly number[]): void {
    const { settings, value } = loaded;
    this.#loaded = loaded;
    if (members.length > 1) this.#settingsAtLastContact = settings;
    const keysChangedSinceLastContact =
      this.#settingsAtLastContact &&
      listChangedCmapKeys(this.#settingsAtLastContact, settings);
    const isHashComplete = this.#areAllKeysKnown;
    this.value = { ...value, keysChangedSinceLastContact, isHashComplete };
    for (const { id, name } of value.nodes) this.#names.set(id, name);
  }

  /**
   * Returns the node with an ID. Its name is looked up on each access, because a reload
   * that adds the node may not have been read yet.
   */
  readonly resolveNode = (id: number): Node => {
    const names = this.#names;
    // V8 allocates a getter in its old generation, which only a full collection frees.
    const node = this.#resolvedNodes.get(id) ?? {
      id,
      get name() {
        return names.get(id) ?? String(id);
      },
    };
    this.#resolvedNodes.set(id, node);
    return node;
  };
}

/**
 * The cmap keys that announce a reload, and the values that Corosync changes by itself. A
 * tracker of a prefix can crash Corosync: see docs/development/design/corosync-ipc.md.
 */
const TRACKED_KEYS = [
  'config.reload_in_progress',
  // The reload of a file that Corosync cannot parse sets only this key.
  'config.totemconfig_reload_in_progress',
  'runtime.config.totem.token',
  'runtime.config.totem.consensus',
  'runtime.config.totem.hold',
  'runtime.votequorum.wait_for_all_status',
];

/** Subscribes a cmap connection to the changes of the configuration. */
export async function subscribeToConfigChanges(cmap: CmapConnection): Promise<void> {
  for (const key of TRACKED_KEYS)
    await cmap.track(key, CmapTrack.CMAP_TRACK_ADD | CmapTrack.CMAP_TRACK_MODIFY);
}

/**
 * Reads Corosync's running configuration from cmap, and parses it. `previous` is the last
 * result on the same connection, whose settings are reused after a rejected reload.
 */
async function readConfiguration(
  cmap: CmapConnection,
  keys: readonly string[],
  observed: KnownMemberIdsAndNames,
  previous: LoadedConfiguration | undefined,
): Promise<LoadedConfiguration> {
  const { wasRejected, reloadFailed } = await readReloadStatus(cmap);
  const settings =
    (wasRejected && previous?.settings) || (await readSettings(cmap, keys));
  const listed = parseNodelist(settings);
  const isCorosync2 = await detectCorosync2(cmap);
  const known = new Map([...settings].filter(([key]) => KNOWN_SETTING_KEYS.has(key)));
  const readAddresses = (id: number) => readMemberAddresses(cmap, id, isCorosync2);
  const value = {
    ...parseOptions(settings, previous?.value, isCorosync2),
    nodes: await addResolvedIpsAndUnlistedMembers(listed, observed, readAddresses),
    hasNodeList: listed.length > 0,
    hash: wasRejected ? undefined : hashSettings(settings, listed),
    knownKeysHash: wasRejected ? undefined : hashSettings(known, listed),
    reloadFailed,
    tokenHoldSeconds:
      Number(await cmap.get('runtime.config.totem.hold')) / 1000 || undefined,
    waitingForAll: (await cmap.get('runtime.votequorum.wait_for_all_status')) === 1,
  };
  // The first reload creates this key. It is read last, to cover a reload in between.
  const wasReloaded = (await cmap.get('config.reload_in_progress')) !== undefined;
  const startupSettings = wasReloaded ? previous?.startupSettings : settings;
  const autoTieBreakerNode =
    (startupSettings ?? settings).get('quorum.auto_tie_breaker_node') || 'lowest';
  // A reload cannot change the transport, but it can delete it from cmap for good.
  const confirmedTransport =
    previous?.confirmedTransport ??
    settings.get('totem.transport') ??
    (wasReloaded ? undefined : getDefaultTransport(isCorosync2));
  return {
    settings,
    confirmedTransport,
    value: { ...value, autoTieBreakerNode, isTieBreakerUnconfirmed: !startupSettings },
    isCorosync2,
    wasReloaded,
    startupSettings,
  };
}

const detectCorosync2 = async (cmap: CmapConnection): Promise<boolean> =>
  !(await cmap.get('runtime.config.totem.knet_pmtud_interval'));

const DEFAULT_QDEVICE_SYNC_TIMEOUT_MS = 30_000;

function parseOptions(
  settings: CmapSettings,
  previous: RunningCorosyncConfig | undefined,
  isCorosync2: boolean,
): Omit<RunningCorosyncConfig, 'nodes' | 'hasNodeList' | 'waitingForAll'> {
  const get = (key: string) => settings.get(key) || undefined;
  const getNumber = (key: string) => Number(get(key) ?? 0);
  return {
    // A reload cannot change the name, but it can delete it from cmap.
    clusterName: previous?.clusterName ?? get('totem.cluster_name') ?? '',
    transport: get('totem.transport') ?? getDefaultTransport(isCorosync2),
    version: getNumber('totem.config_version'),
    cryptoCipher: get('totem.crypto_cipher') ?? 'default',
    cryptoHash: get('totem.crypto_hash') ?? 'default',
    qdevice: get('quorum.device.model') !== undefined,
    qdeviceSyncTimeoutSeconds: get('quorum.device.model')
      ? (getNumber('quorum.device.sync_timeout') || DEFAULT_QDEVICE_SYNC_TIMEOUT_MS) /
        1000
      : undefined,
    qnetdHost: get('quorum.device.net.host'),
    qnetdPort: getNumber('quorum.device.net.port') || undefined,
    expectedVotes: getNumber('quorum.expected_votes'),
    tokenTimeoutSeconds: getNumber('runtime.config.totem.token') / 1000 || undefined,
    consensusTimeoutSeconds:
      getNumber('runtime.config.totem.consensus') / 1000 || undefined,
    stateDir: get('system.state_dir') ?? '/var/lib/corosync',
  };
}

/** The outcome of the last reload of corosync.conf. */
interface ReloadStatus {
  /**
   * Corosync rejected the file and continues with its old settings. cmap, however, has
   * lost the keys that the new file does not have.
   */
  readonly wasRejected: boolean;
  /** The reload failed for any reason. Corosync before 3.1.0 does not report that. */
  readonly reloadFailed?: boolean;
}

async function readReloadStatus(cmap: CmapConnection): Promise<ReloadStatus> {
  const status = await cmap.get('config.reload_status');
  const wasRejected = status !== undefined && status !== CsError.CS_OK;
  const reportsFailures = (await cmap.get('runtime.services.cfg.4.tx')) !== undefined;
  if (!reportsFailures) return { wasRejected };
  const message = await cmap.get('config.reload_error_message');
  // This flag remains set if Corosync could not read the file.
  const isReloading = (await cmap.get('config.totemconfig_reload_in_progress')) === 1;
  return { wasRejected, reloadFailed: wasRejected || Boolean(message) || isReloading };
}

async function readSettings(
  cmap: CmapConnection,
  keys: readonly string[],
): Promise<CmapSettings> {
  const settings = new Map<string, string>();
  const add = async (key: string) => {
    const value = await cmap.get(key);
    if (value !== undefined) settings.set(key, `${value}`);
  };
  for (const key of [...new Set(keys)].sort()) await add(key);
  await add('runtime.config.totem.token');
  await add('runtime.config.totem.consensus');
  await add('system.state_dir');
  for (let position = 0, size = -1; size < settings.size; position += 1) {
    size = settings.size;
    for (const key of NODELIST_ENTRY_KEYS)
      await add(`nodelist.node.${position}.${key}`);
  }
  return settings;
}

/**
 * Matches the cmap keys that the configuration hash excludes: those that differ between the
 * nodes of a healthy cluster, or that a reload deletes.
 */
const UNHASHED_KEY =
  /^(nodelist|runtime|system)|^totem\.(nodeid|interface\.\d+\.(bindnetaddr|mcastaddr|mcastport))$|^quorum\.cancel_wait_for_all$/;

/**
 * Hashes the Corosync configuration, so that it can be compared between nodes. The result has
 * 48 bits, which a Prometheus gauge holds exactly, and does not depend on the order of the
 * nodes.
 */
function hashSettings(
  settings: CmapSettings,
  nodes: readonly ConfiguredNode[],
): number {
  // Peers of other releases compare this hash, so the keys are spelled out.
  const sorted = [...nodes]
    .sort((a, b) => a.id - b.id)
    .map((node) => ({
      id: node.id,
      name: node.name,
      votes: node.votes,
      links: node.links.map((link) => ({ number: link.number, address: link.address })),
    }));
  const hash = createHash('sha256').update(JSON.stringify(sorted));
  for (const [key, value] of settings)
    if (!UNHASHED_KEY.test(key)) hash.update(`\n${key}=${value}`);
  return hash.digest().readUIntBE(0, 6);
}
