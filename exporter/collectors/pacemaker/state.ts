import type { ComponentReading } from '../../model/component.ts';
import type { ResourceManagerEvent } from '../../model/service.ts';
import type { CorosyncState } from '../state.ts';
import type { ResourceObstacle } from './causes.ts';
import type { Cib } from './parse/cib.ts';

/** A Corosync snapshot, extended with the status of Pacemaker and SBD on the local node. */
export interface CorosyncStateWithPacemaker extends CorosyncState {
  readonly pacemaker: ComponentReading<PacemakerState>;
  /**
   * The SBD devices configured on this node. Empty if sbd does not run here, and undefined if
   * the helper program pacemaker-status has no current status.
   */
  readonly sbd?: readonly SbdDevice[] | undefined;
  /** The errors that crm_verify finds in the CIB. Undefined if it has not checked the CIB. */
  readonly crmVerifyErrors?: readonly string[] | undefined;
  /** The settings of sbd on this node. Undefined if the helper has published none. */
  readonly sbdTimeouts?: SbdFileTimeouts | undefined;
  /** sbd runs on this node, but the helper cannot read its configuration file. */
  readonly isSbdConfigUnreadable?: boolean | undefined;
  /** The helper writes no format number, so it is that of release 2.0.0. */
  readonly isHelperUnnumbered?: boolean | undefined;
  /** Defined only while Pacemaker gives no status. */
  readonly savedServices?: SavedServices | undefined;
  readonly settings?: {
    /** Whether the setting `pacemaker.attributes` is set. */
    readonly selectsAttributes?: boolean;
  };
}

/**
 * What a status was parsed from, for the metrics of ha_cluster_exporter. The reader
 * keeps the text and the CIB anyway, so the references cost no memory.
 */
export interface PacemakerStatusSource {
  readonly statusXml: string;
  readonly cib: Cib;
}

/** The timeouts in sbd's configuration file. Each is undefined if it is unset, or sbd does not run. */
export interface SbdFileTimeouts {
  /** No device is configured, so sbd relies on quorum and the watchdog alone. */
  readonly isDiskless: boolean;
  /** `SBD_WATCHDOG_TIMEOUT`. For sbd itself, the header of a device takes precedence. */
  readonly watchdogSeconds: number | undefined;
  /** `SBD_DELAY_START`, if it is a duration and not a boolean. */
  readonly startDelaySeconds: number | undefined;
}

/** The timeouts in the CIB that determine whether fencing can finish. */
export interface CibFencingTimeouts {
  /** `stonith-timeout`, or its default. Undefined if the value is not understood. */
  readonly actionSeconds: number | undefined;
  /** `stonith-watchdog-timeout`, if it is positive. */
  readonly watchdogSeconds: number | undefined;
  /** The Pacemaker release of the Designated Controller, such as `2.1.5`, or an empty string. */
  readonly controllerVersion: string;
  /** The fence devices whose agent has a `delay`, with the time after which Pacemaker kills it. */
  readonly delayedDevices: readonly {
    readonly id: string;
    readonly delaySeconds: number;
    readonly timeoutSeconds: number;
  }[];
}

/** A shared disk that carries SBD's fencing messages. */
export interface SbdDevice {
  readonly device: string;
  /** sbd on this node watches the device, and the device responds. */
  readonly up: boolean;
}

/**
 * The status of Pacemaker as crm_mon(8) reports it, with details from the CIB and the results
 * of the scheduler simulations that pacemaker-status runs. Nodes have their Pacemaker names.
 */
