import { memoizeLast } from '../../../util/memoize.ts';
import { countGuestsByNodeName } from '../queries.ts';
import type { HaGuest, ProxmoxState } from '../state.ts';
import type { HaConfig } from './ha-config.ts';
import { parseSpaceSeparatedTable } from './helper-output.ts';

/** The keys of ha/manager_status that determine the state of the guests. */
export interface ManagerStatusGuestsJson {
  readonly service_status?: Readonly<Record<string, ServiceJson>>;
  readonly disarm?: { readonly state?: string };
}

interface ServiceJson {
  /**
   * The node to which the HA manager has assigned the guest. Missing if the guest's
   * configuration was deleted before the HA manager saw it.
   */
  readonly node?: string | null;
  readonly target?: string;
  readonly state: string;
  readonly running?: number;
  readonly maintenance_node?: string;
  readonly failed_nodes?: readonly string[];
}

/** The status of a guest according to its own node. It also covers guests outside HA. */
interface NodeReport {
  readonly id: string;
  readonly node: string;
  /**
   * The guest's run state as its node reports it, such as `running` or `io-error`. Undefined
   * if the node has not reported recently.
   */
  readonly condition: string | undefined;
}

type GuestLists = Pick<
  ProxmoxState,
  'guests' | 'queuedGuests' | 'unmanagedGuestCounts'
>;

/**
 * Parses the HA guests from the text of ha/manager_status and from `nodeReports`, the table
 * in which the helper proxmox-status lists each guest's status as its node reports it.
 */
export type HaGuestListParser = (
  managerStatus: string,
  nodeReports: string,
  config: HaConfig,
) => GuestLists;

/**
 * Creates a function that parses the HA guests, and remembers its previous result to track
 * migrations and where each guest last ran. For unchanged input it returns the same object,
 * which is the key of the failover prediction's cache.
 */
export function createHaGuestListParser(): HaGuestListParser {
  let previous: readonly HaGuest[] = [];
  return memoizeLast((managerStatus, nodeReports, config) => {
    const manager: ManagerStatusGuestsJson = JSON.parse(managerStatus);
    const lists = listGuests(manager, parseNodeReports(nodeReports), config, previous);
    previous = lists.guests;
    return lists;
  });
}

function listGuests(
  manager: ManagerStatusGuestsJson,
  reports: readonly NodeReport[],
  config: HaConfig,
  previous: readonly HaGuest[],
): GuestLists {
  const services = manager.service_status ?? {};
  const conditions = new Map(reports.map(({ id, condition }) => [id, condition]));
  const isUnlisted = (id: string): boolean => reports.length > 0 && !conditions.has(id);
  const previousById = new Map(previous.map((guest) => [guest.id, guest]));
  const guests = Object.entries(services)
    // The HA manager drops a guest within seconds if its HA resource is deleted as well.
    .filter(([id]) => !isUnlisted(id) || config.requestedStates.has(id))
    .map(([id, service]) => {
      const node = service.node ?? '';
      const condition = !node || isUnlisted(id) ? 'deleted' : conditions.get(id);
      const guest: HaGuest = {
        id,
        node,
        target: service.target,
        state: service.state,
        running: isRunning(id, service, manager, condition),
        condition: condition === 'running' ? undefined : condition,
        maintenanceNode: service.maintenance_node,
        failedNodes: service.failed_nodes ?? [],
        ...config.getGuestSettings(id, node),
      };
      return applyPreviousState(guest, previousById.get(id));
    });
  const queuedGuests = [...config.requestedStates]
    .filter(([id, state]) => state === 'started' && !(id in services))
    .map(([id]) => id);
  const unmanaged = reports.filter(
    ({ id, condition }) =>
      !(id in services) &&
      config.requestedStates.get(id) !== 'started' &&
      mayBeRunning(condition),
  );
  return {
    guests,
    queuedGuests,
    unmanagedGuestCounts: countGuestsByNodeName(unmanaged),
  };
}

const parseNodeReports = (text: string): readonly NodeReport[] =>
  parseSpaceSeparatedTable(text).map(([id = '', node = '', condition]) => ({
    id,
    node,
    condition: condition || undefined,
  }));

/**
 * Whether a guest may be running, given the run state that its node reports. True for
 * `running`, and if the node has reported nothing.
 */
const mayBeRunning = (condition = 'running'): boolean => condition === 'running';

function isRunning(
  id: string,
  { state, running }: ServiceJson,
  { disarm }: ManagerStatusGuestsJson,
  condition: string | undefined,
): boolean {
  if (!mayBeRunning(condition)) return false;
  if (state === 'started') return running === 1 || disarm !== undefined;
  // The HA manager ignores a guest in the error state, but it may still be running.
  if (state === 'error') return condition === 'running';
  // A virtual machine migrates live, but a container is shut down first.
  if (state === 'migrate') return id.startsWith('vm:');
  return state === 'freeze';
}

/**
 * Returns a guest with `lastRanOn` updated from its previous state. It also keeps the guest
 * marked as running during the seconds after a live migration, in which the HA manager has
 * not yet confirmed that it runs on the new node.
 */
function applyPreviousState(guest: HaGuest, previous: HaGuest | undefined): HaGuest {
  const hasMigrated =
    previous?.state === 'migrate' &&
    guest.state === 'started' &&
    guest.failedNodes.length === 0;
  if (hasMigrated && previous.running && !guest.running && !guest.condition)
    return { ...guest, state: 'migrate', running: true, lastRanOn: guest.node };
  return { ...guest, lastRanOn: guest.running ? guest.node : previous?.lastRanOn };
}
