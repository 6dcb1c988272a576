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
    reason: 'Pacemaker problems that lacked a cause or a next step now have both',
    scenario: /pacemaker/,
    path: /^(state\.alerts|problems)\[\S+ (might not fail over\]\.command|is in (standby|maintenance|maintenance mode)\]\.why)$/,
  },
  {
    reason: 'Proxmox VE problems that lacked a cause or a next step now have both',
    scenario: /proxmox/,
    path: /^(state\.alerts|problems)\[((vm|ct):\d+ cannot fail over\]\.command|.* (waits for the HA manager|is in maintenance)\]\.why)$/,
  },
  {
    reason: 'Corosync problems that had no cause now have one',
    scenario: /./,
    path: /^state\.alerts\[(Link \d between .* is down|Ring \d is faulty|\S+ is missing|\S+ has no vote from the quorum device|Corosync has failed to reload corosync\.conf)\]\.why$/,
  },
  {
    reason: 'DrbdDown had no cause',
    scenario: /^helpers\/stopped/,
    path: /^(state\.alerts|problems)\[DRBD on node1 does not answer\]\.why$/,
  },
  {
    reason:
      'The last state of the SBD devices was exported after the helper had stopped',
    scenario: /^helpers\/stopped/,
    path: /^(metrics\.sbd_device_up\{|state\.sbd$)|does not answer sbd/,
  },
  {
    reason: 'A crash was dated after the return of the node, at a ring of its new boot',
    scenario: /^upgrade\/report of 0\.6\.0/,
    path: /^(state\.changes\[[01]\]\.|state\.moves\[1\]\.(lastLoss|lossAge)$|metrics\.corosync_membership_node_(last_loss_timestamp|loss_age)_seconds\{node="node2")/,
  },
  {
    reason: 'A node whose LRM is stopped or restarting does not wait for its guests',
    scenario: /^proxmox\/(broken|guests break)/,
    path: /^problems\[node2 is shutting down\]\.patience$/,
  },
  {
    reason: 'The history is sent only while another exporter can receive it',
    scenario:
      /^(\w+\/quorum lost|corosync\/(stopped|frozen|two nodes without fencing))$/,
    path: /^report\.(stays|news)\[/,
  },
];

/** Whether a difference from the release at this path is intended. */
export const isIntendedChange = (scenario: string, path: string): boolean =>
  intendedChanges.some((each) => each.scenario.test(scenario) && each.path.test(path));