export interface PacemakerState {
  /**
   * True if pacemaker-status has not yet run Pacemaker's scheduler simulation for this
   * status, so a transition may still be in progress.
   */
  readonly isSimulationPending?: boolean;
  /**
   * A clause that names the limit on size, memory or CPU time which the last simulation has
   * exceeded. If it is set, `isSimulationPending` is true, and waiting does not help.
   */
  readonly exceededSimulationLimit?: string | undefined;
  /** Fencing is enabled (`stonith-enabled` or `fencing-enabled`). */
  readonly fencingEnabled: boolean;
  /** Pacemaker relies on an isolated node to reset itself (`stonith-watchdog-timeout`). */
  readonly watchdogFencing: boolean;
  /** A fence device or `priority-fencing-delay` makes a node wait before it fences a peer. */
  readonly hasFencingDelay?: boolean;
  readonly fencingTimeouts?: CibFencingTimeouts;
  /** The whole cluster is in maintenance mode. */
  readonly maintenance: boolean;
  /** Resources run only where a constraint allows it (`symmetric-cluster=false`). */
  readonly isOptIn?: boolean;
  /** The option `no-quorum-policy`: stop, ignore, freeze, demote, fence or suicide. */
  readonly noQuorumPolicy: string;
  readonly nodes: readonly PacemakerNode[];
  /**
   * The cluster's resources. All instances of a clone, or all replicas of a bundle, are
   * merged into one entry.
   */
  readonly resources: readonly PacemakerResource[];
  readonly findings?: readonly SimulatedResourceRisk[];
  /** By resource ID. A promotable resource without an entry is judged by its promotion scores. */
  readonly databases?: ReadonlyMap<string, Database>;
  /** The result of simulating a reboot of the local node. */
  readonly reboot?: RebootSimulation | undefined;
  readonly failures: readonly FailCount[];
  readonly strayInstances?: readonly StrayInstance[];
  /** The instances that earlier statuses have shown, and that this one omits without a stop. */
  readonly vanishedInstances?: readonly VanishedInstance[];
  /** The time of the oldest recorded operation, by resource and node, separated by a space. */
  readonly oldestResultTimes?: ReadonlyMap<string, number>;
  readonly bans: readonly LocationBan[];
  /**
   * Pacemaker's operation and fencing history, the newest event first. Pacemaker keeps only
   * the latest event of each kind.
   */
  readonly events: readonly ResourceManagerEvent[];
  readonly source?: PacemakerStatusSource;
  /** The node attributes that the setting `pacemaker.attributes` selects. */
  readonly attributes: readonly NodeAttribute[];
  /**
   * The cluster options whose names match the exporter's setting `pacemaker.attributes`. Some
   * SAP HANA agents keep their state there.
   */
  readonly clusterAttributes?: readonly Omit<NodeAttribute, 'node'>[];
}

/** A Pacemaker node attribute, such as `pingd` or a promotion score. */
export interface NodeAttribute {
  readonly node: string;
  readonly name: string;
  readonly value: string;
}

/** A cluster node, remote node or guest node, with its status in Pacemaker. */
export interface PacemakerNode {
  readonly name: string;
  /** Corosync's node ID. Remote and guest nodes have none. */
  readonly id?: number | undefined;
  readonly online: boolean;
  readonly standby: boolean;
  /** The node is in standby because a resource with `on-fail=standby` failed there. */
  readonly standbyOnFail?: boolean;
  /** The node is shutting down, and waits for its resources to stop. */
  readonly shutdown?: boolean;
  readonly maintenance: boolean;
  /** The node is a Corosync member, but has not joined Pacemaker. */
  readonly pending: boolean;
  /** The node must be fenced before Pacemaker recovers its resources. */
  readonly unclean: boolean;
  /** True if the node's health attributes (`#health-*`) keep resources off it. */
  readonly unhealthy: boolean;
  /** The node is the Designated Controller. */
  readonly dc: boolean;
  /** The alternative ways to fence the node. All devices in one inner list must succeed. */
  readonly fencedBy: readonly (readonly string[])[];
}

/** What pacemaker-status knows about a promotable resource from its table of agents. */
export interface Database {
  /** The node attribute that shows whether a replica replicates, if there is one. */
  readonly stateAttribute: string | undefined;
  /** The nodes whose replica runs, but does not replicate. */
  readonly notReplicating: readonly string[];
  /** A former primary becomes a replica by itself. */
  readonly rejoins: boolean;
  /** One of two primaries would survive a crash, and needs an arbitrator that Pacemaker does not list. */
  readonly mayTie: boolean;
  /** Unpromoted instances hold parts of the data, so the scheduler's results prove nothing. */
  readonly isScaleOut: boolean;
  /** The agent or a collector shows enough to approve a reboot without a reboot check. */
  readonly hasRebootEvidence: boolean;
}

