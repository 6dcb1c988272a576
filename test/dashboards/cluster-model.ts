import type { Labels, Sample } from './query-server.ts';

/** The labels of a series, and its value in a healthy cluster. Some exist only during a fault. */
type HealthySeries = readonly [labels: Labels, value: number | undefined];

/** A deviation from the healthy cluster. */
export interface Change {
  /** Matches series in the form "node1 corosync_link_connected node2 2 0": instance, name, label values. */
  readonly series: RegExp;
  readonly fromSeconds: number;
  readonly toSeconds: number;
  /** Returns the new value, or undefined if the series is missing. */
  readonly apply: (
    value: number | undefined,
    elapsedSeconds: number,
  ) => number | undefined;
}

/** A cluster with two links, whose services run on node1. */
export interface ClusterModel {
  readonly cluster: string;
  readonly nodes: number;
  readonly manager: 'pacemaker' | 'proxmox';
  readonly services: readonly string[];
  readonly scrapeSeconds: number;
  readonly changes: readonly Change[];
}

const define = (
  __name__: string,
  value: number | undefined,
  labels: Labels = {},
): HealthySeries => [{ __name__, ...labels }, value];

const identify = (id: number): Labels => ({ node: `node${id}`, node_id: `${id}` });

function* listCorosyncSeries(
  localId: number,
  ids: readonly number[],
): Generator<HealthySeries> {
  const plain = {
    up: 1,
    corosync_up: 1,
    corosync_quorum_quorate: 1,
    corosync_quorum_lost_seconds: 0,
    corosync_membership_members: ids.length,
    corosync_membership_representative_node_id: 1,
    corosync_votequorum_total_votes: ids.length,
    corosync_votequorum_quorum_votes: Math.floor(ids.length / 2) + 1,
    corosync_qdevice_cast_vote: 1,
    corosync_config_token_timeout_seconds: 3,
    corosync_config_consensus_timeout_seconds: 4,
    corosync_totem_token_interval_seconds: 0.25,
    corosync_totem_token_losses_total: 2,
    corosync_totem_retransmits_total: 900,
    corosync_totem_consensus_timeouts_total: 0,
    corosync_scheduling_pauses_total: 0,
    corosync_blocked_seconds_total: 12,
    process_resident_memory_bytes: 2 ** 26,
    process_start_time_seconds: 1,
  };
  for (const [name, value] of Object.entries(plain)) yield define(name, value);
  const library = 'quorum';
  yield define('corosync_quorum_transitions_total', 4, { to: 'inquorate' });
  yield define('corosync_quorum_losses_total', 3);
  yield define('corosync_library_connects_total', 2, { library });
  yield define('corosync_exporter_collector_success', 1, { collector: 'corosync' });
  yield define('corosync_dispatch_errors_total', 0, { library, code: 'LIBRARY' });
  yield define('corosync_call_errors_total', 3, { call: 'old', code: 'LIBRARY' });
  yield define('corosync_call_errors_total', undefined, {
    call: 'new',
    code: 'LIBRARY',
  });
  const check = { check: 'CorosyncLinkSlow', severity: 'warning' };
  for (const state of ['pending', 'firing'])
    yield define('corosync_health_check', undefined, { state, ...check });
  const alert = { alertname: 'CorosyncSilent', severity: 'critical' };
  for (const alertstate of ['pending', 'firing'])
    yield define('ALERTS', undefined, { alertstate, ...alert });
  for (const id of ids) {
    const node = identify(id);
    yield define('corosync_node_info', 1, { ...node, local: `${id === localId}` });
    yield define('corosync_membership_member', 1, node);
    yield define('corosync_membership_node_joins_total', 0, node);
    for (const group of ['attrd', 'cib', 'crmd'])
      yield define('corosync_cpg_group_members', 1, { ...node, group });
    for (const link of id === localId ? [] : ['0', '1']) {
      const labels = { ...node, link };
      yield define('corosync_link_connected', 1, labels);
      yield define('corosync_link_downs_total', 1, labels);
      yield define('corosync_link_latency_seconds', 0.001, labels);
      yield define('corosync_link_recent_latency_seconds', 0.001, labels);
      yield define('corosync_link_recent_loss_ratio', 0, labels);
      yield define('corosync_link_mtu_bytes', 1397, labels);
    }
  }
}

