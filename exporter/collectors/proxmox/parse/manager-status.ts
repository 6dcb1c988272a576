import type { ProxmoxNode, ProxmoxState } from '../state.ts';
import { countByNode, type guestReader, type ServiceStatus } from './guests.ts';
import type { Settings } from './ha-config.ts';

type Files = ReadonlyMap<string, string>;

/** Seconds. Proxmox calls a status old after them. */
const MAX_AGE = 30;
/** Another node takes over from an HA manager that is gone. */
const SUCCESSION = 180;

interface ManagerStatus extends ServiceStatus {
  readonly master_node?: string;
  readonly timestamp?: number;
  readonly node_status?: Readonly<Record<string, string>>;
  readonly node_request?: Readonly<Record<string, { readonly maintenance?: unknown }>>;
}

interface LrmStatus {
  readonly state?: string;
  readonly mode?: string;
  readonly timestamp?: number;
}

/**
 * Reads what the daemons write, at the time `now`. Undefined without /etc/pve. Corosync
 * knows the `members` before Proxmox does.
 */
export function parseManagerStatus(
  files: Files,
  now: number,
  members: readonly number[],
  settings: Settings,
  guestsIn: ReturnType<typeof guestReader>,
): Omit<ProxmoxState, 'events'> | undefined {
  const { nodelist, nodename: hostname } = JSON.parse(textOf('.members', files));
  if (!nodelist) return undefined;
  const text = textOf('ha/manager_status', files);
  const manager: ManagerStatus = JSON.parse(text);
  const { master_node: master = '', timestamp = 0, disarm } = manager;
  const services = text.replace(/"timestamp"[ :]*\d+/, '"timestamp":0');
  const guests = guestsIn(services, files.get('guests') ?? '', settings);
  const running = countByNode(guests.guests.filter((guest) => guest.running));
  const nodes = Object.entries<{ id: number }>(nodelist).map(([name, { id }]) => ({
    name,
    id,
    online: members.includes(id),
    ...nodeIn(files, name, now, manager, running[name]),
  }));
  const isGone = nodes.some(({ name, online }) => name === master && !online);
  return {
    time: 1000 * timestamp,
    master,
    alive: isAlive(manager, now, isGone ? SUCCESSION : MAX_AGE),
    disarmed: disarm !== undefined,
    unguarded: disarm?.state === 'disarmed',
    nodes,
    ...guests,
    rules: settings.rules,
    device: settings.device,
    hostname,
  };
}

const textOf = (name: string, files: Files) => files.get(name)?.trim() || '{}';

function nodeIn(
  files: Files,
  name: string,
  now: number,
  manager: ManagerStatus,
  running = 0,
): Pick<ProxmoxNode, 'state' | 'lrm' | 'atStake'> {
  const lrm: LrmStatus = JSON.parse(textOf(`nodes/${name}/lrm_status`, files));
  return {
    state: stateOf(name, manager, lrm),
    lrm: isAlive(lrm, now),
    atStake: atStakeOn(lrm, running, now),
  };
}

const isAlive = (
  { timestamp = 0 }: LrmStatus | ManagerStatus,
  now: number,
  age = MAX_AGE,
) => now - timestamp <= age;

/** The HA manager follows a request for maintenance some seconds later. */
function stateOf(
  node: string,
  manager: ManagerStatus,
  { mode = '' }: LrmStatus,
): string {
  if (manager.node_request?.[node]?.maintenance) return 'maintenance';
  if (/^(maintenance|shutdown|restart)$/.test(mode)) return mode;
  return manager.node_status?.[node] ?? 'unknown';
}

/**
 * The guests that go down if the watchdog resets the node; undefined if none is armed.
 */
function atStakeOn(lrm: LrmStatus, running: number, now: number): number | undefined {
  const { state = '', mode } = lrm;
  const isHeld =
    state === 'maintenance' ? running > 0 : /^(active|lost_agent_lock)$/.test(state);
  // An LRM that somebody stops gives up the watchdog, and changes its mode.
  const isArmed = isHeld && (isAlive(lrm, now) || mode === 'active');
  return isArmed ? running : undefined;
}
