/** The released phrases of problems that fire late or never, by helper situation. */
export const slowProblems: Record<string, readonly string[]> = {
  'pacemaker/maintenance': ['is in maintenance mode', 'does not fence'],
  'pacemaker/node-maintenance': [
    'is in maintenance',
    'could switch off both nodes',
    'has no recurring monitor',
  ],
  'pacemaker/blocked': ['is in standby', 'cannot fail over'],
  'pacemaker/promoting': ['is starting'],
  'proxmox/restricted': ['cannot fail over', 'waits for the HA manager', 'is locked'],
  'proxmox/broken': ['is starting', 'is in maintenance', 'is shutting down'],
  'drbd/8.4-syncing-part': ['is not up to date'],
};
