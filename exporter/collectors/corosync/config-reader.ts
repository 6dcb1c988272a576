import { createHash } from 'node:crypto';
import { type CmapEvent, CmapTrack, CsError } from '../../../src/index.ts';
import type { CmapConnection } from '../../corosync-client/client.ts';
import type { ManagedConnection } from '../../corosync-client/connection.ts';
import type { Node } from '../../model/node.ts';
import type { Configuration, ConfiguredNode } from './config.ts';
import {
  type CmapSettings,
  type Context,
  completeNodes,
  entriesIn,
  nodeKeys,
  readAddresses,
} from './nodelist.ts';

/** What was read of cmap. */
interface Read {
  readonly settings: CmapSettings;
  readonly value: Configuration;
}

/**
 * The configuration that corosync uses, which is not always the one in cmap. Read again
 * after each change.
 */
export class ConfigurationReader {
  /** The last one that was read. Kept while corosync is down. */
  value: Configuration | undefined;
  /** The same, if it was read on this connection. */
  #previous: Read | undefined;
  /** How often it can have changed, and how often when it was read. */
  #changes = 1;
  #known = 0;
  readonly #names = new Map<number, string>();

  get settings(): CmapSettings | undefined {
    return this.#previous?.settings;
  }

  get isCurrent(): boolean {
    return this.#known === this.#changes;
  }

  change(): void {
    this.#changes += 1;
  }

  /** A restarted corosync can have another configuration. */
  restart(): void {
    this.change();
    this.#previous = undefined;
  }

