import { countGuestsByNodeName, isMaintenanceOrShutdownState } from '../queries.ts';
import type { ProxmoxNode, ProxmoxState } from '../state.ts';
import type { HaGuestListParser, ManagerStatusGuestsJson } from './guests.ts';
import type { HaConfig } from './ha-config.ts';
import type { PveFileContentsByName } from './helper-output.ts';
import { convertAvoidNodeRulesToPositive } from './rules.ts';

/** Proxmox VE considers the HA manager or an LRM dead when its status is older than this. */
const MAX_STATUS_AGE_SECONDS = 30;
/** How long another node may take to replace an HA manager whose node has failed. */
const MANAGER_TAKEOVER_SECONDS = 180;

/** The content of /etc/pve/.members. */
interface MembersJson {
  readonly nodename?: string;
  readonly nodelist?: Readonly<Record<string, { readonly id: number }>>;
}

/** The content of /etc/pve/ha/manager_status. */
interface ManagerStatusJson extends ManagerStatusGuestsJson {
  readonly master_node?: string;
  readonly timestamp?: number;
  readonly node_status?: Readonly<Record<string, string>>;
  readonly node_request?: Readonly<Record<string, { readonly maintenance?: unknown }>>;
}

/** The content of /etc/pve/nodes/NODE/lrm_status. */
interface LrmStatusJson {
  readonly state?: string;
  readonly mode?: string;
  readonly timestamp?: number;
}

/**
 * Parses the status files of the HA manager and the LRMs, which the helper proxmox-status
 * read at `nowSeconds`. `members` are the node IDs from Corosync, which notices a failed node
 * before Proxmox VE does. Returns undefined if /etc/pve is not mounted, and throws on invalid
 * JSON.
 */
export function parseHaManagerAndLrmStatus(
  files: PveFileContentsByName,
  nowSeconds: number,
  members: readonly number[],
  config: HaConfig,
  parseGuests: HaGuestListParser,
): Omit<ProxmoxState, 'events'> | undefined {
  const getJsonText = (name: string): string => files.get(name)?.trim() || '{}';
  const { nodelist, nodename }: MembersJson = JSON.parse(getJsonText('.members'));
  if (!nodelist) return undefined;
  const managerText = getJsonText('ha/manager_status');
  const manager: ManagerStatusJson = JSON.parse(managerText);
  const { master_node: master = '', timestamp = 0, disarm } = manager;

  // The HA manager renews the timestamp and each guest's `uid` all the time. Without them, the
  // text only changes when the guests need to be parsed again.
  const stableText = managerText
    .replace(/"timestamp"[ :]*\d+/, '"timestamp":0')
    .replace(/"uid"\s*:\s*"[^"]*"/g, '"uid":0');
  const guestLists = parseGuests(stableText, files.get('guests') ?? '', config);
  const runningCounts = countGuestsByNodeName(
    guestLists.guests.filter((guest) => guest.running),
  );

  const silentNodes = files.get('silent')?.split('\n') ?? [];
  const nodes = Object.entries(nodelist).map(([name, { id }]): ProxmoxNode => {
    const lrm: LrmStatusJson = JSON.parse(getJsonText(`nodes/${name}/lrm_status`));
    const isLrmActive = nowSeconds - (lrm.timestamp ?? 0) <= MAX_STATUS_AGE_SECONDS;
    const runningCount = runningCounts[name] ?? 0;
    const isArmed = isWatchdogArmed(lrm, isLrmActive, runningCount);
    return {
      name,
      id,
      online: members.includes(id),
      state: getNodeState(name, manager, lrm),
      isLrmActive,
      ...(silentNodes.includes(name) && { isPvestatdSilent: true }),
      guestsUnderWatchdog: isArmed ? runningCount : undefined,
    };
  });
  const isMasterOffline = nodes.some(({ name, online }) => name === master && !online);
  const maxAgeSeconds = isMasterOffline
    ? MANAGER_TAKEOVER_SECONDS
    : MAX_STATUS_AGE_SECONDS;
  return {
    timestampMs: 1000 * timestamp,
    master,
    isManagerActive: nowSeconds - timestamp <= maxAgeSeconds,
    disarmed: disarm !== undefined,
    isManagerWatchdogReleased: disarm?.state === 'disarmed',
    nodes,
    ...guestLists,
    rules: convertAvoidNodeRulesToPositive(config.rules, Object.keys(nodelist)),
    storageIds: [...config.storages.keys()],
    qdeviceServer: config.qdeviceServer,
    guestsByMacAddress: config.guestsByMacAddress,
    hostname: nodename,
  };
}

/**
 * Returns the HA state of a node, such as online, maintenance or shutdown, from the status of
 * the HA manager and the node's LRM. A maintenance request takes effect here at once,
 * although `node_status` follows seconds later.
 */
function getNodeState(
  node: string,
  manager: ManagerStatusJson,
  { mode = '' }: LrmStatusJson,
): string {
  if (manager.node_request?.[node]?.maintenance) return 'maintenance';
  if (isMaintenanceOrShutdownState(mode)) return mode;
  return manager.node_status?.[node] ?? 'unknown';
}

function isWatchdogArmed(
  { state, mode }: LrmStatusJson,
  isLrmActive: boolean,
  runningCount: number,
): boolean {
  const holdsWatchdog =
    state === 'maintenance'
      ? runningCount > 0
      : state === 'active' || state === 'lost_agent_lock';
  // An LRM that is stopped cleanly releases the watchdog and changes its mode. One that
  // crashes does neither.
  return holdsWatchdog && (isLrmActive || mode === 'active');
}
