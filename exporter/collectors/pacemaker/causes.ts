import type { NextStep } from '../../model/next-step.ts';
import { addComment, SHOW_VOTES } from '../../model/next-step.ts';
import { sh } from '../../util/shell.ts';
import { formatList, formatListWithIsOrAre } from '../../util/text.ts';

/**
 * The kinds of reasons why a resource cannot run or fail over, as the helper program
 * pacemaker-status writes them to reasons.xml and losses.xml. Their spelling is a released
 * format. `describeSingleObstacle()` shows what each one means.
 */
export const SIMULATED_OBSTACLE_KINDS = [
  'attribute',
  'ban',
  'constraint',
  'disabled',
  'failed',
  'full',
  'locked',
  'maintenance',
  'maintenanceMode',
  'minority',
  'noDevice',
  'noElection',
  'noNode',
  'noNotify',
  'offline',
  'optIn',
  'order',
  'outdated',
  'quorum',
  'refused',
  'rival',
  'schedule',
  'shutdown',
  'soon',
  'standby',
  'stopAll',
  'ticket',
  'ticketLost',
  'timeout',
  'unclean',
  'unfenced',
  'unfit',
  'unhealthy',
  'unmanaged',
] as const;

/**
 * The kinds of reasons why a resource cannot run or fail over that the exporter determines
 * itself, without a simulation by pacemaker-status. `unrecognized` stands for a kind from a
 * newer pacemaker-status.
 */
export const EXPORTER_DETECTED_OBSTACLE_KINDS = [
  'fencingFailed',
  'hostMaintenance',
  'noDeviceForNode',
  'noOtherNode',
  'onlyNode',
  'quorumAfterFailure',
  'quorumUnknown',
  'removedNode',
  'retrying',
  'simulationLimit',
  'simulationPending',
  'starting',
  'stopping',
  'unknownTargets',
  'unmanagedDependent',
  'unrecognized',
] as const;

/** Identifies the kind of obstacle that keeps a resource from running or failing over. */
export type ResourceObstacleKind =
  | (typeof SIMULATED_OBSTACLE_KINDS)[number]
  | (typeof EXPORTER_DETECTED_OBSTACLE_KINDS)[number];

/** Why a resource does not run, or could not fail over. `explainObstacleWithNextStep()` puts it in words. */
export interface ResourceObstacle {
  readonly kind: ResourceObstacleKind;
  /**
   * The kind as pacemaker-status wrote it. Set only if this release does not know that kind,
   * so that `kind` is `unrecognized`.
   */
  readonly helperKind?: string;
  /** The name of the resource, fence device, ticket or node that this obstacle concerns. */
  readonly name?: string;
  /**
   * A second value whose meaning depends on `kind`: a constraint ID, another resource or
   * node, an attribute name, the resource agent's exit reason, or a limit's description.
   */
  readonly detail?: string;
  readonly nodes?: readonly string[];
  /** For `offline`: those of `nodes` that run Corosync, but have not joined Pacemaker. */
  readonly pendingNodes?: readonly string[];
  /**
   * The ID of another resource that must run first. Set if the obstacle applies to that
   * resource, and the affected one only waits for it.
   */
  readonly waitsFor?: string | undefined;
  /**
   * The ID of the fence device that this obstacle makes unusable, which prevents the recovery
   * of any resource from the failed node.
   */
  readonly device?: string | undefined;
  /** Additional obstacles that must also be removed before the resource can run. */
  readonly others?: readonly ResourceObstacle[];
  /**
   * A phrase for what Pacemaker would start, stop or move right after the operator removes
   * this obstacle, according to the simulation.
   */
  readonly effects?: string | undefined;
  /** The `on-fail` policy of the failed operation, if it forbids a recovery. */
  readonly onFail?: 'block' | 'fence' | 'stop' | undefined;
  /** The resource in `name` is the connection to a Pacemaker remote node. */
  readonly isRemoteConnection?: boolean;
  /** The resource in `name` is unmanaged through `maintenance=true`, not `is-managed`. */
  readonly isResourceMaintenance?: boolean;
}

const PINNING_KINDS = new Set<ResourceObstacleKind>([
  'constraint',
  'onlyNode',
  'optIn',
  'schedule',
]);