/**
 * What has become of the failure of an instance of a clone or bundle:
 *
 * - 'current': the instance is still failed, or the resource has not served its clients since.
 * - 'dormant': the resource has served without the instance, whose restart revives the failure.
 * - 'recovered': the instance has worked again, is assumed to have, or the operator keeps it stopped.
 */
export type FailureStage = 'current' | 'dormant' | 'recovered';

/** A failure of an instance, after which its clone or bundle has served its clients. */
export interface PastFailure extends ResourceFailureEvent {
  readonly stage: Exclude<FailureStage, 'current'>;
}

/** A primitive resource with all its instances, or the containers of a bundle. */
export interface PacemakerResource {
  readonly id: string;
  /** The resource agent, such as `ocf:heartbeat:IPaddr2` or `stonith:fence_ipmilan`. */
  readonly agent: string;
  /** The group that contains the resource. */
  readonly group?: string | undefined;
  /** The clone that contains the resource. */
  readonly clone?: string | undefined;
  /**
   * The bundle that the resource runs in. The bundle is also a resource of its own, which
   * stands for its containers and their IP addresses.
   */
  readonly bundle?: string | undefined;
  readonly promotable: boolean;
  /** Its clone is globally unique, so that no instance can stand in for another. */
  readonly isUnique?: boolean | undefined;
  /** How many instances may be promoted at the same time. */
  readonly promotedMax?: number | undefined;
  /** The resource is stopped intentionally. */
  readonly disabled: boolean;
  /** Why the resource is intentionally stopped or unpromoted. */
  readonly disabledBy?: ResourceObstacle | undefined;
  readonly managed: boolean;
  /** The meta attribute that makes the resource unmanaged, and where it is set. */
  readonly unmanagedBy?: ResourceObstacle | undefined;
  /** Why the resource does not run although it should, according to the simulation. */
  readonly cause?: ResourceObstacle | undefined;
  readonly blocked: boolean;
  readonly failed: boolean;
  /**
   * The nodes that a fence device can fence, in lower case. Undefined if it can fence any
   * node, and `unknown` if only the device itself has the list.
   */
  readonly targets?: readonly string[] | 'unknown' | undefined;
  /** The DRBD resource that this resource manages. */
  readonly drbdResource?: string | undefined;
  /** The resources and tickets without which this resource cannot run. */
  readonly dependencies: readonly ConstraintTarget[];
  /** The resources with which this resource prefers to share a node, by a finite score. */
  readonly optionalColocations?: readonly ConstraintTarget[];
  /** The resources with which this resource may not share a node. */
  readonly antiColocations?: readonly ConstraintTarget[];
  /** An active instance has no recurring monitor, so Pacemaker would not notice a crash. */
  readonly lacksMonitor?: boolean;
  /** The active instances, at most one per node. */
  readonly active: readonly ResourceInstance[];
  /**
   * The nodes on which the resource is being started or promoted, and does not serve clients
   * yet.
   */
  readonly starting: readonly string[];
  /** When the oldest operation in progress on any of its nodes began, in milliseconds since the epoch. */
  readonly busySince?: number | undefined;
  /** For a clone or bundle that is down: this outage's latest failed promotion, or else its latest failure. */
  readonly outageFailure?: ResourceFailureEvent | undefined;
  readonly pastFailures?: readonly PastFailure[];
  /**
   * The nodes on which the resource is active, or promoted, if there are more of them than
   * its configuration allows. Otherwise empty.
   */
  readonly duplicates?: readonly string[];
  /** crm_mon also lists it on `oldNode`, with results up to `time`, before it started on `newNode`. */
  readonly outdated?: {
    readonly oldNode: string;
    readonly newNode: string;
    readonly time: number;
  };
}

/**
 * The kinds of simulation findings, spelled as the helper writes them:
 *
 * - 'twin': a clean stop of the node would leave the unmanaged resource running there,
 *   while Pacemaker starts it on another node.
 * - 'stops': a clean shutdown of the node would stop the resource everywhere.
 * - 'restart': the clone restarts on all nodes when one node rejoins.
 * - 'failed': only an earlier failure keeps a clone instance off the node.
 * - 'unfit': only its agent prevents the promotion of the instance on the node.
 */
