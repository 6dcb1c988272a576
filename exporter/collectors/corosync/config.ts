import { type Node, nodeLabels } from '../../model/node.ts';
import {
  critical,
  type Metrics,
  type Problems,
  warning,
} from '../../model/transitional.ts';
import type { PeersState } from '../../peers/exchange.ts';
import { sh } from '../../util/shell.ts';
import { formatList } from '../../util/text.ts';

export interface ConfigurationState {
  /** The id of this node. Kept while corosync is down, like the configuration. */
  readonly localId?: number | undefined;
  readonly configuration?: Configuration | undefined;
  /** The configuration was read since corosync last changed it. */
  readonly configurationConfirmed: boolean;
  /** Names of settings that a restart of Corosync would change on this node. */
  readonly unread?: readonly string[] | undefined;
}

/** The settings of corosync.conf that are in effect. */
export interface Configuration {
  readonly clusterName: string;
  readonly transport: string;
  /** `default` if nothing is configured: what that means depends on the release. */
  readonly cryptoCipher: string;
  readonly cryptoHash: string;
  readonly nodes: readonly ConfiguredNode[];
  /** False with multicast and no list of nodes: these are the members seen so far. */
  readonly hasNodeList: boolean;
  readonly version: number;
  /**
   * Equal on all nodes that have the same configuration. Undefined after a refused
   * reload, which deletes parts of it.
   */
  readonly hash?: number | undefined;
  /** Undefined before corosync 3.1.0, which does not tell. */
  readonly reloadFailed?: boolean | undefined;
  /** Seconds. */
  readonly tokenTimeout?: number | undefined;
  /** A quorum device is configured. */
  readonly qdevice: boolean;
  /** The name or address of its server. */
  readonly deviceHost?: string | undefined;
  /**
   * The node that auto_tie_breaker prefers: `lowest`, `highest`, or ids, of which the
   * first one counts that is a member.
   */
  readonly tieBreaker: string;
  /** Quorum waits until all nodes have been seen once. */
  readonly waitingForAll: boolean;
  /** 0 if they are the sum of all votes. */
  readonly expectedVotes: number;
  /** Where corosync writes. */
  readonly stateDir: string;
}

export interface ConfiguredNode extends Node {
  readonly votes: number;
  /** It is a member, although corosync.conf does not list it. */
  readonly unlisted?: boolean;
  readonly links: readonly { readonly number: number; readonly address: string }[];
}

/** The configuration, if corosync still confirms it. */
export const getConfirmedConfig = ({
  configuration,
  configurationConfirmed,
}: ConfigurationState): Configuration | undefined =>
  configurationConfirmed ? configuration : undefined;

export function metrics(state: ConfigurationState): Metrics {
  const conf = getConfirmedConfig(state);
  const info = conf && {
    cluster_name: conf.clusterName,
    transport: conf.transport,
    crypto_cipher: conf.cryptoCipher,
    crypto_hash: conf.cryptoHash,
  };
  return {
    corosync_cluster_info: [
      'The cluster and how it communicates. Always 1.',
      info && [[info, 1]],
    ],
    corosync_node_info: [
      'A configured node. Always 1.',
      conf?.nodes.map((node) => [
        { ...nodeLabels(node), local: String(node.id === state.localId) },
        1,
      ]),
    ],
    corosync_votequorum_node_votes: [
      'Votes of the node, as configured.',
      conf?.nodes.map((node) => [nodeLabels(node), node.votes]),
    ],
    corosync_config_version: ['config_version of corosync.conf.', conf?.version],
    corosync_config_hash: [
      'Differs between nodes whose corosync.conf differs.',
      conf?.hash,
    ],
    corosync_config_token_timeout_seconds: [
      'Time after which Corosync declares the token lost.',
      conf?.tokenTimeout,
    ],
    corosync_config_reload_failed: [
      '1 if the last reload of corosync.conf failed, else 0.',
      conf?.reloadFailed,
    ],
    corosync_votequorum_wait_for_all_status: [
      '1 while quorum waits until all nodes have been seen once, else 0.',
      conf?.waitingForAll,
    ],
  };
}

