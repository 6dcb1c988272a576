import type { CephDecision } from './ceph.ts';

/** A reason not to approve a reboot, or not to release the reboot lock. */
export interface Refusal {
  /** One or more sentences for the operator. */
  readonly reason: string;
  /** Waiting is known not to help: the operator has to change something first. */
  readonly permanent?: boolean | undefined;
}

/** A question whether a node may reboot. */
export interface RebootRequest {
  /** A name in Corosync, Pacemaker or Proxmox VE. The default is the local node. */
  readonly node?: string | undefined;
  /** Run the same checks, but do not acquire the reboot lock. */
  readonly dryRun?: boolean | undefined;
  /** Ceph's answer about the local daemons. Only the control socket may supply it. */
  readonly ceph?: CephDecision | undefined;
}

/** The answer to a `RebootRequest`. It is also the body of /api/v1/may-reboot. */
export interface RebootAnswer {
  readonly yes: boolean;
  /** In an approval, each further line is a command that the operator must run first. */
  readonly reason: string;
  /** In a refusal: waiting is known not to help. */
  readonly permanent?: boolean | undefined;
  /** In some permanent refusals: the steps to reboot the node anyway. */
  readonly procedure?: readonly string[] | undefined;
  /** How many running Proxmox VE guests outside HA stop with the node. */
  readonly unmanagedGuests?: number | undefined;
  /** What the answer says nothing about. Exporters before 0.7.0 omit it. */
  readonly notChecked?: readonly string[] | undefined;
  /** This is the answer to a dry run, so it comes without the lock. */
  readonly dryRun?: boolean | undefined;
  /** When the lock that was acquired expires, in the format of RFC 3339. */
  readonly lockExpiresAt?: string | undefined;
}

/** The outcome of `may-reboot --release`. */
export interface ReleaseResult {
  /** The lock is free now, or is at least not held by the node that was named. */
  readonly yes: boolean;
  readonly reason: string;
}
