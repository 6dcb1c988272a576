import {
  getConfigIfUpToDate,
  getFailureDetectionSeconds,
  getLocalNodeName,
} from '../../corosync/config.ts';
import type { CorosyncState } from '../../corosync/state.ts';
import { createProblem, type Problem } from '../../model/problem.ts';
import { sh } from '../../util/shell.ts';
import * as checks from './checks.ts';
import { isHaInUse } from './queries.ts';
import type { ProxmoxState } from './state.ts';

/**
 * The limit for the sum of the token and consensus timeouts with HA, from "Changing the Token
 * Coefficient" in the Proxmox VE Administration Guide.
 */
const MAX_FAILURE_DETECTION_SECONDS = 45;

/**
 * Reports the settings of Corosync and the network with which one failure lasts longer than
 * the watchdog of Proxmox VE HA waits, so that healthy nodes reset themselves.
 */
export function* findSettingsSlowerThanHaWatchdog(
  state: ProxmoxState,
  cluster: CorosyncState,
): Iterable<Problem> {
  if (!isHaInUse(state) || state.disarmed) return;
  yield* checkFailureDetectionTime(cluster);
  yield* checkLacpRate(cluster);
}

function* checkFailureDetectionTime(cluster: CorosyncState): Iterable<Problem> {
  const configuration = getConfigIfUpToDate(cluster);
  const totalSeconds = getFailureDetectionSeconds({ configuration });
  if (totalSeconds === undefined || totalSeconds <= MAX_FAILURE_DETECTION_SECONDS)
    return;
  yield createProblem(
    checks.ProxmoxTokenTimeoutTooLong,
    {},
    {
      cause: `the token timeout (${configuration?.tokenTimeoutSeconds} s) and the consensus timeout add up to ${totalSeconds} s. Proxmox VE allows ${MAX_FAILURE_DETECTION_SECONDS} s with HA`,
      command: 'corosync-cmapctl totem. runtime.config.totem.',
    },
  );
}

function* checkLacpRate(cluster: CorosyncState): Iterable<Problem> {
  const [first, ...others] = cluster.linkInterfaces ?? [];
  const bond = first?.slowLacpBond;
  // knet switches to a link that avoids the bond long before the watchdog expires.
  if (bond === undefined || others.some((each) => each.slowLacpBond !== bond)) return;
  yield createProblem(
    checks.ProxmoxSlowLacpBond,
    { node: getLocalNodeName(cluster), device: bond },
    {
      cause: `${bond} is an 802.3ad bond with lacp_rate slow, and no Corosync link avoids it`,
      command: sh`cat ${`/proc/net/bonding/${bond}`}`,
    },
  );
}
