import { copyFileSync, mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { stringify } from 'yaml';
import {
  type ClusterStack,
  type ClusterStackOptions,
  startClusterStack,
} from '../lab/cluster-stack.ts';
import { enableTwoNode, useCloudTimeouts, useTransport } from '../lab/corosync-conf.ts';
import { EXPORTER_PATH, getConfigFilePath } from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';
import { type CommandResult, pollUntil } from '../lab/processes.ts';
import { Prometheus } from '../lab/prometheus.ts';
import { addQdevice } from '../lab/qdevice.ts';
import type { Release } from '../lab/releases.ts';
import { AlertRecorder } from './alert-recorder.ts';
import type { Fault } from './fault.ts';

/** Describes a cluster and its Prometheus. */
export interface ClusterSetup
  extends ClusterStackOptions,
    Pick<Fault, 'nodes' | 'links' | 'overrides' | 'prepare'> {
  /** Whether corosync.conf has `two_node`. */
  readonly twoNode?: boolean;
  /** The interval of our job and of `global`. The default is the shipped one. */
  readonly intervalSeconds?: number;
  /** The intervals of an existing `global`, to which the operator adds our job and rules. */
  readonly globalInterval?: string;
  /** Further settings of our job. */
  readonly job?: object;
  /** The default is knet, with two links. */
  readonly transport?: 'udp' | 'udpu';
  /** The token timeout from the start. */
  readonly tokenMs?: number;
  readonly hasCloudTimeouts?: boolean;
  /** The release whose alert rules Prometheus loads. The default is `current`. */
  readonly rules?: Release;
  /** Starts the Alertmanagers that Prometheus feeds, and returns their addresses. */
  startAlertmanagers?(lab: Lab): readonly string[];
}

/** A real cluster with exporters, the Prometheus that scrapes it, and a record of its alerts. */
export interface MonitoredCluster {
  readonly site: ClusterStack;
  readonly prometheus: Prometheus;
  readonly recorder: AlertRecorder;
}

const setTokenTimeout = (ms: number) => (text: string) =>
  text.replace('version: 2', `$&\n  token: ${ms}`);

/** Starts a cluster, runs a test once Prometheus sees it healthy, and removes the cluster. */
export async function withMonitoredCluster<T>(
  setup: ClusterSetup,
  test: (cluster: MonitoredCluster) => Promise<T>,
): Promise<T> {
  const { qdevice, overrides, transport, intervalSeconds, rules = 'current' } = setup;
  const edits = [
    setup.twoNode && enableTwoNode,
    transport && useTransport(transport),
    setup.tokenMs && setTokenTimeout(setup.tokenMs),
    setup.hasCloudTimeouts && useCloudTimeouts,
    qdevice && addQdevice,
  ].filter((edit) => typeof edit === 'function');
  const lab = await Lab.up({
    nodes: setup.nodes ?? (qdevice ? 2 : 3),
    links: setup.links ?? (transport ? 1 : 2),
    configure: (text) => edits.reduce((result, edit) => edit(result), text),
  });
  let recorder: AlertRecorder | undefined;
  try {
    if (overrides)
      for (const { nodeid } of lab.nodes)
        writeFileSync(getConfigFilePath(lab, nodeid), stringify({ checks: overrides }));
    const site = await startClusterStack(lab, setup);
    const prometheus = new Prometheus(lab, {
      interval: intervalSeconds === undefined ? undefined : `${intervalSeconds}s`,
      globalInterval: setup.globalInterval,
      job: setup.job,
      release: rules,
      alertmanagers: setup.startAlertmanagers?.(lab),
    });
    await setup.prepare?.(site);
    await waitUntilHealthy(prometheus, setup, lab.nodes.length);
    recorder = new AlertRecorder(prometheus);
    const result = await test({ site, prometheus, recorder });
    if ((await prometheus.listFiringAlerts()) === undefined)
      throw new Error('Prometheus is no longer responding');
    return result;
  } finally {
    recorder?.stop();
    await lab.down();
  }
}

/** Some checks detect a change, so each exporter must first have seen the healthy state. */
async function waitUntilHealthy(
  prometheus: Prometheus,
  { pacemaker, sbd, proxmox }: ClusterStackOptions,
  nodeCount: number,
): Promise<void> {
  const onEveryNode = [
    'corosync_votequorum_total_votes == corosync_votequorum_expected_votes',
    pacemaker && 'pacemaker_failover_ready{resource="ping"} == 1',
    sbd && 'corosync_cpg_group_members{group="sbd:cluster",node="node1"} == 1',
    sbd && 'min by (instance) (sbd_device_up) == 1',
    proxmox && 'proxmox_ha_failover_ready == 1',
  ];
  const query = onEveryNode
    .filter(Boolean)
    .map((condition) => `count(${condition}) == ${nodeCount}`)
    .join(' and ');
  const isHealthy = async (): Promise<boolean> =>
    (await prometheus.query(query)).length > 0;
  if (!(await pollUntil(isHealthy, 240_000, 1_000)))
    throw new Error('The cluster did not become healthy');
}

/** Runs `corosync-exporter check` on a node. */
export function runCheckCommand(
  { lab }: ClusterStack,
  nodeid: number,
): Promise<CommandResult> {
  const stateDirectory = `STATE_DIRECTORY=${lab.node(nodeid).stateDir}`;
  return lab.exec(nodeid, 'env', [stateDirectory, EXPORTER_PATH, 'check']);
}

/** Extracts the IDs of the firing checks from the output of `corosync-exporter check`. */
export function parseFiringCheckIds(output: string): string[] {
  const details = output.matchAll(/(\w+) \((?:critical|warning|unknown)[,)]/g);
  return Array.from(details, ([, id = '']) => id);
}

/** Copies the logs of Corosync and the exporters out of the lab, and returns their directory. */
export function saveLogs({ lab, exporters }: ClusterStack): string {
  const directory = mkdtempSync(join(tmpdir(), 'fault-injection-'));
  for (const { name, logFile } of lab.nodes)
    copyFileSync(logFile, join(directory, `${name}-corosync.log`));
  for (const { nodeid, logLines } of exporters)
    writeFileSync(join(directory, `node${nodeid}-exporter.log`), logLines.join('\n'));
  return directory;
}
