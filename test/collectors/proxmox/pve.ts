import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { proxmoxCollector } from '../../../exporter/collectors/proxmox/collector.ts';
import { predictGuestFailovers } from '../../../exporter/collectors/proxmox/failover.ts';
import type { QuorumAndPeerReportsByNode } from '../../../exporter/collectors/proxmox/failover-context.ts';
import { ProxmoxHaStatusReader } from '../../../exporter/collectors/proxmox/reader.ts';
import { summarizeHaGuestsAndNodes } from '../../../exporter/collectors/proxmox/services.ts';
import type { ProxmoxState } from '../../../exporter/collectors/proxmox/state.ts';
import { createReading } from '../../../exporter/model/component.ts';
import type { Problem } from '../../../exporter/model/problem.ts';
import type { HaService } from '../../../exporter/model/service.ts';
import { tempDir } from '../../support/temp-dir.ts';
import { runCollectorChecks } from '../run-collector-checks.ts';

/** File contents by their path in /etc/pve, or by the name of a table of the helper. */
export type Files = Readonly<Record<string, string>>;

/** The directory in which the helper publishes its output during a test. */
export const run = join(tempDir, 'run');
/** The path of the helper's output during a test. */
export const file = join(run, 'proxmox');
mkdirSync(run, { recursive: true });

/** Returns the current time in seconds since the Unix epoch. */
export const seconds = (): number => Math.floor(Date.now() / 1000);

/** Builds the entry of a running guest in ha/manager_status. */
export const started = (node: string, overrides: object = {}) => ({
  node,
  state: 'started',
  running: 1,
  ...overrides,
});

const NODE_NAMES = ['node1', 'node2', 'node3'];

/** Builds the status files of a three-node cluster whose HA manager runs on node1. */
export function status(
  services: object,
  managerOverrides: object = {},
  lrmOverrides: Readonly<Record<string, object>> = {},
): Files {
  const timestamp = seconds();
  const manager = {
    master_node: 'node1',
    timestamp,
    node_status: { node1: 'online', node2: 'online', node3: 'online' },
    service_status: services,
    ...managerOverrides,
  };
  const lrm = { state: 'active', mode: 'active', timestamp, results: { a: {} } };
  return {
    '.members': JSON.stringify({
      cluster: { quorate: 1 },
      nodelist: { node1: { id: 1 }, node2: { id: 2 }, node3: { id: 3 } },
    }),
    'ha/manager_status': JSON.stringify(manager),
    ...Object.fromEntries(
      NODE_NAMES.map((node) => [
        `nodes/${node}/lrm_status`,
        JSON.stringify({ ...lrm, ...lrmOverrides[node] }),
      ]),
    ),
  };
}

/** Two running virtual machines on node1, and a container on node2. */
export const THREE_GUESTS = {
  'vm:100': started('node1'),
  'vm:101': started('node1'),
  'ct:102': started('node2'),
};

/** The status of an LRM that has no guests, and so holds no watchdog. */
export const IDLE_LRM = { state: 'wait_for_agent_lock' };

/** Builds a strict node affinity rule that allows a guest on one node only. */
export const buildPinRule = (guest: string, node: string): Files => ({
  'ha/rules.cfg': `node-affinity: pin\n\tnodes ${node}\n\tresources ${guest}\n\tstrict 1\n`,
});

/** Formats files as the helper would publish them: the status, then the configuration. */
export function formatHelperOutput(files: Files, nowSeconds = seconds()): string {
  const isConfig = (name: string) =>
    /\.(cfg|conf)$|^(reached|replicas|device|disks)$/.test(name);
  const names = Object.keys(files);
  const parts = [
    ...names.filter((name) => !isConfig(name)),
    ...new Set(['ha/resources.cfg', ...names.filter(isConfig)]),
  ].map((name) => `==> ${name}\n${files[name] ?? ''}\n`);
  return `${nowSeconds}\n${parts.join('')}==> format\n1\n==> ${nowSeconds}`;
}

/** Publishes files as the helper would, and returns the snapshot that a new reader takes. */
export function readState(
  files: Files,
  members: readonly number[] = [1, 2, 3],
): ProxmoxState {
  writeFileSync(file, formatHelperOutput(files));
  return new ProxmoxHaStatusReader(file).read(members) as ProxmoxState;
}

/**
 * Builds a context in which no peer reports a broken replica. Unless `keepsQuorum` is given,
 * two nodes are needed for quorum.
 */
export function buildContext(
  { nodes, qdeviceServer }: ProxmoxState,
  keepsQuorum?: boolean,
): QuorumAndPeerReportsByNode {
  const onlineCount = nodes.filter(({ online }) => online).length;
  return {
    qdeviceServer,
    keepsQuorumWithout: new Map(
      nodes.map(({ name, online }) => [
        name,
        keepsQuorum ?? (onlineCount > 2 || !online),
      ]),
    ),
    reportedNotReady: new Map(nodes.map(({ name }) => [name, []])),
  };
}

/** The Corosync members, and whether the cluster survives the failure of any one of them. */
export interface Membership {
  readonly members?: readonly number[] | undefined;
  readonly keepsQuorum?: boolean;
}

/** Returns the problems and services that the collector derives from the files. */
export function assess(
  files: Files,
  { members, keepsQuorum }: Membership = {},
): { problems: readonly Problem[]; services: readonly HaService[] } {
  return assessState(readState(files, members), keepsQuorum);
}

/** Returns the problems and services that the collector derives from a parsed state. */
export function assessState(
  state: ProxmoxState,
  keepsQuorum?: boolean,
): { problems: readonly Problem[]; services: readonly HaService[] } {
  const context = buildContext(state, keepsQuorum);
  const checkInputs = {
    ...proxmoxCollector.checkInputs,
    context: () => context,
    quorumMargins: () => true,
    predictions: () => predictGuestFailovers(state, context),
  };
  return {
    problems: runCollectorChecks(
      { ...proxmoxCollector, checkInputs },
      { proxmox: createReading(state) },
    ).failing,
    services: summarizeHaGuestsAndNodes(state, context).services,
  };
}

/** Identifies a problem by its check, variant and labels, as in "ProxmoxHaDown/lrm node3". */
export const identifyProblem = ({ check, labels }: Problem): string =>
  [[check.id, check.variant].filter(Boolean).join('/'), ...Object.values(labels)].join(
    ' ',
  );