/**
 * Whether a resource cannot fail over because the operator's own constraints allow it on no
 * other node, or the cluster has none.
 */
export const isPinningConstraint = ({ kind }: ResourceObstacle): boolean =>
  PINNING_KINDS.has(kind);

const MAINTENANCE_KINDS = new Set<ResourceObstacleKind>([
  'hostMaintenance',
  'maintenance',
  'maintenanceMode',
  'unmanaged',
  'unmanagedDependent',
]);

/**
 * Whether a resource cannot run or fail over because the cluster, a node or a resource is
 * under maintenance.
 */
export const isCausedByMaintenance = ({ kind }: ResourceObstacle): boolean =>
  MAINTENANCE_KINDS.has(kind);

/** The obstacles that an agent, the time or a returning node can remove, and those that are not known. */
const PASSING_KINDS = new Set<ResourceObstacleKind>([
  'attribute',
  'noNode',
  'noOtherNode',
  'offline',
  'outdated',
  'schedule',
  'shutdown',
  'timeout',
  'unclean',
  'unfenced',
  'unfit',
  'unhealthy',
  'unrecognized',
]);

/** Whether an obstacle is known to last until the operator changes something. */
export const needsOperator = (cause: ResourceObstacle): boolean =>
  [cause, ...(cause.others ?? [])].some(({ kind }) => !PASSING_KINDS.has(kind));

/** The explanation for the operator of why a resource cannot run or fail over. */
export interface ObstacleTextAndNextStep {
  /** A clause without a final period. */
  readonly text: string;
  /**
   * The shell command that the operator should run next. If it changes the cluster, a
   * trailing shell comment states the effects.
   */
  readonly command: NextStep;
}

/**
 * The text for one reason why a resource cannot run, with a command to investigate it and a
 * command to fix it. At least one of the two commands is present.
 */
export interface ObstacleTextAndCommands {
  readonly text: string;
  /**
   * The shell command that the operator should run first, usually to investigate. It starts,
   * stops and moves no resource.
   */
  readonly firstStep?: NextStep;
  /** The shell command that removes the obstacle, and so can start, stop or move resources. */
  readonly fix?: string;
}

/** The next step for a node that corosync.conf no longer lists. Its removal replaces fencing. */
export const SEE_STALE_NODE =
  'crm_mon --one-shot   # then see PacemakerStaleNode in the alert reference';

/** Prints the failed operations, each with the exit reason of its agent. */
export const SHOW_FAILURES = 'crm_mon --one-shot --exclude=all --include=failures';

/** The next step for what an agent says about the instances of a database. */
export const SEE_DATABASE_RUNBOOK =
  'crm_mon --one-shot --show-node-attributes   # then see the runbook "Replicated databases"';

const SHOW_STATUS = 'crm_mon --one-shot';
const SHOW_ATTRIBUTES = 'crm_mon --one-shot --show-node-attributes';
const SHOW_SCORES = 'crm_simulate --live-check --show-scores';
/** crm_mon omits a probe that returns "not installed". The codes 2 to 6 are the hard errors. */
const SHOW_HARD_ERRORS =
  "cibadmin --query --xpath '//lrm_rsc_op[@rc-code>1 and @rc-code<7]'";
const UNKNOWN_EFFECTS = 'can stop, move or restart resources';

/**
 * Returns the text that tells the operator why a resource cannot run or fail over, and the
 * command to run next. Both cover the additional obstacles in `cause.others`.
 */
export function explainObstacleWithNextStep(
  cause: ResourceObstacle,
): ObstacleTextAndNextStep {
  const { waitsFor, device, others = [] } = cause;
  const causes = [cause, ...others];
  // Pacemaker would recover from a failure, so whatever forbids that comes first.
  const reason = [...causes]
    .sort((a, b) => Number(a.kind === 'failed') - Number(b.kind === 'failed'))
    .map((each) => describeSingleObstacle(each).text)
    .join(', and ');
  const text =
    device === undefined ? reason : `its fence device is unusable because ${reason}`;
  return {
    text: waitsFor === undefined ? text : `waiting for ${waitsFor} (${text})`,
    command: chooseCommand(causes, cause.effects ?? UNKNOWN_EFFECTS),
  };
}

