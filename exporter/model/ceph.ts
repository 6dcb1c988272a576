import { isString, isStringList } from '../util/validate.ts';

/**
 * The Ceph daemon types that are checked before a reboot. Gateways are not listed, because
 * they are clients of the Ceph cluster.
 */
export const CEPH_DAEMON_TYPES = ['mgr', 'mds', 'mon', 'osd'] as const;

/** One of `CEPH_DAEMON_TYPES`. */
export type CephDaemonType = (typeof CEPH_DAEMON_TYPES)[number];

/** A running Ceph daemon. */
export interface CephDaemon {
  readonly type: CephDaemonType;
  /** A number for an OSD, and usually the host name for the other types. */
  readonly id: string;
}

/** Ceph's answer to whether the daemons of the local node can stop. */
export interface CephOkToStopResult {
  /**
   * The names of the local Ceph daemons that were checked for whether they can stop, such as
   * `osd.0`.
   */
  readonly daemons: readonly string[];
  /**
   * Why the local Ceph daemons must not stop, in full sentences. Undefined if Ceph allows
   * them to stop.
   */
  readonly refusal?: string | undefined;
  /** With a refusal: Ceph could not be asked, or its answer was not understood. */
  readonly isUnknown?: boolean | undefined;
  /** With a refusal: waiting will not help. */
  readonly isPermanent?: boolean | undefined;
  /** With a refusal: the way out. */
  readonly nextStep?: string | undefined;
}

/** Returns the name by which Ceph knows a daemon, such as `osd.0`. */
export const formatCephDaemon = ({ type, id }: CephDaemon): string => `${type}.${id}`;

/** Whether a value from the control socket is a `CephOkToStopResult`. */
export function isCephOkToStopResult(value: unknown): value is CephOkToStopResult {
  const { daemons, refusal = '', nextStep = '' } = Object(value);
  return isStringList(daemons) && isString(refusal) && isString(nextStep);
}
