import { memoizeLast } from '../../../util/memoize.ts';
import { findStoragesLostUnderRunningGuests } from '../lost-storage.ts';
import { countGuestsByNodeName } from '../queries.ts';
import type { GuestRunStateReport, HaGuest, ProxmoxState } from '../state.ts';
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

type GuestLists = Pick<
  ProxmoxState,
  | 'guests'
  | 'queuedGuests'
  | 'unmanagedGuestCounts'
  | 'unmanagedGuests'
  | 'lostStorages'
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
  let previous: GuestLists = { guests: [] };
  return memoizeLast((managerStatus, nodeReports, config) => {
    const manager: ManagerStatusGuestsJson = JSON.parse(managerStatus);
    previous = listGuests(manager, parseNodeReports(nodeReports), config, previous);
    return previous;
  });
}

function listGuests(
  manager: ManagerStatusGuestsJson,
  reports: readonly GuestRunStateReport[],
  config: HaConfig,
  previous: GuestLists,
): GuestLists {
  const services = manager.service_status ?? {};
  const conditions = new Map(reports.map(({ id, condition }) => [id, condition]));
  const isUnlisted = (id: string): boolean => reports.length > 0 && !conditions.has(id);
  const previousById = new Map(previous.guests.map((guest) => [guest.id, guest]));
  const lostStorages = findStoragesLostUnderRunningGuests(config.storages, reports);
  const lostStorageByGuestId = new Map(
    lostStorages.flatMap(({ storage, guestIds }) =>
      guestIds.map((id) => [id, storage]),
    ),
  );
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
        ...(conditions.has(id) && !condition && { isUnreported: true }),
        maintenanceNode: service.maintenance_node,
        failedNodes: service.failed_nodes ?? [],
        lostStorage: lostStorageByGuestId.get(id),
        ...config.getGuestSettings(id, node),
      };
      return applyPreviousState(guest, previousById.get(id));
    });
  const queuedGuests = [...config.requestedStates]
    .filter(([id, state]) => state === 'started' && !(id in services))
    .map(([id]) => id);
  const unmanaged = reports.filter(
    ({ id }) => !(id in services) && config.requestedStates.get(id) !== 'started',
  );
  return {
    guests,
    queuedGuests,
    unmanagedGuestCounts: countGuestsByNodeName(
      unmanaged.filter(({ condition }) => mayBeRunning(condition)),
    ),
    unmanagedGuests: keepLastReportedRunStates(unmanaged, previous.unmanagedGuests),
    lostStorages,
  };
}

/**
 * Fills in the previous run state of each guest that has none now. The reports of a node
 * expire a minute after it has failed.
 */
function keepLastReportedRunStates(
  reports: readonly GuestRunStateReport[],
  previous: readonly GuestRunStateReport[] = [],
): readonly GuestRunStateReport[] {
  const previousById = new Map(previous.map((report) => [report.id, report]));
  return reports.map((report) => {
    const before = previousById.get(report.id);
    return !report.condition && before?.node === report.node ? before : report;
  });
}

const parseNodeReports = (text: string): readonly GuestRunStateReport[] =>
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