/**
 * Returns the shell line that the operator should run next to investigate or remove all given
 * obstacles. `effects` says what Pacemaker would do after the fixes, and is empty if the
 * simulation shows that they change no placement.
 */
function chooseCommand(causes: readonly ResourceObstacle[], effects: string): NextStep {
  const descriptions = causes
    .filter((each) => !isCausedByMaintenance(each))
    .map(describeSingleObstacle);
  // If one cause has no fix, fixing the others does not help.
  const withoutFix = descriptions.find(({ fix }) => fix === undefined);
  if (withoutFix) return withoutFix.firstStep ?? SHOW_STATUS;

  // During maintenance, resources and nodes can change without Pacemaker. When it ends, Pacemaker
  // stops, demotes or fences whatever it does not expect. So only the runbook ends it.
  const maintenance = causes.find(isCausedByMaintenance);
  if (maintenance)
    return addComment(
      describeSingleObstacle(maintenance).firstStep ?? SHOW_STATUS,
      'only probes. When the work is done, see the runbook "End maintenance"',
    );

  const fixes = descriptions.map(({ fix }) => fix).join(' && ');
  // Nothing shows whether the operator has already removed the cause of a failure.
  const diagnosis = descriptions.find(({ firstStep }) => firstStep)?.firstStep;
  if (diagnosis)
    return addComment(
      diagnosis,
      `fix the error first: "${fixes}" only retries${effects && `, and ${effects}`}`,
    );
  return effects ? `${fixes}   # ${effects}` : fixes;
}

/**
 * Returns the text, the diagnostic command and the fix for one reason why a resource cannot
 * run, ignoring `cause.others`. test/collectors/pacemaker/commands.tools.test.ts runs the
 * fixes against Pacemaker's scheduler.
 */