export const SIMULATED_RESOURCE_RISK_KINDS = [
  'twin',
  'stops',
  'restart',
  'failed',
  'unfit',
] as const;

/**
 * A risk to one resource that pacemaker-status found by simulating the cluster, such as a
 * reboot that would stop it or a degraded clone.
 */
export interface SimulatedResourceRisk extends Pick<ResourceObstacle, 'helperKind'> {
  /** `unrecognized` stands for a kind from a newer pacemaker-status, which the health checks ignore. */
  readonly kind: (typeof SIMULATED_RESOURCE_RISK_KINDS)[number] | 'unrecognized';
  readonly resource: string;
  /**
   * The node whose shutdown or clone instance the risk concerns. Empty if it concerns no
   * particular node.
   */
  readonly node: string;
  /**
   * The node on which Pacemaker would start a second instance of the resource while the
   * unmanaged first one keeps running. Empty for all other kinds of risk.
   */
  readonly otherNode: string;
}

/**
 * The states of a reboot simulation, spelled as the helper writes them:
 *
 * - 'complete': it has covered the whole reboot, or has ended at a hang or a fencing.
 * - 'deferred': it is too expensive for the background, and waits for a reboot request.
 * - 'running': a request has started it.
 * - 'busy': it needs an idle cluster, and Pacemaker has something to do.
 * - 'unsettled': the scheduler finds no stable placement during the reboot.
 * - 'limit', 'failed': it has exceeded a limit, or ended with an error.
 */
export const REBOOT_SIMULATION_STATES = [
  'complete',
  'deferred',
  'running',
  'busy',
  'unsettled',
  'limit',
  'failed',
] as const;

/** The outcome of simulating the clean shutdown, the absence and the return of a node. */
export interface RebootSimulation {
  readonly node: string;
  /**
   * Unless it is `complete`, the lists can be incomplete. It is `unrecognized` if a newer
   * pacemaker-status has written a state or a finding that this release does not know.
   */
  readonly state: (typeof REBOOT_SIMULATION_STATES)[number] | 'unrecognized';
  /** In the state `running`: `shutdown`, `absence` or `return`. */
  readonly phase?: string | undefined;
  /** In the state `limit`: a clause that names the limit. */
  readonly exceededLimit?: string | undefined;
  readonly risks: readonly RebootRisk[];
  readonly interruptions: readonly RebootInterruption[];
  readonly assumptions: readonly RebootAssumption[];
}

/**
 * The kinds of harm that a reboot can do, spelled as the helper writes them:
 *
 * - 'hangs': the shutdown would never finish.
 * - 'fences': Pacemaker would fence a node.
 * - 'twice': the resource would start on another node without stopping on this one.
 * - 'stops': the resource would be down while the node is offline.
 * - 'pinned': the same, because its own location constraints allow no other node.
 * - 'uncertain': it could be down if an agent changes a node attribute.
 * - 'remainsDown': it would be down, or lack an instance, after the node has returned.
 * - 'degraded': the clone or bundle has already lost an instance on another node.
 */
export const REBOOT_RISK_KINDS = [
  'hangs',
  'fences',
  'twice',
  'stops',
  'pinned',
  'uncertain',
  'remainsDown',
  'degraded',
] as const;

/** A resource, or one instance of a globally unique clone. */
export interface SimulatedService {
  /** The ID of the resource, without an instance number. */
  readonly resource: string;
  /** For an instance of a globally unique clone, the end of its ID, such as `:1`. Otherwise empty. */
  readonly instanceSuffix: string;
}

/** One harmful effect of a simulated reboot. `resource` is empty for 'hangs' and 'fences'. */
export interface RebootRisk extends SimulatedService {
  readonly kind: (typeof REBOOT_RISK_KINDS)[number];
  /**
   * The node that has lost an instance for 'degraded', that is fenced for 'fences', or that
   * starts the second instance for 'twice'. Empty for all other kinds.
   */
  readonly otherNode: string;
  /** For 'uncertain', the node attribute, if it is known. */
  readonly attribute?: string | undefined;
}

/** What can happen to a service that a reboot interrupts. */
export const REBOOT_EFFECTS = ['moves', 'restarts', 'down', 'mayMove'] as const;