/**
 * Seconds after which Corosync gives up a node that has fallen silent: it waits for the
 * token, and 1.2 times as long for an answer. Undefined if the token timeout is not
 * known.
 */
export const getFailureDetectionSeconds = ({
  configuration,
}: Pick<ConfigurationState, 'configuration'>): number | undefined =>
  configuration?.tokenTimeout && 2.2 * configuration.tokenTimeout;

/** This node. */
export const findLocalNode = ({
  configuration,
  localId,
}: ConfigurationState): ConfiguredNode | undefined =>
  configuration?.nodes.find(({ id }) => id === localId);

/** What this node is called. */
export const getLocalNodeName = (state: ConfigurationState): string =>
  findLocalNode(state)?.name ?? 'this node';

/** The nodes of corosync.conf. */
export const listConfiguredNodes = ({
  configuration,
}: ConfigurationState): readonly ConfiguredNode[] =>
  configuration?.nodes.filter(({ unlisted }) => !unlisted) ?? [];

export function* problems(state: ConfigurationState & PeersState): Problems {
  if (state.configuration?.reloadFailed) {
    const command = 'journalctl -u corosync -n 20';
    yield warning('Corosync', 'has failed to reload corosync.conf', { command });
  }
  // Most nodes have the right one.
  const hashOf = ({ id }: Node) => state.views[id]?.hash;
  const nodes = state.configuration?.nodes.filter(hashOf) ?? [];
  const count = (node: Node) =>
    nodes.filter((each) => hashOf(each) === hashOf(node)).length;
  const [usual] = [...nodes].sort((a, b) => count(b) - count(a));
  for (const node of nodes) {
    if (usual === undefined || hashOf(node) === hashOf(usual)) continue;
    yield warning(node.name, 'has another corosync.conf', {
      why: `it differs from that of ${usual.name}`,
      command: `${compareWith(node.id === state.localId ? usual : node)}   # no difference: corosync-cfgtool -R`,
    });
  }
  yield* unread(state);
}

/** The file was changed, and Corosync has not read it. */
function* unread({ configuration, views }: ConfigurationState & PeersState): Problems {
  for (const { id, name } of configuration?.nodes ?? []) {
    const { unread = [] } = views[id] ?? {};
    const needed = [name];
    const settings = settingsIn(unread);
    if (settings.length > 0) {
      yield warning(name, 'has not read corosync.conf', {
        why: `a restart of Corosync would change ${formatList(settings)} there, and perhaps cut the node off`,
        command: settings.some((each) => fixed.test(each))
          ? 'less /etc/corosync/corosync.conf   # undo that, or stop Corosync on all nodes before you start it again'
          : 'corosync-cfgtool -R   # all nodes read the file, so it has to be the same everywhere',
        needed,
      });
    }
    if (unread.includes('certificates')) {
      yield warning(name, 'has not read new certificates', {
        why: 'corosync-qdevice reads them only when it starts',
        command:
          'systemctl restart corosync-qdevice   # there, while all nodes are here',
        needed,
      });
    }
    if (unread.includes('drbd')) {
      yield warning(name, 'would start without DRBD', {
        why: 'its newest kernel lacks the module that runs now',
        command:
          'dkms status   # there. Or install the package with the module for that kernel',
        needed,
      });
    }
  }
}

/** Without the other files that a node has not read. */
export const settingsIn = (unread: readonly string[] = []): readonly string[] =>
  unread.filter((each) => !/^(certificates|drbd)$/.test(each));

/** Only a start of Corosync applies these. */
const fixed = /^(version|transport|cluster_name|ip_|netmtu|mcast|knet_|provider)/;

/** Shows how the file of a node differs from the one on this node. */
export const compareWith = (node: Node | undefined): string =>
  sh`diff /etc/corosync/corosync.conf <(ssh ${node?.name} cat /etc/corosync/corosync.conf)`;

/** Corosync still runs on this node, although it was removed from the cluster. */
export function* removal(state: ConfigurationState): Problems {
  const self = findLocalNode(state);
  if (!self?.unlisted) return;
  yield critical(self.name, 'is not in corosync.conf', {
    why: 'Corosync still runs there, so stop it, or add the node to the file again',
    command: 'less /etc/corosync/corosync.conf',
    needed: 'all',
  });
}