export function describeSingleObstacle(
  cause: ResourceObstacle,
): ObstacleTextAndCommands {
  const { kind, name = '', detail = '', nodes = [] } = cause;
  const nodeList = formatList(nodes);
  const showConstraints = sh`crm_resource --constraints --resource ${name}`;
  const showFencingHistory = sh`stonith_admin --history ${name} --verbose`;
  const showTicket = sh`crm_ticket --info --ticket ${name}`;
  const probeResource = name
    ? sh`crm_resource --refresh --resource ${name}`
    : 'crm_resource --refresh';
  const showElement = (id: string) =>
    sh`cibadmin --query --xpath ${`//*[@id="${id}"]`}`;
  switch (kind) {
    // Maintenance
    case 'maintenanceMode':
      return {
        text: 'the cluster is in maintenance mode (maintenance-mode=true)',
        firstStep: 'crm_resource --refresh',
      };
    case 'maintenance':
      return {
        text: `${formatListWithIsOrAre(nodes)} in maintenance`,
        firstStep: sh`crm_resource --refresh --node ${nodes[0]}`,
      };
    case 'hostMaintenance':
      return {
        text: `${name} is in maintenance, so Pacemaker would fence it, but take up to 15 minutes to start the resource elsewhere`,
        firstStep: sh`crm_resource --refresh --node ${name}`,
      };
    case 'unmanaged':
      return {
        text: name ? `${name} is unmanaged` : 'resources are unmanaged by default',
        firstStep: probeResource,
      };
    case 'unmanagedDependent':
      return {
        text: `${detail} cannot stop before ${name}, which is unmanaged`,
        firstStep: probeResource,
      };

    // Nodes
    case 'standby':
      return {
        text: `${formatListWithIsOrAre(nodes)} in standby`,
        fix: sh`crm_standby --node ${nodes[0]} --delete`,
      };
    case 'offline':
      return describeOfflineNodes(nodes, cause.pendingNodes);
    case 'shutdown':
      return readOnly(`${formatListWithIsOrAre(nodes)} shutting down`, SHOW_STATUS);
    case 'unhealthy':
      return readOnly(`${formatListWithIsOrAre(nodes)} unhealthy`, SHOW_ATTRIBUTES);
    case 'noOtherNode':
      return readOnly('no other node is online', SHOW_STATUS);
    case 'onlyNode':
      return readOnly('the cluster has only one node', SHOW_STATUS);
    case 'quorum':
      return readOnly('Pacemaker has no quorum', SHOW_STATUS);
    case 'quorumAfterFailure':
      return readOnly('the other nodes would lose quorum', SHOW_VOTES);
    case 'quorumUnknown':
      return readOnly(
        'it is unknown whether the other nodes would keep quorum (see CorosyncQuorumMarginUnknown)',
        SHOW_VOTES,
      );
    case 'locked':
      return readOnly(
        `shutdown-lock keeps the resource on ${name}, which was shut down`,
        sh`ping -c 3 ${name}`,
      );
    case 'full':
      return readOnly(
        'no node has enough capacity left',
        'crm_simulate --live-check --show-utilization',
      );
    case 'removedNode':
      return readOnly(
        `${name} was removed from corosync.conf, but Pacemaker still waits to fence it`,
        SEE_STALE_NODE,
      );

    // Fencing
    case 'unclean':
      return readOnly(`${name} is unclean and has not been fenced`, showFencingHistory);
    case 'unfenced':
      return readOnly(
        `${name} must be unfenced before it can use the shared disks`,
        showFencingHistory,
      );
    case 'fencingFailed':
      return readOnly(
        `the last attempt to fence ${name} failed${detail && `, and ${detail} has the same fence device`}`,
        `${showFencingHistory}   # repair and test the device. Then "${sh`stonith_admin --cleanup --history ${name}`}" clears the failure, and stops nothing`,
      );
    case 'noDevice':
      return readOnly(
        'no fence device is configured',
        'stonith_admin --list-registered',
      );
    case 'noDeviceForNode':
      return readOnly(
        `no fence device can fence ${name}`,
        sh`stonith_admin --list ${name}`,
      );
    case 'unknownTargets':
      return readOnly(
        `fence device ${name} has no static host list, so it is unknown whether it can fence ${detail}`,
        sh`stonith_admin --list ${detail}`,
      );

    // Constraints
    case 'ban':
      return {
        text: `${name} is banned from ${nodeList || 'the available nodes'}`,
        fix: sh`crm_resource --clear --resource ${name}`,
      };
    case 'constraint':
      // crm_resource --clear removes only the constraints that crm_resource has created.
      return readOnly(
        `constraint ${detail} keeps ${name} off ${nodeList || 'the available nodes'}`,
        showConstraints,
      );
    case 'attribute':
      return readOnly(
        `a rule on node attribute ${detail} keeps ${name} off the available nodes`,
        SHOW_ATTRIBUTES,
      );
    case 'optIn':
      return readOnly(
        'no constraint allows another node (symmetric-cluster=false)',
        SHOW_SCORES,
      );
    case 'order':
      return readOnly(`constraint ${name} is not satisfied`, showElement(name));
    case 'schedule':
      return readOnly(
        `constraint ${detail} does not allow ${name} to run at this time`,
        showConstraints,
      );
    case 'rival':
      return readOnly(`${name} may not share a node with ${detail}`, showConstraints);
    case 'ticket':
      return readOnly(`ticket ${name} is not granted to this site`, showTicket);
    case 'ticketLost':
      return readOnly(`ticket ${name} is not granted to any site`, showTicket);

    // Promotion
    case 'outdated':
      return readOnly(
        `DRBD prevents the promotion of ${name}${nodeList && ` on ${nodeList}`} until the replica is up to date`,
        'drbdadm status',
      );
    case 'unfit':
      return readOnly(
        detail
          ? `the node attribute ${detail} shows that ${name} does not replicate on ${nodeList}, or lags`
          : `the agent of ${name} does not allow promotion on ${nodeList}`,
        SEE_DATABASE_RUNBOOK,
      );
    case 'noNotify':
      return readOnly(
        `the clone of ${name} lacks notify=true, without which its replicas do not follow the primary`,
        SEE_DATABASE_RUNBOOK,
      );
    case 'noElection':
      return readOnly(
        `the agent of ${name} needs ${cause.detail} running replicas to elect a primary, which is clone-max less one`,
        SEE_DATABASE_RUNBOOK,
      );
    case 'minority':
      return readOnly(
        `the surviving instances of ${name} would have no majority`,
        SEE_DATABASE_RUNBOOK,
      );

    // Failures
    case 'failed':
      return {
        ...describeFailure(cause, 'failed'),
        fix: sh`crm_resource --cleanup --resource ${name}`,
      };
    case 'refused':
      return {
        ...describeFailure(cause, 'cannot run'),
        fix: sh`crm_resource --refresh --resource ${name}`,
      };
    case 'retrying': {
      const { text, firstStep } = describeFailure(cause, 'failed');
      return readOnly(`${text}, and its recovery has not finished`, firstStep);
    }

    // Disabled resources
    case 'disabled': {
      const text = name ? `${name} is disabled` : 'resources are disabled by default';
      // The setting is in a template or a resource default, or is a limit such as promoted-max=0.
      return detail
        ? readOnly(
            text,
            `${showElement(detail)}   # then see the runbook "Pacemaker's commands"`,
          )
        : {
            text,
            fix: sh`crm_resource --resource ${name} --meta --delete-parameter target-role`,
          };
    }
    case 'stopAll':
      return readOnly(
        'all resources are disabled (stop-all-resources=true)',
        'crm_attribute --name stop-all-resources --query',
      );

    // Transitions, and unknown causes
    case 'starting':
      return readOnly(
        `${name} is starting on ${nodeList}`,
        'crm_mon --one-shot --inactive',
      );
    case 'stopping':
      return readOnly(`${name} is stopping on ${nodeList}`, SHOW_STATUS);
    case 'soon':
    case 'simulationPending':
      return readOnly('a Pacemaker transition may still be in progress', SHOW_STATUS);
    case 'timeout':
      return readOnly(
        'the cause is unknown, because the search for it has timed out',
        SHOW_SCORES,
      );
    case 'simulationLimit':
      return readOnly(detail, SHOW_SCORES);
    case 'noNode':
    case 'unrecognized':
      return readOnly('Pacemaker finds no eligible node', SHOW_SCORES);
  }
}

