import { setTimeout as sleep } from 'node:timers/promises';
import { NOT_READY_AFTER_MS } from '../../corosync/liveness.ts';
import type { ClusterState } from '../../health/state.ts';
import type { ClusterMonitor } from '../../monitor/cluster-monitor.ts';

const RETRY_INTERVAL_MS = 500;
/** The last attempt to connect must come after the refusal has lasted long enough. */
const MAX_WAIT_MS = NOT_READY_AFTER_MS + 3_000;

/**
 * Reads the cluster. Every start of Corosync refuses clients briefly, so after a refusal, this
 * waits until the start has finished, or has taken too long for an ordinary one.
 */
export async function readClusterAfterStart(
  createMonitor: () => Promise<ClusterMonitor>,
): Promise<ClusterState> {
  const monitor = await createMonitor();
  let state = await monitor.read();
  if (state.up || !wasToldToTryAgain(state)) return state;
  const deadline = performance.now() + MAX_WAIT_MS;
  while (state.outage === 'stopped' && performance.now() < deadline) {
    await sleep(RETRY_INTERVAL_MS);
    state = await monitor.read();
  }
  // The first monitor has counted the refusals as failed calls.
  return state.outage === 'notReady' ? state : (await createMonitor()).read();
}

const wasToldToTryAgain = ({ connectionStats }: ClusterState): boolean =>
  Object.values(connectionStats.quorum.callErrors).some(
    (countsByCode) => 'CS_ERR_TRY_AGAIN' in countsByCode,
  );
