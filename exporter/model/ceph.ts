import { isString, isStringList } from '../util/validate.ts';

/** The types of Ceph daemons that serve a Ceph cluster. Gateways are clients. */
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
export interface CephDecision {
  /** The names of the daemons that the question was about, such as `osd.0`. */
  readonly daemons: readonly string[];
  /** Why they must not stop, in full sentences. Undefined if Ceph agrees. */
  readonly refusal?: string | undefined;
}

/** Returns the name by which Ceph knows a daemon, such as `osd.0`. */
export const formatCephDaemon = ({ type, id }: CephDaemon): string => `${type}.${id}`;

/** Whether a value from the control socket is a `CephDecision`. */
export function isCephDecision(value: unknown): value is CephDecision {
  const { daemons, refusal } = Object(value);
  return isStringList(daemons) && (refusal === undefined || isString(refusal));
}
