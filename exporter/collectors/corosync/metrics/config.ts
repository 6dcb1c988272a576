import { type ConfiguredNode, getConfigIfUpToDate } from '../../../corosync/config.ts';
import type { MetricDefinition, Sample } from '../../../model/metric.ts';
import { getNodeMetricLabels } from '../../../model/node.ts';
import type { CorosyncState } from '../../state.ts';

/** The metrics about Corosync's running configuration. */
export const configMetrics: readonly MetricDefinition<CorosyncState>[] = [
  {
    name: 'corosync_cluster_info',
    type: 'gauge',
    help: 'The name of the cluster, its transport and its encryption. Always 1.',
    labelNames: ['cluster_name', 'transport', 'crypto_cipher', 'crypto_hash'],
    read: readClusterInfo,
  },
  {
    name: 'corosync_node_info',
    type: 'gauge',
    help: 'A node in the configuration. Always 1.',
    labelNames: ['node_id', 'node', 'local'],
    labelValues: { local: ['true', 'false'] },
    read: (state) =>
      listKnownNodes(state)?.map((node) => [
        { ...getNodeMetricLabels(node), local: String(node.id === state.localId) },
        1,
      ]),
  },
  {
    name: 'corosync_votequorum_node_votes',
    type: 'gauge',
    help: 'Number of votes that the node has in the configuration.',
    labelNames: ['node_id', 'node'],
    read: (state) =>
      getConfigIfUpToDate(state)?.nodes.map((node) => [
        getNodeMetricLabels(node),
        node.votes,
      ]),
  },
  {
    name: 'corosync_config_version',
    type: 'gauge',
    help: 'The config_version of the running configuration.',
    read: (state) => getConfigIfUpToDate(state)?.version,
  },
  {
    name: 'corosync_config_hash',
    type: 'gauge',
    help: 'A hash of the running configuration, which is equal on nodes with the same corosync.conf.',
    read: (state) => getConfigIfUpToDate(state)?.hash,
  },
  {
    name: 'corosync_config_token_timeout_seconds',
    type: 'gauge',
    help: 'Time after which Corosync declares the token lost, in seconds.',
    read: (state) => getConfigIfUpToDate(state)?.tokenTimeoutSeconds,
  },
  {
    name: 'corosync_config_consensus_timeout_seconds',
    type: 'gauge',
    help: 'Time that Corosync waits for agreement on a new membership after the token is lost, in seconds.',
    read: (state) => getConfigIfUpToDate(state)?.consensusTimeoutSeconds,
  },
  {
    name: 'corosync_config_reload_failed',
    type: 'gauge',
    help: '1 if the last reload of corosync.conf failed, else 0.',
    read: (state) => getConfigIfUpToDate(state)?.reloadFailed,
  },
  {
    name: 'corosync_config_file_unknown',
    type: 'gauge',
    help: '1 if corosync.conf is not checked for changes because it is unreadable, larger than 1 MiB or at an unknown path, else 0.',
    read: (state) => state.isConfigFileUnknown,
  },
  {
    name: 'corosync_votequorum_wait_for_all_status',
    type: 'gauge',
    help: '1 while wait_for_all withholds quorum until all nodes have been seen, else 0.',
    read: (state) => getConfigIfUpToDate(state)?.waitingForAll,
  },
];

/** While a reload can go unnoticed, Corosync still confirms the local node. The quorum rules need it. */
const listKnownNodes = (state: CorosyncState): readonly ConfiguredNode[] | undefined =>
  state.up && state.failingDispatches?.includes('cmap')
    ? state.configuration?.nodes.filter(({ id }) => id === state.localId)
    : getConfigIfUpToDate(state)?.nodes;

function readClusterInfo(state: CorosyncState): readonly Sample[] {
  const config = getConfigIfUpToDate(state);
  if (config === undefined) return [];
  const labels = {
    cluster_name: config.clusterName,
    transport: config.transport,
    crypto_cipher: config.cryptoCipher,
    crypto_hash: config.cryptoHash,
  };
  return [[labels, 1]];
}
