import type { Node } from '../model/node.ts';
import type { OfflineNode } from './offline-node.ts';

/** The part of a snapshot that holds Corosync's running configuration. */
export interface CorosyncConfigState {
  /** The ID of the local node. It is kept while Corosync is down. */
  readonly localId?: number | undefined;
  /** The local node, while Corosync does not respond. */
  readonly offlineNode?: OfflineNode | undefined;
  /** The last configuration that was read. It is kept while Corosync is down. */
  readonly configuration?: RunningCorosyncConfig | undefined;
  /**
   * Whether `configuration` is known to be up to date: it has been read since Corosync last
   * changed it.
   */
  readonly configurationConfirmed: boolean;
  /**
   * The changes that would take effect at the next restart of the local node: edited keys of
   * corosync.conf, `certificates` for new qdevice certificates, and `drbd` if the newest
   * kernel lacks the DRBD module. Undefined if the files could not be checked in time.
   */
  readonly pendingChanges?: readonly string[] | undefined;
  /**
   * True if corosync.conf could not be located or read, so that the list of unapplied changes
   * in `pendingChanges` may be incomplete.
   */
  readonly isConfigFileUnknown?: boolean | undefined;
  /** Undefined if the cluster uses no key, or the files could not be checked in time. */
  readonly keyFile?: KeyFileStatus | undefined;
  /**
   * A reload from before the exporter's start may have changed settings that corosync-qdevice
   * has not read.
   */
  readonly areQdeviceSettingsUnknown?: boolean | undefined;
  /** A reload from before the exporter's start may hide settings that Corosync reads only at its start. */
  readonly areStartupSettingsUnknown?: boolean | undefined;
  /** A wrong clock hides whether corosync-qdevice has read its current certificates. */
  readonly areQdeviceCertificatesUnknown?: boolean | undefined;
  /** The links whose address in corosync.conf is not the one that the local Corosync uses. */
  readonly changedAddresses?: readonly ChangedAddress[] | undefined;
  /** Where the quorum device's server runs. Undefined without one, or if that is unknown. */
  readonly qnetdLocation?: QnetdLocation | undefined;
}

/** The machine of the quorum server: the local node, or a neighbor on one of its networks. */
export interface QnetdLocation {
  readonly isLocal: boolean;
  /** The MAC address of the neighbor, in lower case. */
  readonly macAddress?: string;
}

/** An address of a node that differs between the running Corosync and corosync.conf. */
export interface ChangedAddress {
  readonly node: string;
  readonly running: string;
  readonly configured: string;
}

/** The file with the key that encrypts and signs Corosync's traffic. */
export interface KeyFileStatus {
  readonly path: string;
  /** Whether it has changed since Corosync read it. Undefined if that is unknown. */
  readonly hasChanged: boolean | undefined;
}

/** The settings of corosync.conf that are in effect. */
export interface RunningCorosyncConfig {
  readonly clusterName: string;
  readonly transport: string;
  /**
   * The value of `totem.crypto_cipher`. It is `default` if the key is not set, because the
   * default cipher depends on the Corosync release.
   */
  readonly cryptoCipher: string;
  readonly cryptoHash: string;
  readonly nodes: readonly ConfiguredNode[];
  /**
   * Whether corosync.conf has a `nodelist`, which is optional with multicast. Without one,
   * `nodes` has the members seen so far.
   */
  readonly hasNodeList: boolean;
  /** The value of `totem.config_version`. */
  readonly version: number;
  /**
   * A hash that is equal on all nodes with the same configuration. Undefined after a
   * rejected reload, which deletes keys from cmap.
   */
  readonly hash?: number | undefined;
  /** Whether `hash` is certain to cover all keys that Corosync has loaded from its file. */
  readonly isHashComplete?: boolean;
  /** Like `hash`, but only of the keys that the exporter knows without corosync.conf. */
  readonly knownKeysHash?: number | undefined;
  /** The last reload failed. Undefined before Corosync 3.1.0, which does not report it. */
  readonly reloadFailed?: boolean | undefined;
  /** The token timeout that is in effect, in seconds. */
  readonly tokenTimeoutSeconds?: number | undefined;
  /**
   * The consensus timeout that is in effect, in seconds: how long Corosync waits for the
   * remaining nodes to agree on a new membership.
   */
  readonly consensusTimeoutSeconds?: number | undefined;
  /** How long the token rests on an idle ring, in seconds. */
  readonly tokenHoldSeconds?: number | undefined;
  /** A quorum device is configured. */
  readonly qdevice: boolean;
  /** How long a membership change waits for the quorum device. Undefined without one. */
  readonly qdeviceSyncTimeoutSeconds?: number | undefined;
  /** The name or address of the quorum device's server, corosync-qnetd. */
  readonly qnetdHost?: string | undefined;
  /** The TCP port of that server, if it is not the default. */
  readonly qnetdPort?: number | undefined;
  /**
   * The value of `auto_tie_breaker_node`: `lowest`, `highest`, or a list of node IDs, of
   * which the first one that is a member counts.
   */
  readonly autoTieBreakerNode?: string | undefined;
  /** A reload that the exporter has not seen may have changed that value in cmap, but not in effect. */
  readonly isTieBreakerUnconfirmed?: boolean;
  /** `wait_for_all` withholds quorum, because not all nodes have been seen yet. */
  readonly waitingForAll: boolean;
  /** The value of `quorum.expected_votes`. 0 means the sum of all votes. */
  readonly expectedVotes: number;
  /** The directory in which Corosync stores its ring ID. */
  readonly stateDir: string;
  /**
   * While the local node is alone: the keys whose running value has changed since it was
   * last in a partition with another node, as after a restart with an edited file.
   */
  readonly keysChangedSinceLastContact?: readonly string[] | undefined;
}

