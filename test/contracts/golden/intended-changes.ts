/** Released output that a later version changes on purpose. */
interface IntendedChange {
  readonly reason: string;
  /** Matches the names of the affected scenarios. */
  readonly scenario: RegExp;
  /** Matches the paths that a failing test prints. Keep it as narrow as possible. */
  readonly path: RegExp;
}

/** Each entry needs a line in the changelog, and a test of the new behavior. */
const intendedChanges: readonly IntendedChange[] = [
  {
    reason:
      'A cause names a stop of Corosync, a fault of the own network and a coming reset',
    scenario: /\/(node is stopped|quorum lost|two nodes without fencing)$/,
    path: /^metrics\.corosync_health_check_info\{.*check="Corosync(NodeMissing|NodeWithoutQuorum|OneVoteFromQuorumLoss)"/,
  },
  {
    reason: 'The cause begins with the return of the node',
    scenario: /^(corosync\/node fails and reboots|upgrade\/)/,
    path: /^metrics\.corosync_health_check_info\{.*check="CorosyncNodeVanished"/,
  },
  {
    reason: 'CorosyncNodeVanished ends seven minutes after the return',
    scenario: /^upgrade\/(state files|report) /,
    path: /about="node3".*problem="vanished"|\[node3 vanished\]$/,
  },
  {
    reason: 'A node knows its name without Corosync',
    scenario: /^corosync\/access denied$/,
    path: /does not answer the exporter|check="CorosyncDown"/,
  },
  {
    reason: 'A clean stop has the time of the next start',
    scenario: /^corosync\/restarted$/,
    path: /^state\.changes\[2\]\.evidence$/,
  },
  {
    reason: 'A service that is down blocks the reboot of the nodes that could run it',
    scenario: /^pacemaker\/stopped$/,
    path: /^(state\.alerts|problems)\[banned is down\]\.needed/,
  },
];

/** Whether a difference from the release at this path is intended. */
export const isIntendedChange = (scenario: string, path: string): boolean =>
  intendedChanges.some((each) => each.scenario.test(scenario) && each.path.test(path));
