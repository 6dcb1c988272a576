// The settings of Corosync and the network with which one failure lasts longer than the
// watchdog of Proxmox VE HA waits, so that healthy nodes reset themselves.

import {
  getFailureDetectionSeconds,
  type RunningCorosyncConfig,
} from '../../../corosync/config.ts';
import type { CheckDefinition } from '../../../model/check.ts';
import { CheckList } from '../../../model/check-finder.ts';
import type { LocalInterfacesOfLink } from '../../../model/link.ts';
import { createProblem, type Problem } from '../../../model/problem.ts';
import { sh } from '../../../util/shell.ts';
import { MINUTE_SECONDS } from '../../../util/time.ts';
import { NO_STABLE_QUORUM_INHIBITORS } from '../../inhibitors.ts';
import { isHaArmed } from '../queries.ts';
import type { ProxmoxCheckInputs } from './inputs.ts';

/** The checks of settings with which the HA watchdog can reset a healthy node. */
export const watchdogChecks = new CheckList<ProxmoxCheckInputs>();

/**
 * The limit for the sum of the token and consensus timeouts with HA, from "Changing the Token
 * Coefficient" in the Proxmox VE Administration Guide.
 */
const MAX_FAILURE_DETECTION_SECONDS = 45;

/** Fails when Corosync needs so long to remove a failed node that the HA watchdog can expire. */
export const ProxmoxTokenTimeoutTooLong = watchdogChecks.define({
  id: 'ProxmoxTokenTimeoutTooLong',
  severity: 'warning',
  forSeconds: 15 * MINUTE_SECONDS,
  labels: [],
  summary: "Corosync's timeouts are too long for HA",
  impact:
    'If one node fails, the 60 s watchdog can reset the healthy nodes before Corosync has formed a new membership.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: {
    kind: 'none',
    because:
      'A node that shuts down cleanly tells the others, which then do not wait for the token timeout.',
  },
  needs: ['status', 'confirmedConfig'],
  find: ({ status, confirmedConfig }, check) =>
    isHaArmed(status) ? checkFailureDetectionTime(confirmedConfig, check) : [],
});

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

/** Fails when HA is armed, and all Corosync links of the local node use one slow LACP bond. */
export const ProxmoxSlowLacpBond = watchdogChecks.define({
  id: 'ProxmoxSlowLacpBond',
  severity: 'warning',
  forSeconds: 15 * MINUTE_SECONDS,
  labels: ['node', 'device'],
  summary: 'Corosync on {node} depends on slow LACP',
  impact:
    'If a port of {device} fails without losing its carrier, LACP needs 90 s to notice. The HA watchdog resets nodes after 60 s.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: {
    kind: 'none',
    because: 'The delay follows the failure of a port, and not a reboot.',
  },
  needs: ['status', 'linkInterfaces', 'localNodeName'],
  find: ({ status, linkInterfaces, localNodeName }, check) =>
    isHaArmed(status) ? checkLacpRate(linkInterfaces, localNodeName, check) : [],
});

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
