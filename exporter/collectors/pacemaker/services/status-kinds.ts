import type { NextStep } from '../../../model/next-step.ts';

/**
 * The possible conditions of a Pacemaker service, such as stopped, starting or ready to fail
 * over. The condition determines the text on the status page, and which health check fails.
 */
export type ServiceStatusKind =
  // The service is unavailable or at risk now.
  | 'duplicate'
  | 'stopped'
  | 'blocked'
  | 'failed'
  | 'partial'
  | 'unpromoted'
  // One instance has failed, and another one serves the clients.
  | 'degraded'
  // Pacemaker is working on it.
  | 'starting'
  | 'moving'
  // It is intentionally not serving.
  | 'disabled'
  | 'stoppedIntentionally'
  | 'unpromotedIntentionally'
  // It is running, and the kind says whether it could fail over.
  | 'ready'
  | 'notReady'
  | 'pinned'
  | 'failoverUnknown'
  // The scheduler would fail it over, but a replica does not replicate, or its layout cannot be judged.
  | 'lacksReplica'
  | 'unjudged';

/**
 * The condition of a Pacemaker service (a group, bundle or single resource), with the reason
 * for it and a suggested command.
 */
export interface PacemakerServiceStatus {
  readonly kind: ServiceStatusKind;
  /** The node whose failure the service would not, or might not, survive. */
  readonly node?: string;
  /** For the kind `pinned`, the nodes without which the service would be down. */
  readonly pinnedNodes?: readonly string[];
  /** Why the service is in this condition, as a clause without a final period. */
  readonly cause?: string;
  readonly command?: NextStep;
  /** The ID of the fence device that is unusable, and so prevents a failover. */
  readonly device?: string | undefined;
  /**
   * True if the service has unmanaged members, but also a managed member with a fault that
   * they do not explain. The longer alert delay for unmanaged resources then does not apply.
   */
  readonly hasManagedFault?: boolean;
  /** Pacemaker is recovering from a failed operation, which a reboot could disturb. */
  readonly isRetrying?: boolean;
  /** For the kinds `starting` and `moving`: an instance of the clone has also failed. */
  readonly isDegraded?: boolean;
  /** For the kind `notReady`: the cause can end without the operator. */
  readonly mayPass?: boolean | undefined;
  /** For the kind `failoverUnknown`: the cause is that no exporter reports from its node. */
  readonly lacksPeerReport?: boolean;
  /** For the kind `failoverUnknown`: the only doubt is whether the other nodes would keep quorum. */
  readonly isQuorumUnknown?: boolean | undefined;
  /** For the kind `failoverUnknown`, if waiting does not help: what makes a reboot possible. */
  readonly rebootNextStep?: string;
}
