import type { NextStep } from './next-step.ts';
import type { OperatorEvent } from './operator-event.ts';

/**
 * What Pacemaker or the Proxmox VE HA manager runs, and how it behaves without quorum,
 * in a form that is common to both. Nodes have the resource manager's own names.
 */
export interface ResourceManagerState {
  /** The managed services, in any order. */
  readonly services: readonly HaService[];
  readonly nodes: readonly ResourceManagerNode[];
  /** Services keep running, and are recovered, without quorum. */
  readonly ignoresQuorum?: boolean;
  /** One sentence on what a loss of quorum does to the services of the local node. */
  readonly quorumLossEffect?: string | undefined;
  /** Without quorum: one sentence on how to regain it without the missing nodes. */
  readonly quorumWayOut?: string | undefined;
  /** The resource manager never fences a node. */
  readonly fencingDisabled?: boolean;
  /** One sentence on what the local watchdog does without quorum. */
  readonly watchdog?: string | undefined;
  /** After how long without quorum the watchdog resets the local node. Undefined if it does not. */
  readonly watchdogSeconds?: number | undefined;
}

/** A node that a resource manager can run services on. */
export interface ResourceManagerNode {
  /** Corosync's node ID. A Pacemaker remote node has none. */
  readonly id?: number | undefined;
  readonly name: string;
  /** Why the node accepts no services, such as `standby`. */
  readonly note?: string;
}

/** A unit of failover: a Proxmox VE guest, or a Pacemaker group, bundle or resource. */
export interface HaService {
  /** The name of the service, as the only element. */
  readonly names: readonly string[];
  readonly parts: readonly HaServiceResource[];
  /** The nodes on which the service is active. */
  readonly nodes: readonly string[];
  /** The nodes on which it is promoted. */
  readonly promoted?: readonly string[];
  /**
   * The nodes that the operator has pinned the service to, so that it is down while one of
   * them is. A node with only a replica of the service is not among them.
   */
  readonly pinnedNodes?: readonly string[] | undefined;
  /** The service is a clone that runs on every available node. */
  readonly everywhere?: boolean;
  /** The DRBD resources that hold its data, as far as they are known. */
  readonly drbdResources?: readonly string[] | undefined;
  readonly status: HaServiceStatus;
}

/** One resource of a service, such as a member of a Pacemaker group. */
export interface HaServiceResource {
  readonly id: string;
  /**
   * The kind of event after which the resource serves clients again, which ends its downtime.
   * Undefined for a clone, whose other instances keep serving.
   */
  readonly recoveryEvent?: 'started' | 'promoted' | undefined;
  /** Several instances are promoted at once, and any of them serves the clients. */
  readonly hasSeveralPrimaries?: boolean;
  /** The resource should be serving clients, but is not. */
  readonly isUnavailable: boolean;
  /** For a clone without promotion: whether any instance works. Undefined until that is confirmed. */
  readonly cloneState?: 'serving' | 'down' | undefined;
  /** For a clone without promotion: the nodes whose instance has neither failed nor begun to stop. */
  readonly workingNodes?: readonly string[];
}

/**
 * Whether a running service would start on another node if its node failed. `pinned`: the
 * operator has restricted it to one node on purpose.
 */
export type FailoverReadiness = 'ready' | 'notReady' | 'pinned' | 'unknown';

/** The health of a service now, and whether it could fail over. */
export interface HaServiceStatus {
  /**
   * `bad`: the service is down. `warning`: it is starting, or cannot fail over. `off`: the
   * operator has stopped it, or pinned it to one node.
   */
  readonly level: 'bad' | 'warning' | 'unknown' | 'good' | 'off';
  /** The status in a few words that follow the service's name, such as "can fail over". */
  readonly text: string;
  /** Set only while the service is running. `level` and `text` then describe its failover. */
  readonly failover?: FailoverReadiness;
  /** For a running service: which members are stopped on purpose, such as "app is disabled". */
  readonly note?: string | undefined;
  /** Qualifies "can fail over": what that prediction does not cover. */
  readonly failoverNote?: string | undefined;
  /** The node whose failure the service would not survive. */
  readonly node?: string;
  /** Why the service has this status, as a clause without a final period. */
  readonly cause?: string | undefined;
  readonly command?: NextStep | undefined;
  /** The command that the operator must run before the service's node can reboot. */
  readonly stopCommand?: string | undefined;
  readonly forSeconds?: number | undefined;
}

