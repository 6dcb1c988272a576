import type { Service } from '../../model/service.ts';
import type { Manager } from '../../model/transitional.ts';
import { type Forecast, forecastOf } from './failover.ts';
import type { Outlook } from './failover-context.ts';
import { problemsIn } from './problems.ts';
import { fateOf } from './service-status.ts';
import type { Guest, ProxmoxState } from './state.ts';

/** Those of the last forecast. Nothing else changes them. */
const known = new WeakMap<Forecast, readonly Service[]>();

/** What Proxmox's HA manager runs. */
export function managerOf(state: ProxmoxState, outlook: Outlook): Manager {
  const forecast = forecastOf(state, outlook);
  const services = known.get(forecast) ?? servicesIn(state, forecast);
  known.set(forecast, services);
  return {
    services,
    problems: [...problemsIn(state, outlook)],
    nodes: state.nodes.map(({ id, name, state }) => ({
      id,
      name,
      ...(state === 'maintenance' && { note: state }),
    })),
  };
}

function servicesIn(state: ProxmoxState, forecast: Forecast): readonly Service[] {
  return state.guests.map((guest) => {
    const isWanted = guest.wanted === 'started';
    const isAway = isWanted && !isRunning(guest, state);
    return {
      names: [guest.id],
      parts: [{ id: guest.id, recoveryEvent: 'started', isUnavailable: isAway }],
      nodes: isWanted ? [guest.node] : [],
      drbdResources: guest.data,
      status: fateOf(guest, state, forecast.get(guest.node)?.get(guest.id)),
    };
  });
}

/** The HA manager notices after a minute that a node is gone. */
export const isRunning = ({ node, running }: Guest, { nodes }: ProxmoxState): boolean =>
  running && nodes.some(({ name, online }) => online && name === node);
