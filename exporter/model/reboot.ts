import type { CephOkToStopResult } from './ceph.ts';
import type { ResourceManagerState } from './service.ts';

/** Judges one aspect of a node's reboot. Only `safe` from every blocker approves it. */
export interface RebootBlocker<State, Question = RebootQuestion> {
  /** What the blocker judges, as a noun phrase such as "the health checks". */
  readonly subject: string;
  judge(state: State, question: Question): RebootVerdict;
}

/** What a blocker is asked, besides the snapshot. */
export interface RebootQuestion extends Pick<RebootRequest, 'checkedResources'> {
  readonly node: NodeToReboot;
  /** The combined services and nodes of all resource managers. */
  readonly manager: ResourceManagerState;
  /** The file names of the operator's reboot checks on the local node. */
  readonly ownChecks?: readonly string[] | 'unreadable' | undefined;
  /** The question has come from another exporter, through the lock. */
  readonly isAskedByPeer?: boolean | undefined;
}

/** The node that a `RebootRequest` names. */
export interface NodeToReboot {
  /** Corosync's node ID. Undefined if the node is not in the nodelist. */
  readonly id: number | undefined;
  /** The name for messages. */
  readonly name: string;
  /** Its names in Corosync and in each resource manager. */
  readonly aliases: readonly string[];
}

/** A blocker's result. A refusal can announce something too. */
export type RebootVerdict = ({ readonly kind: 'safe' } | RebootRefusal) &
  RebootAnnouncement;

/** The verdict of a blocker that neither objects nor has anything to announce. */
export const SAFE: RebootVerdict = { kind: 'safe' };

/** A reason not to approve a reboot. */
export type RebootRefusal = HarmfulReboot | UnprovenReboot;

/** What every refusal tells the operator. */
interface RefusalDetails {
  /** The stable name of the reason, such as `UnknownNode`, or the ID of a failing check. */
  readonly code: string;
  /** One or more sentences for the operator. */
  readonly reason: string;
  /** Waiting will not help: the operator has to change something first. */
  readonly permanent: boolean;
  /** The way out: a shell command, perhaps with a comment, or a sentence. */
  readonly nextStep: string;
  /** The steps to reboot the node anyway. They need the evidence of an approval. */
  readonly procedure?: readonly string[] | undefined;
}

/** The reboot is known to do harm, or the lock forbids it. Nothing overrides this. */
export interface HarmfulReboot extends RefusalDetails {
  readonly kind: 'harmful';
  /** With `procedure`: the evidence that is missing for it. The answer gives this refusal instead. */
  readonly withheldBy?: UnprovenReboot | undefined;
}

/** The evidence that the reboot is safe is missing. `--accept-unknown` overrides this. */
export interface UnprovenReboot extends RefusalDetails {
  readonly kind: 'unknown';
  /** What is not proven, as clauses such as "whether Ceph can do without node1". */
  readonly unproven: readonly string[];
  /**
   * The work that will bring the evidence, as a clause. The command waits for it, also with
   * `--accept-unknown`, because it can still find a harm.
   */
  readonly progress?: string | undefined;
}

/** What the operator learns about a reboot, besides whether it is approved. */
export interface RebootAnnouncement {
  /** The services that the reboot interrupts. */
  readonly services?: readonly InterruptedService[] | undefined;
  /** What the result depends on, as clauses such as "the attribute site keeps its value". */
  readonly assumptions?: readonly string[] | undefined;
  /** The databases whose primary is on the node, and will not become a replica by itself. */
  readonly notRejoining?: readonly string[] | undefined;
  /** How many running Proxmox VE guests outside HA stop with the node. */
  readonly unmanagedGuests?: number | undefined;
  /** Their IDs, such as `vm:200`. */
  readonly unmanagedGuestIds?: readonly string[] | undefined;
  /**
   * The risks that the reboot check did not cover, such as "whether the node will boot
   * again".
   */
  readonly notChecked?: readonly string[] | undefined;
}

/**
 * What a reboot can do to a service. `down`: it does not run until the node returns. `mayMove`:
 * whether it moves or restarts depends on the timing of resource agents.
 */
export const SERVICE_EFFECTS = ['down', 'restarts', 'moves', 'mayMove'] as const;

/** What a reboot does to one service. */
export interface InterruptedService {
  readonly name: string;
  readonly effect: (typeof SERVICE_EFFECTS)[number];
  /**
   * The node to which it moves, or on which it restarts, if that is known. With `down`, only
   * the instance on this node is down.
   */
  readonly node?: string | undefined;
  /** The command that the operator must run before the reboot. */
  readonly stopCommand?: string | undefined;
}

/** The facts for the steps to reboot a node without which the cluster loses quorum. */
export interface RebootWithoutQuorum {
  readonly node: string;
  /** Returns the step that lowers the expected votes with this command, and its risk. */
  describeLoweringVotes(command: string): string;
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
  /** The result of `corosync -t` on the local node. It too is accepted only from the CLI. */
  readonly corosyncTest?: CorosyncTestResult | undefined;
  /**
   * The resources whose reboot checks the CLI runs before it approves. Undefined if it cannot
   * run any. It too is accepted only from the CLI.
   */
  readonly checkedResources?: readonly string[] | undefined;
  /** `--accept-unknown`. It too is accepted only from the CLI. */
  readonly acceptsUnknown?: boolean | undefined;
}

/** Whether Corosync would start with its configuration and key files. */
export type CorosyncTestResult =
  | { readonly outcome: 'accepted' | 'timeout' }
  | { readonly outcome: 'rejected' | 'untrusted'; readonly message: string };

/** What only the command can add to a `RebootRequest`, through the control socket. */
export type RebootCommandInput = Pick<
  RebootRequest,
  'ceph' | 'corosyncTest' | 'checkedResources' | 'acceptsUnknown'
>;

/** The answer to a `RebootRequest`. It is also the body of /api/v1/may-reboot. */
export interface RebootAnswer extends RebootAnnouncement {
  readonly yes: boolean;
  /** An approval is `unknown` with `--accept-unknown`. */
  readonly verdict?: RebootVerdict['kind'] | undefined;
  /** In a refusal: the stable name of the reason. */
  readonly code?: string | undefined;
  /**
   * The explanation for the operator. In an approval, each line after the first is a command
   * that the operator must run before the reboot.
   */
  readonly reason: string;
  /** In a refusal: waiting is known not to help. */
  readonly permanent?: boolean | undefined;
  /** In a refusal: the way out. */
  readonly nextStep?: string | undefined;
  /** If evidence is missing: what is not proven. */
  readonly unproven?: readonly string[] | undefined;
  /** In a refusal: the work that will bring the missing evidence. Ask again in a few seconds. */
  readonly progress?: string | undefined;
  /** In some permanent refusals: the steps to reboot the node anyway. */
  readonly procedure?: readonly string[] | undefined;
  /** The reboot checks that have agreed. Only the command runs them. */
  readonly passedChecks?:
    | readonly { readonly resource: string; readonly path: string }[]
    | undefined;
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
