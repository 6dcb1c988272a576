import { memoizeLast } from '../../../util/memoize.ts';
import type { Guest, ProxmoxState } from '../state.ts';
import type { Settings } from './ha-config.ts';
import { linesIn } from './section-config.ts';

/** The part of the HA manager's status that is about guests. */
export interface ServiceStatus {
  readonly service_status?: Readonly<Record<string, Service>>;
  readonly disarm?: { readonly state?: string };
}

interface Service {
  /** Missing if its configuration was gone before the HA manager saw it. */
  readonly node?: string | null;
  readonly target?: string;
  readonly state: string;
  readonly running?: number;
  readonly maintenance_node?: string;
  readonly failed_nodes?: readonly string[];
}

type Guests = Pick<ProxmoxState, 'guests' | 'queued' | 'outside'>;

/**
 * Returns a function that reads what the HA manager runs, and what it does not. Its
 * result is the same object as before if nothing has changed.
 */
export function guestReader(): typeof readGuests {
  let last: Guests = { guests: [] };
  return memoizeLast((manager, reports, settings) => {
    last = readGuests(manager, reports, settings, last.guests);
    return last;
  });
}

function readGuests(
  status: string,
  reported: string,
  settings: Settings,
  before: readonly Guest[] = [],
): Guests {
  const manager: ServiceStatus = JSON.parse(status);
  const services = manager.service_status ?? {};
  const reports = reportsIn(reported);
  const conditions = new Map(reports.map(({ id, condition }) => [id, condition]));
  const isMissing = (id: string) => reports.length > 0 && !conditions.has(id);
  const known = new Map(before.map((guest) => [guest.id, guest]));
  const guests = Object.entries(services)
    // Somebody has deleted it, and the HA manager forgets it within seconds.
    .filter(([id]) => !isMissing(id) || settings.wanted.has(id))
    .map(([id, service]) => {
      const isDeleted = !service.node || isMissing(id);
      const condition = isDeleted ? 'deleted' : conditions.get(id);
      const guest = guestOf(id, service, manager, condition);
      return settle({ ...guest, ...settings.of(id, guest.node) }, known.get(id));
    });
  const queued = [...settings.wanted]
    .filter(([id, state]) => state === 'started' && !(id in services))
    .map(([id]) => id);
  const others = reports.filter(({ id }) => !(id in services) && !queued.includes(id));
  return { guests, queued, outside: countByNode(others.filter(isOn)) };
}

/** What the nodes say about all guests. */
const reportsIn = (text: string) =>
  linesIn(text).map(([id = '', node = '', condition]) => ({
    id,
    node,
    condition: condition || undefined,
  }));

/** It serves somebody, as far as anybody knows. */
const isOn = ({ condition = 'running' }: Pick<Guest, 'condition'>): boolean =>
  condition === 'running';

const guestOf = (
  id: string,
  service: Service,
  manager: ServiceStatus,
  condition: string | undefined,
) => ({
  id,
  node: service.node ?? '',
  target: service.target,
  state: service.state,
  running: isRunning(id, service, manager, condition),
  condition: condition === 'running' ? undefined : condition,
  home: service.maintenance_node,
  failed: service.failed_nodes ?? [],
});

function isRunning(
  id: string,
  { state, running }: Service,
  { disarm }: ServiceStatus,
  condition: string | undefined,
): boolean {
  if (!isOn({ condition })) return false;
  if (state === 'started') return running === 1 || disarm !== undefined;
  // Nobody looks after it, but it can run.
  if (state === 'error') return condition === 'running';
  // A container is shut down before it moves.
  if (state === 'migrate') return id.startsWith('vm:');
  return state === 'freeze';
}

/** After a live migration, the HA manager needs some seconds to see that it runs. */
function settle(guest: Guest, last: Guest | undefined): Guest {
  const hasMoved =
    last?.state === 'migrate' && guest.state === 'started' && guest.failed.length === 0;
  if (hasMoved && last.running && !guest.running && !guest.condition)
    return { ...guest, state: 'migrate', running: true, ranOn: guest.node };
  return { ...guest, ranOn: guest.running ? guest.node : last?.ranOn };
}

export function countByNode(
  guests: readonly Pick<Guest, 'node'>[],
): Readonly<Record<string, number>> {
  const counts: Record<string, number> = {};
  for (const { node } of guests) counts[node] = (counts[node] ?? 0) + 1;
  return counts;
}
