import {
  getFailureDetectionSeconds,
  type RunningCorosyncConfig,
} from '../../../corosync/config.ts';
import type { CheckDefinition } from '../../../model/check.ts';
import type { LocalInterfacesOfLink } from '../../../model/link.ts';
import { createProblem, type Problem } from '../../../model/problem.ts';
import { sh } from '../../../util/shell.ts';

// The settings of Corosync and the network with which one failure lasts longer than the
// watchdog of Proxmox VE HA waits, so that healthy nodes reset themselves.

/**
 * The limit for the sum of the token and consensus timeouts with HA, from "Changing the Token
 * Coefficient" in the Proxmox VE Administration Guide.
 */
const MAX_FAILURE_DETECTION_SECONDS = 45;

/** Reports that Corosync needs too long to remove a failed node. */
export function* checkFailureDetectionTime(
  configuration: RunningCorosyncConfig,
  check: CheckDefinition<never>,
): Iterable<Problem> {
  const totalSeconds = getFailureDetectionSeconds({ configuration });
  if (totalSeconds === undefined || totalSeconds <= MAX_FAILURE_DETECTION_SECONDS)
    return;
  yield createProblem(
    check,
    {},
    {
      cause: `the token timeout (${configuration.tokenTimeoutSeconds} s) and the consensus timeout add up to ${totalSeconds} s. Proxmox VE allows ${MAX_FAILURE_DETECTION_SECONDS} s with HA`,
      command: 'corosync-cmapctl totem. runtime.config.totem.',
    },
  );
}

/** Reports that all links of the local node use one slow LACP bond. */
export function* checkLacpRate(
  [first, ...others]: readonly LocalInterfacesOfLink[],
  node: string,
  check: CheckDefinition<'node' | 'device'>,
): Iterable<Problem> {
  const bond = first?.slowLacpBond;
  // knet switches to a link that avoids the bond long before the watchdog expires.
  if (bond === undefined || others.some((each) => each.slowLacpBond !== bond)) return;
  yield createProblem(
    check,
    { node, device: bond },
    {
      cause: `${bond} is an 802.3ad bond with lacp_rate slow, and no Corosync link avoids it`,
      command: sh`cat ${`/proc/net/bonding/${bond}`}`,
    },
  );
}
