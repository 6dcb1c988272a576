import type { ComponentReading } from '../../model/component.ts';
import type { NextStep } from '../../model/next-step.ts';
import type { ResourceManagerEvent } from '../../model/service.ts';
import type { CorosyncState } from '../state.ts';

/** A cluster snapshot that includes the state of Proxmox VE. */
export interface CorosyncStateWithProxmox extends CorosyncState {
  readonly proxmox: ComponentReading<ProxmoxState>;
  /**
   * The last state that could be read, without its guests, which may have moved since. It
   * shows whether the watchdog is armed, which does not change when quorum is lost.
   */
  readonly lastProxmox?: ProxmoxState | undefined;
  /**
   * The IDs of the guests outside HA that ran on a node when it failed within the last hour, by
   * node ID. They are unknown if the exporter has restarted since.
   */
  readonly interruptedGuests?: InterruptedGuestsByNodeId | undefined;
  /** /etc/pve is not mounted on this node, because pve-cluster is not running. */
  readonly isPveUnmounted?: boolean | undefined;
  /** The node runs Proxmox VE, and has never been in a cluster. */
  readonly isStandalone?: boolean;
  /** The path of a file that the helper has repeatedly failed to read, and the reason. */
  readonly pveReadError?: string | undefined;
}

/** The ID of a guest, such as `vm:100`, and the name of its node. */
export interface GuestOnNode {
  readonly guest: string;
  readonly node: string;
}

/** A snapshot of Proxmox VE's HA manager, its nodes and its guests. */
export interface ProxmoxState {
  /** When the HA manager wrote its status, in milliseconds since the Unix epoch. */
  readonly timestampMs: number;
  /** The node that runs the active HA manager. Empty until the first guest is managed. */
  readonly master: string;
  /** The HA manager has written its status recently. It is idle while it has no guests. */
  readonly isManagerActive: boolean;
  /** The operator has suspended HA with `disarm-ha`. */
  readonly disarmed: boolean;
  /**
   * True once `disarm-ha` has finished, so that the HA manager has also released its
   * watchdog.
   */
  readonly isManagerWatchdogReleased?: boolean;
  readonly nodes: readonly ProxmoxNode[];
  /** The guests that the HA manager manages. */
  readonly guests: readonly HaGuest[];
  /** IDs of guests that HA should start, but that the HA manager has not picked up yet. */
  readonly queuedGuests?: readonly string[];
  /** The number of running guests outside HA, by node name. */
  readonly unmanagedGuestCounts?: Readonly<Record<string, number>>;
  /**
   * The guests outside HA, each with the last run state that its node has reported, even if
   * that node has failed since.
   */
  readonly unmanagedGuests?: readonly GuestRunStateReport[];
  /** The IDs of all storages in storage.cfg. */
  readonly storageIds?: readonly string[];
  /** The storages that a node cannot reach, although it runs guests with disks on them. */
  readonly lostStorages?: readonly StorageLostByNode[];
  readonly rules: readonly AffinityRule[];
  /** The guest whose configuration has the address or the name of the quorum server. */
  readonly qdeviceServer?: GuestOnNode | undefined;
  /** The guests by their MAC addresses. Only a cluster with a quorum device lists them. */
  readonly guestsByMacAddress?: ReadonlyMap<string, GuestOnNode> | undefined;
  /** The name of the local node in Proxmox VE. */
  readonly hostname?: string | undefined;
  /**
   * The guest starts and failures since the previous snapshot. They are derived by
   * comparison, because the HA manager keeps no history.
   */
  readonly events: readonly ResourceManagerEvent[];
}

/** The run state of a guest according to its own node. It also covers guests outside HA. */
export interface GuestRunStateReport {
  /** The guest's ID, such as `vm:100`. */
  readonly id: string;
  readonly node: string;
  /** The run state, such as `running` or `io-error`. Undefined if the node reports none. */
  readonly condition: string | undefined;
}

/** A storage that a node cannot reach, and the guests on that node that run from it. */
export interface StorageLostByNode {
  readonly storage: string;
  readonly node: string;
  readonly guestIds: readonly string[];
}

/** A cluster node, as the HA manager sees it. */
export interface ProxmoxNode {
  readonly name: string;
  /** Corosync's node ID. */
  readonly id: number;
  /** The node is in the current Corosync membership. */
  readonly online: boolean;
  /**
   * The HA manager's node state (online, maintenance, unknown, fence or gone), or the mode
   * of an LRM that is stopping (shutdown or restart).
   */
  readonly state: string;
  /** The node's local resource manager (LRM), which starts the guests, is working. */
  readonly isLrmActive: boolean;
  /** pvestatd no longer reports the node's guests and storages. */
  readonly isPvestatdSilent?: boolean;
  /**
   * How many running HA guests would stop if the node lost quorum and its watchdog reset
   * it. Undefined if the LRM has not armed the watchdog.
   */
  readonly guestsUnderWatchdog?: number | undefined;
}

