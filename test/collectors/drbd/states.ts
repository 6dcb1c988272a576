import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach } from 'vitest';
import { buildNagiosCheckResult } from '../../../exporter/cli/check/check.ts';
import { DrbdStatusReader } from '../../../exporter/collectors/drbd/reader.ts';
import type { ClusterState } from '../../../exporter/health/state.ts';
import { renderPage } from '../../../exporter/http/status-page/page.ts';
import { needsOperatorAction, type Problem } from '../../../exporter/model/problem.ts';
import { evaluate, listProblems } from '../../support/evaluate.ts';
import { decideReboot } from '../../support/reboot.ts';
import { buildCluster } from '../../support/states.ts';
import { tempDir } from '../../support/temp-dir.ts';

/** The path of the output file of drbd-status in these tests. */
export const helperOutputFile = join(tempDir, 'drbd');
/** The path that stands in for /proc/drbd. Each test starts with DRBD 9 loaded. */
export const procDrbdFile = join(tempDir, 'proc-drbd');
/** A value for the helper's key `since`: 15 Dec, 03:12 UTC, as Unix time in seconds. */
export const STALE_SINCE = Date.UTC(2026, 11, 15, 3, 12) / 1000;

beforeEach(() => writeFileSync(procDrbdFile, 'version: 9.2.14 (api:2/proto:86-122)\n'));

type ClusterOptions = Parameters<typeof buildCluster>[0];

/** Builds a cluster snapshot, with DRBD as the current output file describes it. */
export function readClusterState(options: ClusterOptions = {}): ClusterState {
  const cluster = buildCluster(options);
  return evaluate({
    ...cluster,
    ...new DrbdStatusReader(helperOutputFile, procDrbdFile).report(cluster).state,
  });
}

/** Writes the output file of drbd-status, from a list of resources or from raw text. */
export function writeHelperOutput(
  content: string | readonly object[],
  timestamp = 1_797_561_160,
): void {
  const text = typeof content === 'string' ? content : JSON.stringify(content);
  writeFileSync(
    helperOutputFile,
    `${timestamp}\nformat 1\n${text}\n==> ${timestamp}\n`,
  );
}

/** Builds a snapshot of a cluster, by default on node1, that has this one DRBD resource. */
export function buildDrbdCluster(
  resource: object,
  options: ClusterOptions = {},
): ClusterState {
  writeHelperOutput([resource]);
  return readClusterState(options);
}

/** Runs `check --now`, which includes pending alerts. */
export const runCheckNow = (state: ClusterState) =>
  buildNagiosCheckResult(state, undefined, true);

/** Lists the failing DRBD checks, including informational ones, the most severe first. */
export const listDrbdProblems = (state: ClusterState): readonly Problem[] =>
  listProblems(state).filter(({ check }) => check.id.startsWith('Drbd'));

/** Identifies a problem by its check, variant and node, as in "DrbdCopyOld.outdated node2". */
export function identifyProblem({ check: { id, variant }, labels }: Problem): string {
  const name = variant ? `${id}.${variant}` : id;
  return labels.node ? `${name} ${labels.node}` : name;
}

/** Identifies all problems that need action, as `identifyProblem()` does. */
export const listFailingChecks = (state: ClusterState): readonly string[] =>
  listProblems(state).filter(needsOperatorAction).map(identifyProblem);

/** Returns the names of the nodes that may reboot, separated by spaces. */
export const formatRebootableNodes = (state: ClusterState): string =>
  (state.configuration?.nodes ?? [])
    .map(({ name }) => name)
    .filter((name) => decideReboot(evaluate(state), name).yes)
    .join(' ');

/** Renders the status page, and strips its script and its HTML tags. */
export const renderPageText = (state: ClusterState): string =>
  renderPage(state)
    .replace(/<script>.*<\/script>/s, '')
    .replace(/<[^>]+>/g, ' ')
    .replace(/\s+/g, ' ');

/** Describes a DRBD peer in a test. The default is a connected, UpToDate secondary. */
export interface PeerOptions {
  readonly connection?: string;
  readonly role?: string;
  readonly disk?: string;
  readonly client?: boolean;
  readonly replication?: string;
  readonly outOfSync?: number;
  readonly percentInSync?: number;
  readonly suspended?: string;
  readonly since?: number;
  readonly still?: number;
}

/** Describes the local side of a DRBD resource. The default is an UpToDate primary of "db". */
interface LocalOptions {
  readonly name?: string;
  readonly role?: string;
  readonly disk?: string;
  readonly client?: boolean;
  readonly quorum?: boolean;
  readonly suspended?: boolean;
  readonly volumes?: number;
  readonly since?: number;
  readonly forceIoFailures?: boolean;
  /** The value of DRBD's option `quorum`. */
  readonly votes?: string;
}

/** Builds one resource of DRBD 9 in the format of drbd-status, with its peers by host name. */
export function buildDrbdResource(
  peers: Readonly<Record<string, PeerOptions>>,
  local: LocalOptions = {},
): object {
  const { name = 'db', role = 'Primary', disk = 'UpToDate', volumes = 1 } = local;
  const numbers = Array.from({ length: volumes }, (_, i) => i);
  return {
    name,
    'node-id': 0,
    role,
    suspended: local.suspended ?? false,
    'force-io-failures': local.forceIoFailures ?? false,
    votes: local.votes ? { needed: local.votes, complete: 'off', without: [] } : null,
    'write-ordering': 'flush',
    devices: numbers.map((volume) => ({
      volume,
      minor: volume,
      'disk-state': disk,
      client: local.client ?? false,
      quorum: local.quorum ?? true,
      since: local.since,
    })),
    connections: Object.entries(peers).map(([node, peer], i) => {
      const { connection = 'Connected', outOfSync = 0 } = peer;
      const isConnected = connection === 'Connected';
      return {
        'peer-node-id': i + 1,
        name: node,
        'connection-state': connection,
        congested: false,
        'peer-role': peer.role ?? (isConnected ? 'Secondary' : 'Unknown'),
        peer_devices: numbers.map((volume) => ({
          volume,
          'replication-state':
            peer.replication ?? (isConnected ? 'Established' : 'Off'),
          'peer-disk-state': peer.disk ?? (isConnected ? 'UpToDate' : 'DUnknown'),
          'peer-client': peer.client ?? false,
          'resync-suspended': peer.suspended ?? 'no',
          'out-of-sync': outOfSync,
          'percent-in-sync': peer.percentInSync ?? 100,
          since: peer.since,
          still: peer.still,
        })),
      };
    }),
  };
}

/**
 * A row of a test table: a resource, the exit status of `check --now`, and the checks that
 * fail, as `identifyProblem()` names them.
 */
export type DrbdScenario = [
  title: string,
  resource: object,
  exitStatus: number,
  ...failingChecks: string[],
];