  async read(
    cmap: ManagedConnection<CmapConnection, CmapEvent>,
    context: () => Omit<Context, 'names'>,
  ): Promise<void> {
    while (!this.isCurrent && cmap.connected) {
      const changes = this.#changes;
      const read = await cmap.use((connection) =>
        readConfiguration(
          connection,
          { ...context(), names: this.#names },
          this.#previous,
        ),
      );
      if (read === undefined) return;
      cmap.drain();
      // Half of it might be from before a reload.
      if (changes !== this.#changes) continue;
      this.#known = changes;
      this.#previous = read;
      this.value = read.value;
      for (const { id, name } of read.value.nodes) this.#names.set(id, name);
    }
  }

  /**
   * The name is looked up when somebody reads it: a reload can have added the node a
   * moment ago.
   */
  readonly nodeOf = (id: number): Node => {
    const names = this.#names;
    return {
      id,
      get name() {
        return names.get(id) ?? String(id);
      },
    };
  };
}

/** Where the settings are that readConfiguration() reads. */
const prefixes = [
  'nodelist.',
  'totem.',
  'quorum.',
  'system.',
  'config.',
  'runtime.config.totem.token',
  'runtime.votequorum.wait_for_all_status',
];
const anyChange =
  CmapTrack.CMAP_TRACK_ADD |
  CmapTrack.CMAP_TRACK_DELETE |
  CmapTrack.CMAP_TRACK_MODIFY |
  CmapTrack.CMAP_TRACK_PREFIX;

/** Makes corosync announce each change of the configuration. */
export async function trackConfiguration(cmap: CmapConnection): Promise<void> {
  for (const prefix of prefixes) await cmap.track(prefix, anyChange);
}

/** `previous` is what was read before, on the same connection. */
async function readConfiguration(
  cmap: CmapConnection,
  context: Context,
  previous: Read | undefined,
): Promise<Read> {
  const [wasRefused, reloadFailed] = await readReload(cmap);
  // Corosync goes on with what it had, and cmap does not.
  const settings = (wasRefused && previous?.settings) || (await readSettings(cmap));
  const listed = entriesIn(settings);
  const isVersion2 = !(await cmap.get('runtime.config.totem.knet_pmtud_interval'));
  const addressesOf = (id: number) => readAddresses(cmap, id, isVersion2);
  const value = {
    ...describe(settings, previous?.value, isVersion2),
    nodes: await completeNodes(listed, context, addressesOf),
    hasNodeList: listed.length > 0,
    hash: wasRefused ? undefined : hashOf(settings, listed),
    reloadFailed,
    waitingForAll: (await cmap.get('runtime.votequorum.wait_for_all_status')) === 1,
  };
  return { settings, value };
}

function describe(
  settings: CmapSettings,
  before: Configuration | undefined,
  isVersion2: boolean,
) {
  const get = (key: string) => settings.get(key) || undefined;
  const number = (key: string) => Number(get(key) ?? 0);
  return {
    // Corosync cannot change these two in a reload, but deletes them.
    clusterName: before?.clusterName ?? get('totem.cluster_name') ?? '',
    transport:
      before?.transport ?? get('totem.transport') ?? (isVersion2 ? 'udp' : 'knet'),
    version: number('totem.config_version'),
    // What that means depends on the release.
    cryptoCipher: get('totem.crypto_cipher') ?? 'default',
    cryptoHash: get('totem.crypto_hash') ?? 'default',
    qdevice: get('quorum.device.model') !== undefined,
    deviceHost: get('quorum.device.net.host'),
    tieBreaker: get('quorum.auto_tie_breaker_node') ?? 'lowest',
    expectedVotes: number('quorum.expected_votes'),
    tokenTimeout: number('runtime.config.totem.token') / 1000 || undefined,
    stateDir: get('system.state_dir') ?? '/var/lib/corosync',
  };
}

/**
 * Whether the last reload was refused, and whether it failed, which Corosync before 3.1.0
 * does not tell. Corosync goes on with what it had then. That changes nothing but cmap:
 * it lacks the keys that the new file does not have.
 */
async function readReload(
  cmap: CmapConnection,
): Promise<[wasRefused: boolean, reloadFailed?: boolean]> {
  const status = await cmap.get('config.reload_status');
  const wasRefused = status !== undefined && status !== CsError.CS_OK;
  if ((await cmap.get('runtime.services.cfg.4.tx')) === undefined) return [wasRefused];
  const message = await cmap.get('config.reload_error_message');
  // It stays like this if corosync could not read the file.
  const isReloading = (await cmap.get('config.totemconfig_reload_in_progress')) === 1;
  return [wasRefused, wasRefused || Boolean(message) || isReloading];
}

/** These differ between the nodes of a healthy cluster, or are deleted by a reload. */
const unhashed =
  /^(nodelist|runtime|system)|^totem\.(nodeid|interface\.\d+\.(bindnetaddr|mcastaddr|mcastport))$|^quorum\.cancel_wait_for_all$/;
async function readSettings(cmap: CmapConnection): Promise<CmapSettings> {
  const settings = new Map<string, string>();
  const add = async (key: string) => {
    const value = await cmap.get(key);
    if (value !== undefined) settings.set(key, `${value}`);
  };
  const keys = [...(await cmap.keys('totem.')), ...(await cmap.keys('quorum.'))];
  // A secret.
  for (const key of keys.filter((each) => each !== 'totem.key').sort()) await add(key);
  for (const key of ['runtime.config.totem.token', 'system.state_dir']) await add(key);
  // By position: if corosync reloads while somebody lists `nodelist.`, it loses a key.
  for (let position = 0, size = -1; size < settings.size; position += 1) {
    size = settings.size;
    for (const name of nodeKeys) await add(`nodelist.node.${position}.${name}`);
  }
  return settings;
}

/** 48 bits, which a gauge can hold exactly. The order of the nodes means nothing. */
function hashOf(settings: CmapSettings, nodes: readonly ConfiguredNode[]): number {
  const sorted = [...nodes].sort((a, b) => a.id - b.id);
  const hash = createHash('sha256').update(JSON.stringify(sorted));
  for (const [key, value] of settings)
    if (!unhashed.test(key)) hash.update(`\n${key}=${value}`);
  return hash.digest().readUIntBE(0, 6);
}
