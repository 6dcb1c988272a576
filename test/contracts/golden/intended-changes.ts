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
    reason: 'A failure is dated at its end, and operations follow their call numbers',
    scenario:
      /pacemaker\/(on broken DRBD|stopped|failed|blocked|edited|rich)|^helpers\/stopped$/,
    path: /^state\.changes\[\d+\]\.(time|kind|resource|node|reason)$/,
  },
  {
    reason: 'Fencing events are sent to peers',
    scenario: /^pacemaker\/edited$/,
    path: /^state\.views\.1\.news\[1[234]\]/,
  },
  {
    reason: 'The history has format 3, in which resource events have further keys',
    scenario: /./,
    path: /^history\[header\]\.format$|^(history|report\.news)\[.*\]\.(call|service|task|durationMs)$/,
  },
  {
    reason: 'The history is sent only while another exporter can receive it',
    scenario:
      /^(\w+\/quorum lost|corosync\/(stopped|frozen|two nodes without fencing))$/,
    path: /^report\.(stays|news)\[/,
  },
  {
    reason:
      'The cause of a lost quorum begins with the missing nodes, and fits the resource manager',
    scenario: /\/quorum lost$/,
    path: /^metrics\.corosync_health_check_info\{.*check="CorosyncNodeWithoutQuorum"/,
  },
  {
    reason: 'The cause and the next step for an absent node follow from the evidence',
    scenario:
      /^(corosync\/(node |two nodes|overrides)|proxmox\/node is fenced|upgrade\/)/,
    path: /^metrics\.corosync_health_check_info\{.*check="Corosync(NodeMissing|NodeVanished|OneVoteFromQuorumLoss)"/,
  },
  {
    reason:
      'An exit of Corosync is dated when it happened, and not at the last heartbeat',
    scenario: /^corosync\/restarted$/,
    path: /^state\.changes\[[23]\]\./,
  },
  {
    reason: 'Departures and membership records carry further evidence',
    scenario: /./,
    path: /^(history|report\.stays|state\.changes)\[.*\.(journal|evidence|watchdog|approved)$/,
  },
  {
    reason: 'The success of the health checks and of the history is exported too',
    scenario: /./,
    path: /^metrics\.corosync_exporter_collector_success\{collector="(health|history)"\}$/,
  },
  {
    reason: 'An answer over HTTP lists the files of Corosync that it could not check',
    scenario: /^lock\//,
    path: /^responses\[\d+\]\.body\.notChecked\[[45]\]$/,
  },
];

/** Whether a difference from the release at this path is intended. */
export const isIntendedChange = (scenario: string, path: string): boolean =>
  intendedChanges.some((each) => each.scenario.test(scenario) && each.path.test(path));
