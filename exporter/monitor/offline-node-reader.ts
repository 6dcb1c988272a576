import { hostname, uptime } from 'node:os';
import { dirname, join } from 'node:path';
import { COROSYNC_CONF_PATH } from '../collectors/corosync/checks/commands.ts';
import { readChangeTime } from '../collectors/corosync/config/changed-files.ts';
import { readConfigFile } from '../collectors/corosync/config/config-file.ts';
import { parseCorosyncConf } from '../collectors/corosync/config/config-parser.ts';
import {
  hasLocalAddress,
  realKernelNetworkFiles,
} from '../collectors/corosync/links/local-addresses.ts';
import type { ConfiguredNode } from '../corosync/config.ts';
import { parseNodelist } from '../corosync/nodelist.ts';
import type { OfflineNode, OfflineNodeReader } from '../corosync/offline-node.ts';
import { bootId } from '../history/clocks/clock.ts';
import type { MembershipRecord } from '../model/membership-record.ts';
import { TIMED_OUT, withDeadline } from '../util/deadline.ts';

/** A disk can hang, and calls to a frozen Corosync can occupy every thread of the pool. */
const FILE_TIMEOUT_MS = 300;
/** Corosync can form a last ring while the exporter stops. */
const LAST_RING_TOLERANCE_MS = 1_000;

/** What the state directory remembers about the local node. */
export interface RememberedNode {
  getLastRecord(): MembershipRecord | undefined;
  getApprovedUntil(): number | undefined;
}

/** Creates the function that describes the local node without asking Corosync. */
export function createOfflineNodeReader(
  remembered: RememberedNode,
  configPath = COROSYNC_CONF_PATH,
): OfflineNodeReader {
  const read = withDeadline(FILE_TIMEOUT_MS, () => readNode(remembered, configPath));
  let last: OfflineNode = { name: hostname() };
  return async (until) => {
    const node = await read(until);
    if (node !== TIMED_OUT) last = node;
    return last;
  };
}

async function readNode(
  remembered: RememberedNode,
  configPath: string,
): Promise<OfflineNode> {
  const record = remembered.getLastRecord();
  const file = await readConfigFile(configPath);
  // The lenient syntax of Corosync 2 also names a node whose file Corosync 3 has rejected.
  const settings = typeof file === 'string' ? parseCorosyncConf(file, true) : undefined;
  const node = findOwnEntry(settings ? parseNodelist(settings) : [], record?.nodeId);
  const id = node?.id ?? record?.nodeId;
  const hasKey = (await readChangeTime(join(dirname(configPath), 'authkey'))) > 0;
  // A container does not see the directory at all.
  const hasDirectory = (await readChangeTime(dirname(configPath))) > 0;
  const identity = {
    id,
    name: node?.name ?? hostname(),
    lacksConfigFile: hasDirectory && file === undefined,
    wasMember: hasKey || record !== undefined,
  };
  if (record === undefined) return identity;

  const lastSeenAt = record.startedAt + record.durationMs;
  const bootedAt = Date.now() - 1000 * uptime();
  const hasRebooted = record.bootId !== bootId;
  const wasShutDown =
    hasRebooted && (record.corosyncStopped || record.exitedForShutdown);
  // Corosync writes this file for every ring, the first time as soon as it starts.
  const stateDir = settings?.get('system.state_dir') ?? '/var/lib/corosync';
  const ringAt = await readChangeTime(join(stateDir, `ringid_${id}`));
  // A time in the future comes from a clock that has been corrected since.
  const isRingUnobserved =
    ringAt <= Date.now() + LAST_RING_TOLERANCE_MS &&
    ringAt > Math.max(bootedAt, lastSeenAt + LAST_RING_TOLERANCE_MS);
  return {
    ...identity,
    hasRebooted,
    shutDownAt: wasShutDown ? lastSeenAt : undefined,
    approvedUntil: remembered.getApprovedUntil(),
    ranUnobservedAt: isRingUnobserved ? ringAt : undefined,
  };
}

const removeDomain = (name: string): string => name.replace(/\..*/, '');

/** Finds the local node as Corosync does, by host name and then by address, or else by its last ID. */
const findOwnEntry = (
  nodes: readonly ConfiguredNode[],
  lastId: number | undefined,
): ConfiguredNode | undefined =>
  nodes.find(({ name }) => name === hostname()) ??
  nodes.find(({ name }) => removeDomain(name) === removeDomain(hostname())) ??
  nodes.find(({ links }) =>
    links.some(({ address }) => hasLocalAddress(realKernelNetworkFiles, address)),
  ) ??
  nodes.find(({ id }) => id === lastId);