/** An interruption of a service, during the shutdown of the node or at its return. */
export interface RebootInterruption extends SimulatedService {
  readonly effect: (typeof REBOOT_EFFECTS)[number];
  /**
   * The nodes to which it moves, or on which it restarts. For 'down', the nodes that lose
   * their instance while others keep serving, and empty if the whole service is down.
   */
  readonly nodes: readonly string[];
}

/** The inputs of a simulation that can change: a node attribute, the date, or an agent's consent to a promotion. */
export const REBOOT_ASSUMPTION_KINDS = ['attribute', 'date', 'promotion'] as const;

/** An input that the simulated reboot takes as given. */
export interface RebootAssumption {
  readonly kind: (typeof REBOOT_ASSUMPTION_KINDS)[number];
  /** The attribute, the owner of the rule with the date, or the promoted resource. */
  readonly name: string;
}

/** An instance that looks stopped, because Pacemaker has deleted its operation history. */
export interface VanishedInstance {
  readonly resource: string;
  readonly node: string;
  /** When a status first omitted it, in milliseconds since the epoch. */
  readonly vanishedAt: number;
  /** The resource was working until then. */
  readonly wasAvailable: boolean;
}

/** An instance that a probe has found running, and that Pacemaker has stopped since. */
export interface StrayInstance {
  readonly resource: string;
  readonly node: string;
  /** The time of the probe, in milliseconds since the epoch. */
  readonly foundAt: number;
}

/** An active instance of a resource on one node. */
export interface ResourceInstance {
  readonly node: string;
  readonly promoted: boolean;
  /** The instance has failed, or Pacemaker has blocked it after a failure. */
  readonly failed?: boolean;
  /** An operation has failed, and `on-fail=ignore` applies. */
  readonly failureIgnored?: boolean;
  /** The instance is being stopped or demoted, which can last until the timeout. */
  readonly stopping?: boolean;
}

/**
 * The other end of a resource's constraint: another resource, or the ticket of a geo cluster,
 * with flags for how the two are related.
 */
export interface ConstraintTarget {
  readonly resource?: string;
  readonly ticket?: string;
  /** The constraint refers to the promoted instance of the other resource. */
  readonly promoted?: boolean;
  /** The constraint restricts only the promotion of this resource, not its start. */
  readonly forPromotion?: boolean;
  /** The constraint restricts only the unpromoted instances of this resource. */
  readonly forReplicas?: boolean;
  /** This resource must run on the same node as the other one. */
  readonly colocated?: boolean;
  /** For a colocation: any node with the same value of a node attribute will do. */
  readonly byAttribute?: boolean;
  /** This resource starts after the other one, and stops before it. */
  readonly ordered?: boolean;
}

/**
 * The fail count of a resource on a node. Once `count` reaches `threshold`, Pacemaker no
 * longer starts the resource there.
 */
export interface FailCount {
  readonly resource: string;
  readonly node: string;
  readonly count: number;
  /** The `migration-threshold`. 0 means no limit. */
  readonly threshold: number;
  /** When the count last increased, in milliseconds since the epoch. */
  readonly lastFailureAt?: number;
  /** A result such as `not installed`, after which Pacemaker does not retry on the node. */
  readonly hardError?: string | undefined;
  /** The result was `not configured`, after which Pacemaker tries no other node either. */
  readonly isFatal?: true | undefined;
  /** The last failure is a demotion that found the resource stopped. */
  readonly wasStoppedBeforeDemotion?: true | undefined;
}

/**
 * A location constraint that keeps a resource off a node, such as the ones that
 * `crm_resource --ban` and `--move` leave behind.
 */
export interface LocationBan {
  readonly id: string;
  readonly resource: string;
  readonly node: string;
  /** The resource may run on the node, but may not be promoted there. */
  readonly promotedOnly?: boolean;
}

/**
 * Whether the CIB on this node's disk asks for a service to run. `unreadable` means that the file
 * exists, but is damaged, inaccessible or too large.
 */
export type SavedServices = 'wanted' | 'none' | 'unreadable';

/** A failed operation of a resource, with the exit reason of its agent. */
export type ResourceFailureEvent = Extract<ResourceManagerEvent, { kind: 'failed' }>;
