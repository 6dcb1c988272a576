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
    reason: 'A critical problem is exported by every node that knows of it.',
    scenario: /^proxmox\/fencing$/,
    path: /^metrics\.corosync_health_check(_info)?\{.*check="ProxmoxGuestDown",.*guest="ct:102"/,
  },
  {
    reason: 'The cause of a split brain no longer says since when the data differs.',
    scenario: /^drbd\/8\.4-split-brain$/,
    path: /\[alert \["DrbdNoCompleteCopy",.*\]\.cause$|_sent_bytes_total\{kind="history"\}$/,
  },
];

/** Whether a difference from the release at this path is intended. */
export const isIntendedChange = (scenario: string, path: string): boolean =>
  intendedChanges.some((each) => each.scenario.test(scenario) && each.path.test(path));
