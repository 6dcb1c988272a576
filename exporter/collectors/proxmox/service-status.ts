import type { ServiceStatus } from '../../model/service.ts';
import { sh } from '../../util/shell.ts';
import { giveUp } from './recovery.ts';
import type { Guest, ProxmoxNode, ProxmoxState, Reason } from './state.ts';

/**
 * How a guest is, or would be after a failure of its node. `failover` says why it would
 * not run again.
 */
export function fateOf(
  guest: Guest,
  { nodes, disarmed }: Pick<ProxmoxState, 'nodes' | 'disarmed'>,
  failover: Reason | undefined,
): ServiceStatus {
  const host = nodes.find(({ name }) => name === guest.node);
  // As after somebody has deleted the folder of a node. When the HA manager wants to
  // move such a guest, it fails each time, and does nothing for the others.
  if (guest.condition === 'deleted' && guest.wanted !== 'disabled')
    return down([
      'its configuration is gone, which can stop the HA manager',
      `${sh`ha-manager remove ${guest.id}`}   # if nobody needs it any more`,
    ]);
  if (guest.wanted !== 'started') return { level: 'off', text: guest.wanted };
  if (guest.state === 'error' && !guest.running)
    return { ...down(errorOf(guest)), text: 'in error' };
  if (!host?.online || guest.state === 'fence')
    return down(absence(guest, host, failover));
  if (guest.running) return forecast(guest, failover);
  const isLeftAlone = disarmed || /^(freeze|recovery)$/.test(guest.state);
  return isLeftAlone && failover ? down(failover) : outage(guest, host);
}

const down = ([why, command = 'ha-manager status']: Reason): ServiceStatus => ({
  level: 'bad',
  text: 'down',
  reason: why,
  command,
  // After a node has crashed, its guests are away for up to four minutes.
  forSeconds: 300,
});

function forecast({ id, node }: Guest, failover: Reason | undefined): ServiceStatus {
  if (failover === undefined) return { level: 'good', text: 'would run again' };
  const [why, command, kind] = failover;
  if (kind === 'wanted')
    return {
      level: 'off',
      text: 'meant for one node',
      reason: why,
      command: stopFor(id),
      stopCommand: stopFor(id),
    };
  if (kind === 'unknown') return { level: 'unknown', text: why, command };
  return { level: 'warning', text: 'would not run again', node, reason: why, command };
}

/** It never leaves by itself, so a maintenance of its node would wait for it. */
export const stopFor = (id: string): string =>
  sh`ha-manager set ${id} --state stopped   # stops it, so that its node can go. Afterwards: --state started`;

/** What the others do is known only if they can do something. */
function absence(
  { node }: Guest,
  host: ProxmoxNode | undefined,
  failover: Reason | undefined,
): Reason {
  const loss = `${node} is ${host?.online ? 'being fenced' : 'gone'}`;
  const [obstacle, command] = failover ?? [];
  if (obstacle) return [`${loss}, and ${obstacle}`, command];
  return [`${loss}, and others take over its guests within four minutes`];
}

/** Why it does not run, although its node is there. */
function outage(guest: Guest, host: ProxmoxNode): ServiceStatus {
  const { state, node, target } = guest;
  const stuck = pauseOf(guest);
  if (stuck) return down(stuck);
  if (state === 'recovery') return down(['the HA manager looks for a node']);
  if (!host.lrm) return down([`no LRM runs on ${node}`, lrmStatus(node)]);
  const isMoving =
    (state === 'migrate' || state === 'relocate') && target !== undefined;
  if (isMoving)
    return {
      ...down([`it is shut down while it moves to ${target}`]),
      level: 'warning',
    };
  return {
    ...down([`it is being started on ${target ?? node}`]),
    level: 'warning',
    text: 'starting',
  };
}

/** QEMU still runs, and the guest does not. */
function pauseOf({ id, node, condition = '' }: Guest): Reason | undefined {
  const vm = id.replace('vm:', '');
  if (condition === 'io-error')
    return [
      'it is paused, because its disk has failed or is full',
      `${sh`ssh ${node} qm resume ${vm}`}   # it goes on if its storage works again`,
    ];
  return /^(internal-error|guest-panicked)$/.test(condition)
    ? [
        `it has crashed (${condition})`,
        `${sh`ssh ${node} qm reset ${vm}`}   # restarts it`,
      ]
    : undefined;
}

/** It can have been moved to a node without its disk. There, it would fail again. */
function errorOf({ id, node, ties }: Guest): Reason {
  const [why, command] = giveUp(id);
  const [cause, next] = ties.find(({ everywhere }) => everywhere)?.reason ?? [];
  if (cause) return [`${why}, and ${cause}`, next];
  return ties.some((tie) => !tie.not && !tie.nodes.includes(node))
    ? [
        `${why}. Has ${node} all that it needs? Otherwise it has to go back to its old node`,
        sh`ssh ${node} journalctl -u pve-ha-lrm --since -1h`,
      ]
    : [why, command];
}

export const lrmStatus = (node: string): string =>
  sh`ssh ${node} systemctl status pve-ha-lrm`;
