import type { CephOkToStopResult } from './ceph.ts';

/** A reason not to approve a reboot, or not to release the reboot lock. */
export interface RebootRefusal {
  /** One or more sentences for the operator. */
  readonly reason: string;
  /** Waiting is known not to help: the operator has to change something first. */
  readonly permanent?: boolean | undefined;
}

/** A question whether a node may reboot. */
export interface RebootRequest {
  /**
   * The name of the node to reboot, as Corosync, Pacemaker or Proxmox VE knows it. The
   * default is the local node.
   */
  readonly node?: string | undefined;
  /** Whether to only check that the node may reboot, without acquiring the reboot lock. */
  readonly dryRun?: boolean | undefined;
  /**
   * Ceph's answer to whether the Ceph daemons on the local node can stop. It is accepted only
   * from the CLI, through the exporter's control socket.
   */
  readonly ceph?: CephOkToStopResult | undefined;
}

/** The answer to a `RebootRequest`. It is also the body of /api/v1/may-reboot. */
export interface RebootAnswer {
  readonly yes: boolean;
  /**
   * The explanation for the operator. In an approval, each line after the first is a command
   * that the operator must run before the reboot.
   */
  readonly reason: string;
  /** In a refusal: waiting is known not to help. */
  readonly permanent?: boolean | undefined;
  /** In some permanent refusals: the steps to reboot the node anyway. */
  readonly procedure?: readonly string[] | undefined;
  /** How many running Proxmox VE guests outside HA stop with the node. */
  readonly unmanagedGuests?: number | undefined;
  /**
   * The risks that the reboot check did not cover, such as "whether the node will boot
   * again". Exporters before 0.7.0 omit this field.
   */
  readonly notChecked?: readonly string[] | undefined;
  /** This is the answer to a dry run, so it comes without the lock. */
  readonly dryRun?: boolean | undefined;
  /** When the lock that was acquired expires, in the format of RFC 3339. */
  readonly lockExpiresAt?: string | undefined;
}

/** The outcome of `may-reboot --release`. */
export interface LockReleaseResult {
  /** The lock is free now, or is at least not held by the node that was named. */
  readonly yes: boolean;
  readonly reason: string;
}
