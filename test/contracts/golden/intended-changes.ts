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
    reason: 'The deprecated name of pacemaker_resource_failcount is deleted',
    scenario: /./,
    path: /^(types|metrics)\.pacemaker_resource_fail_count\b/,
  },
  {
    reason: 'Two volumes that shared a phrase are two problems',
    scenario: /^drbd\/9-fresh$/,
    path: /^metrics\.corosync_exporter_(problem|alert)\{.*"critical"/,
  },
  {
    reason: 'The alert timers of 1.5.0 start again',
    scenario: /^upgrade\/state files of 1\.5\.0$/,
    path: /^(metrics\.corosync_(health_check|exporter_alert)|api\.status\.checks\[\d\]\.(alert|since)$)/,
  },
  {
    reason: 'A failure has no exit reason by default, and another next step',
    scenario: /^pacemaker\/blocked/,
    path: /^metrics\.(pacemaker_resource_last_failure_timestamp_seconds|corosync_exporter_sent_bytes_total)/,
  },
  {
    reason: 'The requester announces that the lock was granted',
    scenario: /^lock\/granted$/,
    path: /^(lock\[2\]|metrics\.corosync_exporter_sent_(messages|bytes)_total\{kind="lock")/,
  },
  {
    reason: "A peer's request shows as a lock only once it can no longer be refused",
    scenario: /^lock\/(held|released) by a peer$/,
    path: /^(metrics\.corosync_exporter_reboot_lock_expiry|api\.status\.(rebootLock|checks\[0\]$))/,
  },
  {
    reason: 'A DRBD primary that the majority has left is not known to be up to date',
    scenario: /^drbd\/9-primary-without-quorum$/,
    path: /^(metrics\.(drbd_copy_up_to_date|corosync_exporter_(problem|alert)\{.*"warning"|corosync_health_check.*"DrbdCopyOld".*node="node1")|api\.status\.checks\[[1-3]\])/,
  },
  {
    reason: 'An overlap is what Pacemaker has found',
    scenario: /^pacemaker\/edited$/,
    path: /^api\.history\.incidents\[1\]\.title$/,
  },
  {
    reason: 'A crash is called probable',
    scenario: /^upgrade\//,
    path: /^api\.history\.incidents\[1\]\.title$/,
  },
  {
    reason: 'An answer also lists a Ceph that is not visible as not checked',
    scenario: /^lock\//,
    path: /^responses\[\d+\]\.body\.notChecked\[3\]$/,
  },
  {
    // The recording precedes the first transition, in which Pacemaker starts both.
    reason: 'Members with target-role=Started are wanted, also in a stopped group',
    scenario: /^pacemaker\/disabled-group$/,
    path: /^(metrics\.(pacemaker_resource_condition.*"(fs|vip)"|corosync_(health_check|exporter_(problem|alert|sent_bytes_total)))|api\.(status\.(health|services|checks)|history\.incidents))/,
  },
];

/** Whether a difference from the release at this path is intended. */
export const isIntendedChange = (scenario: string, path: string): boolean =>
  intendedChanges.some((each) => each.scenario.test(scenario) && each.path.test(path));
