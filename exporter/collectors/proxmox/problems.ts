import { info, type Problems, problem, warning } from '../../model/transitional.ts';
import { sh } from '../../util/shell.ts';
import { formatList, pluralize } from '../../util/text.ts';
import { HOUR_SECONDS } from '../../util/time.ts';
import { forecastOf } from './failover.ts';
import type { Outlook } from './failover-context.ts';
import { countByNode } from './parse/guests.ts';
import { unlock } from './placement.ts';
import { lrmStatus, stopFor } from './service-status.ts';
import type { ProxmoxNode, ProxmoxState } from './state.ts';

/** What is wrong with the HA manager, or can surprise somebody who trusts it. */
export function* problemsIn(state: ProxmoxState, outlook: Outlook): Problems {
  const { nodes, device } = state;
  // Its failure takes the vote of the quorum device with it.
  const server = nodes.find(({ name }) => name === device?.node);
  if (server && outlook(server.id).quorate === false) {
    yield warning(server.name, 'must not fail', {
      why: `the server of the quorum device is ${device?.guest}, which runs there, so the cluster would lose two votes and its quorum`,
      command:
        'corosync-qdevice-tool -s   # its server belongs on a machine outside of the cluster',
      needed: [server.name],
    });
  }
  if (isUsed(state)) {
    yield* problemsOfManager(state, outlook);
    yield* problemsOfGuests(state);
  }
  for (const node of nodes) yield* departure(node, state, outlook);
}

/** A node on which somebody works, and which might reboot next. */
function* departure(
  { name, state: mode }: ProxmoxNode,
  state: ProxmoxState,
  outlook: Outlook,
): Problems {
  if (!/^(maintenance|shutdown|restart)$/.test(mode)) return;
  const what = mode === 'maintenance' ? 'is in maintenance' : 'is shutting down';
  const details = { needed: 'others', later: 'warning' } as const;
  const failover = forecastOf(state, outlook).get(name);
  const stuck = state.guests
    .filter(({ id, node, running }) => running && node === name && failover?.get(id))
    .map(({ id }) => id);
  yield stuck[0] === undefined
    ? info(name, what, {
        command: 'ha-manager status',
        patience: 4 * HOUR_SECONDS,
        ...details,
      })
    : info(name, what, {
        why: `it waits for ${formatList(stuck)}, which cannot move`,
        command: stopFor(stuck[0]),
        patience: HOUR_SECONDS / 4,
        ...details,
      });
}

/** Many switch HA off where it has no guests. */
export const isUsed = ({ guests, queued = [] }: ProxmoxState): boolean =>
  guests.length > 0 || queued.length > 0;

function* problemsOfManager(state: ProxmoxState, outlook: Outlook): Problems {
  const { alive, disarmed, nodes } = state;
  if (!alive || disarmed) {
    const [why, command] = whyIdle(state);
    yield warning('HA', 'recovers nothing', { why, command, needed: 'others' });
  }
  const online = nodes.filter((node) => node.online);
  if (online.length > 1 && online.every(({ id }) => outlook(id).quorate === false)) {
    const why =
      'if one more node fails, quorum is lost, and nodes with guests reset themselves';
    yield warning('HA', 'is not ready for a failure', { why, command: 'pvecm status' });
  }
  // Nobody notices a dead LRM on a node without guests until some shall start there.
  for (const { name } of online.filter(({ lrm }) => !lrm)) {
    const why = 'the HA manager cannot start guests there';
    yield warning(name, 'has no LRM', { why, command: lrmStatus(name) });
  }
}

function* problemsOfGuests(state: ProxmoxState): Problems {
  const { alive, nodes, queued = [], outside = {} } = state;
  for (const { id, node, lock, running } of state.guests) {
    if (!lock || !running) continue;
    yield info(id, 'is locked', {
      why: `until the lock (${lock}) is gone, Proxmox VE does not move, stop or start it`,
      command: unlock(id, node),
      needed: [node],
    });
  }
  // Guests that somebody has just given to the HA manager.
  const command = 'ha-manager status';
  for (const guest of queued)
    yield problem(alive ? 'info' : 'warning', guest, 'waits for the HA manager', {
      command,
    });
  // "1 of 5 guests on node1 is in HA". Nobody recovers the others.
  const inside = countByNode(state.guests.filter(({ wanted }) => wanted === 'started'));
  for (const { name } of nodes.filter((node) => node.online && outside[node.name])) {
    const managed = inside[name] ?? 0;
    const all = managed + (outside[name] ?? 0);
    const share = managed === 0 ? 'no guest' : `${managed} of ${all} guests`;
    yield info(`${share} on ${name}`, 'is in HA', { command });
  }
}

/** What keeps the HA manager from recovering anything at all. */
function whyIdle({ master, disarmed, nodes }: ProxmoxState): [string, string] {
  if (disarmed)
    return [
      'HA is disarmed',
      'ha-manager crm-command arm-ha   # can start, stop and move guests',
    ];
  return nodes.some(({ name, online }) => name === master && online)
    ? [
        `the HA manager on ${master} does not work`,
        sh`ssh ${master} systemctl status pve-ha-crm`,
      ]
    : ['no node has an HA manager that works', 'systemctl status pve-ha-crm'];
}

/**
 * What happens to this node without quorum: it cannot know whether its guests run
 * elsewhere.
 */
export function watchdogOf(
  state: ProxmoxState | undefined,
  localId: number | undefined,
): string | undefined {
  const self = state?.nodes.find(({ id }) => id === localId);
  if (self === undefined) return undefined;
  const { name, atStake } = self;
  if (atStake !== undefined) {
    const guests = atStake > 0 ? ` with ${atStake} ${pluralize('guest', atStake)}` : '';
    return `After a minute without quorum or /etc/pve, ${name} resets itself${guests}`;
  }
  // It renews a lock in /etc/pve, which waits for Corosync without a limit.
  return state?.master === name && state.alive && !state.unguarded
    ? `The HA manager runs here, so ${name} resets itself if Corosync hangs for a minute`
    : 'HA is idle here, so no watchdog is armed';
}