/** Besides the services, the clone "ping" runs on all nodes. */
function* listPacemakerSeries(
  localId: number,
  ids: readonly number[],
  services: readonly string[],
): Generator<HealthySeries> {
  yield define('pacemaker_up', 1);
  for (const id of ids) {
    const node = `node${id}`;
    const conditions = {
      online: 1,
      dc: Number(id === 1),
      standby: 0,
      maintenance: 0,
      unhealthy: 0,
      pending: 0,
      unclean: 0,
    };
    for (const [condition, value] of Object.entries(conditions))
      yield define('pacemaker_node_condition', value, { node, condition });
  }
  for (const resource of [...services, 'ping']) {
    for (const condition of ['down', 'starting', 'blocked', 'disabled', 'duplicate'])
      yield define('pacemaker_resource_condition', 0, { resource, condition });
    for (const id of ids) {
      const labels = { resource, node: `node${id}` };
      const runs = id === 1 || resource === 'ping';
      yield define('pacemaker_resource_running', runs ? 1 : undefined, labels);
      if (runs) yield define('pacemaker_resource_failcount', 0, labels);
      if (runs && id === localId) yield define('pacemaker_failover_ready', 1, labels);
    }
  }
}

function* listProxmoxSeries(
  localId: number,
  services: readonly string[],
): Generator<HealthySeries> {
  yield define('proxmox_ha_up', 1);
  for (const guest of services)
    for (const name of ['proxmox_ha_guest_running', 'proxmox_ha_failover_ready'])
      yield define(name, localId === 1 ? 1 : undefined, {
        guest,
        node: `node${localId}`,
      });
}

/** Returns what Prometheus stores about a cluster in a period. It scrapes the nodes one after the other. */
export function modelScrapes(
  { cluster, nodes, manager, services, scrapeSeconds, changes }: ClusterModel,
  fromSeconds: number,
  toSeconds: number,
  metricNames?: ReadonlySet<string>,
): { labels: Labels; samples: Sample[] }[] {
  const ids = Array.from({ length: nodes }, (_, i) => i + 1);
  return ids.flatMap((id) => {
    const instance = `node${id}`;
    const phase = Math.floor((scrapeSeconds * (id - 0.5)) / nodes);
    const times: number[] = [];
    for (let time = fromSeconds + phase; time < toSeconds; time += scrapeSeconds)
      times.push(time);
    const series = [
      ...listCorosyncSeries(id, ids),
      ...(manager === 'pacemaker'
        ? listPacemakerSeries(id, ids, services)
        : listProxmoxSeries(id, services)),
    ];
    return series.flatMap(([labels, value]) => {
      if (metricNames && !metricNames.has(`${labels.__name__}`)) return [];
      const name = [instance, ...Object.values(labels)].join(' ');
      const samples = takeSamples(
        value,
        changes.filter((change) => change.series.test(name)),
        times,
      );
      if (samples.length === 0) return [];
      return { labels: { ...labels, job: 'corosync', cluster, instance }, samples };
    });
  });
}

function takeSamples(
  healthy: number | undefined,
  changes: readonly Change[],
  times: readonly number[],
): Sample[] {
  const samples: Sample[] = [];
  let existed = false;
  for (const time of times) {
    let value = healthy;
    for (const { fromSeconds, toSeconds, apply } of changes)
      if (fromSeconds <= time && time < toSeconds)
        value = apply(value, time - fromSeconds);
    if (value !== undefined || existed) samples.push([1000 * time, value ?? 'stale']);
    existed = value !== undefined;
  }
  return samples;
}

/** Moves changes to a later time. */
export const delayChanges = (changes: readonly Change[], seconds: number): Change[] =>
  changes.map((change) => ({
    ...change,
    fromSeconds: change.fromSeconds + seconds,
    toSeconds: change.toSeconds + seconds,
  }));