/** A virtual machine or container that the HA manager manages. */
export interface HaGuest {
  /** The HA resource ID, such as `vm:100` or `ct:101`. */
  readonly id: string;
  readonly node: string;
  /** The node to which the guest is being moved. */
  readonly target?: string | undefined;
  /** The HA manager's service state, such as started, fence, recovery, freeze or error. */
  readonly state: string;
  /** The state in ha/resources.cfg: started, stopped or disabled. */
  readonly requestedState: string;
  readonly running: boolean;
  /** The guest's node has no current report of its run state. */
  readonly isUnreported?: boolean;
  /**
   * The status that the guest's node reports, such as `io-error`, unless it is `running`.
   * `deleted` means that the guest's configuration is gone.
   */
  readonly condition?: string | undefined;
  /** The node on which it last ran. Undefined if it has not run since the exporter started. */
  readonly lastRanOn?: string | undefined;
  /** The node from which the guest was moved because that node entered maintenance mode. */
  readonly maintenanceNode?: string | undefined;
  /** The nodes on which it has failed to start. */
  readonly failedNodes: readonly string[];
  /** How many other nodes the HA manager tries after a failed start (`max_relocate`). */
  readonly maxRelocate: number;
  readonly restrictions: readonly PlacementRestriction[];
  /** The lock that a task holds or has left behind, such as `backup`. */
  readonly lock?: string | undefined;
  /** The ID of a storage that holds one of its disks, and that its node cannot reach. */
  readonly lostStorage?: string | undefined;
  /** The DRBD resources that hold its disks. */
  readonly drbdResources?: readonly string[];
}

/**
 * The cause of a guest's or node's fault in words, with a suggested shell command for the
 * operator.
 */
export interface CauseAndSuggestedCommand {
  /** The cause of the fault, as a clause without a final period. */
  readonly cause: string;
  /**
   * The shell command that the operator should run next, optionally with a trailing shell
   * comment.
   */
  readonly command: NextStep;
}

/** The reason why a guest would not start on another node if its own node failed. */
export interface GuestRecoveryBlocker extends CauseAndSuggestedCommand {
  /**
   * `pinned`: the operator allows the guest only on its current node. `unknown`: the guest
   * might start, but this exporter cannot determine that. Omitted for an ordinary fault.
   */
  readonly kind?: 'pinned' | 'unknown';
  /** For the kind `unknown`: the cause is that no exporter reports from the guest's node. */
  readonly lacksPeerReport?: boolean;
  /** For the kind `unknown`: the only doubt is whether the other nodes would keep quorum. */
  readonly isQuorumUnknown?: boolean;
  /** The cause is in the configuration, so it does not pass by itself. */
  readonly isPermanent?: boolean;
  readonly followsFromQuorumLoss?: boolean;
}

/**
 * A dependency, such as a local disk, that limits where a guest can start. The HA manager
 * ignores it when choosing a recovery node: it moves the guest, and the start fails.
 */
export interface PlacementRestriction extends CauseAndSuggestedCommand {
  /** The nodes that satisfy the dependency. Empty if no other node does. */
  readonly allowedNodes: readonly string[];
  /**
   * The nodes on which the guest cannot start because of this dependency. If present, all
   * other nodes are allowed, and `allowedNodes` is ignored.
   */
  readonly excludedNodes?: readonly string[];
  /**
   * True if the restriction keeps the guest from starting on any node, including its current
   * one.
   */
  readonly affectsAllNodes?: boolean;
  /**
   * True if the restriction comes from a replicated disk, so that `allowedNodes` are the
   * nodes with a replica. Only the guest's own node knows whether those replicas are current.
   */
  readonly usesReplication?: boolean;
  /** With `usesReplication`: the guest is local, but it is unknown whether a replica is current. */
  readonly hasUnjudgedReplica?: boolean;
  /** The restriction can end without the operator, as when a replica catches up. */
  readonly mayPass?: boolean;
  /**
   * True if the HA manager can relocate the guest to yet another node after this restriction
   * has made its start fail.
   */
  readonly allowsRelocation?: boolean;
}

/** An HA rule from ha/rules.cfg, or an HA group of Proxmox VE 8. */
export interface AffinityRule {
  /** The name for messages, such as "rule r1" or "group g1". */
  readonly name: string;
  readonly guests: readonly string[];
  /**
   * `node-affinity` places the guests on certain nodes. The other two are resource affinity:
   * `positive` keeps the guests together, and `negative` keeps them apart.
   */
  readonly kind: 'node-affinity' | 'positive' | 'negative';
  /** The nodes of a node affinity rule, with their priorities. The highest is preferred. */
  readonly nodes: Readonly<Record<string, number>>;
  /** True if the guests may run only on the nodes that this node affinity rule lists. */
  readonly strict: boolean;
}

/** The IDs of the guests that the failure of a node has interrupted. */
export type InterruptedGuestsByNodeId = ReadonlyMap<
  number,
  readonly string[] | 'unknown'
>;
