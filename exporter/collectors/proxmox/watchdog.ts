import { pluralize } from '../../util/text.ts';
import type { ProxmoxNode, ProxmoxState } from './state.ts';

const WATCHDOG_SECONDS = 60;

/** Returns after how long without quorum the watchdog resets the local node, if it is armed. */
export function getArmedWatchdogSeconds(
  { nodes }: ProxmoxState,
  localId: number | undefined,
): number | undefined {
  const localNode = nodes.find(({ id }) => id === localId);
  return localNode?.guestsUnderWatchdog === undefined ? undefined : WATCHDOG_SECONDS;
}

/**
 * Returns a sentence, without a final period, that tells the operator whether the watchdog
 * resets the local node when it loses quorum. A node without quorum cannot know whether its
 * guests already run elsewhere.
 */
export function explainWhetherWatchdogResetsNode(
  state: ProxmoxState | undefined,
  localId: number | undefined,
): string | undefined {
  const localNode = state?.nodes.find(({ id }) => id === localId);
  if (state === undefined || localNode === undefined) return undefined;
  const count = localNode.guestsUnderWatchdog;
  if (count !== undefined) {
    const load =
      count > 0 ? `${count} HA ${pluralize('guest', count)}` : 'an active LRM';
    return `${localNode.name} runs ${load}, and its watchdog resets it after 60 s without quorum or /etc/pve`;
  }
  // The HA manager renews a lock in /etc/pve, and that write waits for Corosync indefinitely.
  const hasManagerWatchdog =
    state.master === localNode.name &&
    state.isManagerActive &&
    !state.isManagerWatchdogReleased;
  if (hasManagerWatchdog)
    return 'This node runs the HA manager, and its watchdog resets it if Corosync hangs for 60 s';
  return `This node will not reset itself, because ${explainIdleWatchdog(state, localNode)}`;
}

/**
 * Returns a clause that says why a node's watchdog is not armed: HA is disarmed, the node
 * runs no HA guests, or its LRM is stopped. Guests can keep running on a node whose LRM has
 * released the watchdog.
 */
function explainIdleWatchdog({ disarmed }: ProxmoxState, node: ProxmoxNode): string {
  if (disarmed) return 'HA is disarmed';
  return node.isLrmActive ? 'it runs no HA guests' : 'pve-ha-lrm is stopped';
}
