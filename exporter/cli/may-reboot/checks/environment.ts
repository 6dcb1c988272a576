/**
 * The environment of the checks, and of Pacemaker's tools. Nothing comes from the caller, whose
 * `PATH` could lead to another user's programs, and whose `CIB_file` would hide the cluster.
 */
export const CLEAN_ENVIRONMENT = {
  PATH: '/usr/sbin:/usr/bin:/sbin:/bin',
  HOME: '/root',
  LC_ALL: 'C',
} as const;