/** What cmap tells about the configuration of the running Corosync. */
export interface RunningCmapSettings {
  /** The raw settings, by their cmap keys. */
  readonly settings: ReadonlyMap<string, string>;
  readonly value: Pick<RunningCorosyncConfig, 'transport' | 'nodes'>;
  readonly isCorosync2: boolean;
  /** Corosync has reloaded its file, so cmap can hold values that are not in effect. */
  readonly wasReloaded: boolean;
  /**
   * The cmap settings from before Corosync's first configuration reload. Undefined if the
   * exporter did not read them before that reload.
   */
  readonly startupSettings?: ReadonlyMap<string, string> | undefined;
  /** The transport in use, whatever a reload has done to cmap. Undefined if it is unknown. */
  readonly confirmedTransport?: string | undefined;
}

/** A node with its settings from the `nodelist` of corosync.conf. */
export interface ConfiguredNode extends Node {
  readonly votes: number;
  /** The node is a member, although corosync.conf does not list it. */
  readonly unlisted?: boolean;
  readonly links: readonly LinkAddress[];
}

/** The address of a node on one link, from `ringX_addr`. */
export interface LinkAddress {
  readonly number: number;
  readonly address: string;
}

/** Returns the configuration if it is known to be current, and undefined otherwise. */
export const getConfigIfUpToDate = ({
  configuration,
  configurationConfirmed,
}: CorosyncConfigState): RunningCorosyncConfig | undefined =>
  configurationConfirmed ? configuration : undefined;

/**
 * Returns the seconds after which Corosync removes an unresponsive node: the token timeout
 * plus the consensus timeout, which by default is 1.2 times as long. Undefined if that is
 * unknown.
 */
export function getFailureDetectionSeconds({
  configuration,
}: Pick<CorosyncConfigState, 'configuration'>): number | undefined {
  const token = configuration?.tokenTimeoutSeconds;
  if (token === undefined) return undefined;
  const consensus = configuration?.consensusTimeoutSeconds ?? 1.2 * token;
  // Corosync counts in milliseconds, and the sum of two fractions can be slightly off.
  return Math.round(1000 * (token + consensus)) / 1000;
}

type LocalNodeState = Pick<CorosyncConfigState, 'configuration' | 'localId'>;

/** Returns the local node, if the configuration is known. */
export const findLocalNode = ({
  configuration,
  localId,
}: LocalNodeState): ConfiguredNode | undefined =>
  configuration?.nodes.find(({ id }) => id === localId);

/** Returns the name of the local node, or "this node" until the configuration has been read. */
export const getLocalNodeName = (
  state: LocalNodeState & Pick<CorosyncConfigState, 'offlineNode'>,
): string => findLocalNode(state)?.name ?? state.offlineNode?.name ?? 'this node';

/** Lists the nodes in corosync.conf, without members that were removed from the file. */
export const listConfiguredNodes = ({
  configuration,
}: Pick<CorosyncConfigState, 'configuration'>): readonly ConfiguredNode[] =>
  configuration?.nodes.filter(({ unlisted }) => !unlisted) ?? [];