/**
 * Describes a failed resource operation or remote node connection. The command prints the agent's
 * exit reason, which the text has only with `pacemaker.exit-reasons`.
 */
function describeFailure(
  { name = '', detail = '', nodes = [], isRemoteConnection, onFail }: ResourceObstacle,
  verb: 'failed' | 'cannot run',
): { text: string; firstStep: NextStep } {
  const evidence = `on ${formatList(nodes)}${detail && ` (${detail})`}`;
  if (isRemoteConnection) {
    return {
      text: `the connection to remote node ${name} failed ${evidence}`,
      firstStep: { host: name, command: 'systemctl status pacemaker_remote' },
    };
  }
  // Without fencing, Pacemaker treats `fence` as `stop`.
  const policy = onFail === 'fence' ? 'fence without fencing' : onFail;
  return {
    text: `${policy ? `on-fail=${policy} forbids a recovery after ` : ''}${name} ${verb} ${evidence}`,
    firstStep: verb === 'failed' ? SHOW_FAILURES : SHOW_HARD_ERRORS,
  };
}

/** Describes an obstacle whose next step only reads. */
const readOnly = (text: string, firstStep: NextStep) => ({ text, firstStep });

/** The scheduler also takes a node for offline if only its Corosync runs. */
function describeOfflineNodes(
  nodes: readonly string[],
  pending: readonly string[] = [],
): ObstacleTextAndCommands {
  const offline = nodes.filter((node) => !pending.includes(node));
  const areOffline = `${formatListWithIsOrAre(offline)} offline`;
  const [first] = pending;
  if (first === undefined) return readOnly(areOffline, SHOW_STATUS);
  const haveNotJoined =
    pending.length === 1
      ? `${first} runs Corosync, but has not joined Pacemaker`
      : `${formatList(pending)} run Corosync, but have not joined Pacemaker`;
  if (offline.length > 0)
    return readOnly(`${areOffline}, and ${haveNotJoined}`, SHOW_STATUS);
  return readOnly(haveNotJoined, {
    host: first,
    command:
      'systemctl status pacemaker   # to start it, see the runbook "Start Corosync"',
  });
}