/** Why some resources would not start elsewhere if their node failed. */
export interface FailoverBlocker {
  readonly resources: readonly string[];
  /** Why the resources would not start on another node, as a clause without a final period. */
  readonly cause: string;
  readonly command: NextStep;
  /** The fence device that would not work. */
  readonly fenceDevice?: string | undefined;
  /** The operator has pinned the resources to this node on purpose. */
  readonly isIntentional?: boolean | undefined;
  /** The obstacle is uncertain: the search for its cause has timed out, or the votes are unknown. */
  readonly isCauseUnknown?: boolean | undefined;
  /** The only doubt is whether the other nodes would keep quorum. */
  readonly isQuorumUnknown?: boolean | undefined;
  /** The cause can end without the operator, as when a replica catches up. */
  readonly mayPass?: boolean | undefined;
}

/** An event that a resource manager recorded, or a change between two of its snapshots. */
export type ResourceManagerEvent = { readonly time: number; readonly node: string } & (
  | {
      readonly kind: 'started' | 'promoted' | 'demoted' | 'stopped';
      readonly resource: string;
      /** The service that needed this start or promotion to serve its clients. */
      readonly service?: string | undefined;
      /** Pacemaker's number for the operation, which increases on each node. */
      readonly call?: number | undefined;
    }
  | {
      readonly kind: 'failed';
      readonly resource: string;
      /** The exit reason of the resource agent. */
      readonly reason: string;
      /** The kind of operation that failed, such as `monitor` or `stop`. Only Pacemaker has it. */
      readonly task?: string | undefined;
      /**
       * How long the operation ran, unless it is a recurring one. Pacemaker and the history file
       * date it at its beginning, and the timeline at its end.
       */
      readonly durationMs?: number | undefined;
      readonly call?: number | undefined;
      /** The operation has `on-fail=fence`, and Pacemaker has scheduled the node for fencing. */
      readonly causesFencing?: boolean | undefined;
    }
  /** A resource that may run on one node only was also active on `other`. */
  | { readonly kind: 'duplicate'; readonly resource: string; readonly other: string }
  | {
      readonly kind: 'fenced' | 'fencingFailed';
      readonly by: string;
      /** The node on which a program such as stonith_admin asked for the fencing. */
      readonly requestedOn?: string | undefined;
      /** The fencing was requested through the node attribute `terminate`. */
      readonly wasTerminateSet?: boolean | undefined;
      /** A program such as dlm_controld asked for it. That is never shown as the reason. */
      readonly wasRequestedByLibrary?: boolean | undefined;
    }
  /** Any other event, with its own text. `importance` has the scale of `describeEvent()`. */
  | {
      readonly kind: 'note';
      readonly text: string;
      readonly importance: number;
      readonly detail?: string;
      /**
       * The `text` of an earlier `note` event whose condition this event ends. Both are then
       * shown in the same incident, however far apart they are.
       */
      readonly ends?: string;
    }
);

/** A change of which the resource manager keeps no record. It is dated by the local clock. */
export type ObservedChange =
  | OperatorEvent
  /**
   * A resource is down although it should run, or serves clients again without a start. `node`
   * is empty if the resource is on none.
   */
  | {
      readonly kind: 'unavailable' | 'available';
      readonly time: number;
      readonly resource: string;
      readonly node: string;
    };

const LEVEL_ORDER: readonly HaServiceStatus['level'][] = [
  'bad',
  'warning',
  'unknown',
  'good',
  'off',
];

/** Sorts services by their status, the worst first. */
export const sortServicesWorstFirst = (
  services: readonly HaService[],
): readonly HaService[] =>
  services.toSorted(
    (a, b) => LEVEL_ORDER.indexOf(a.status.level) - LEVEL_ORDER.indexOf(b.status.level),
  );

/** The `by` of a fencing that an operator has confirmed with `stonith_admin --confirm`. */
export const MANUAL_CONFIRMATION = 'a human';
