import { keepsQuorumWithoutNode } from '../../../corosync/votequorum.ts';
import { getStatusIfAvailable } from '../../../model/component.ts';
import {
  type InterruptedService,
  type RebootQuestion,
  type RebootVerdict,
  SAFE,
} from '../../../model/reboot.ts';
import type { RebootContribution } from '../../collector.ts';
import { PacemakerSbdTimeoutConflict } from '../checks/sbd.ts';
import { PacemakerFailoverUnknown } from '../checks/services.ts';
import { explainUnjudgedLayout, listWorkingNodes } from '../services/databases.ts';
import { listResourcesOnNode } from '../services/failover.ts';
import { findUncertainFencing } from '../services/failover-status.ts';
import type {
  CorosyncStateWithPacemaker,
  RebootAssumption,
  RebootSimulation,
  ResourceInstance,
} from '../state.ts';
import { judgeUncheckedResources } from './unchecked-resources.ts';

/** Pacemaker's part in the decision on a reboot. */
export const pacemakerReboot: RebootContribution<CorosyncStateWithPacemaker> = {
  productName: 'Pacemaker',
  blockers: [
    { subject: "Pacemaker's simulation", judge: judgeSimulation },
    { subject: 'fencing', judge: judgeFencingWithoutQuorum },
    { subject: "sbd's timeouts", judge: judgeUnknownSbdTimeouts },
    { subject: 'the replicated databases', judge: judgeDatabases },
    { subject: 'the reboot checks', judge: judgeUncheckedResources },
  ],
  judgedInputs: ['simulation', 'localPrediction', 'sbdTimeouts'],
};

/**
 * Withholds the steps for a manual reboot while fencing is uncertain, because a failed stop needs
 * it. No health check says so: a service has one status, which names the missing vote.
 */
function judgeFencingWithoutQuorum(
  cluster: CorosyncStateWithPacemaker,
  { node: { name, id } }: RebootQuestion,
): RebootVerdict {
  const state = getStatusIfAvailable(cluster.pacemaker);
  if (!state || id === undefined || cluster.members?.length === 1) return SAFE;
  if (keepsQuorumWithoutNode(cluster, id) !== false) return SAFE;
  if (state.noQuorumPolicy === 'ignore')
    return {
      kind: 'safe',
      assumptions: [
        'the page CorosyncQuorumLost is expected, because the services go on without quorum (no-quorum-policy=ignore)',
      ],
    };
  const node = state.nodes.find((each) => each.id === id)?.name ?? name;
  const [risk] = listResourcesOnNode(state, node).flatMap(
    (resource) => findUncertainFencing(resource, node, state) ?? [],
  );
  if (risk === undefined) return SAFE;
  return {
    kind: 'unknown',
    code: PacemakerFailoverUnknown.id,
    reason: `Do not reboot ${name}. A stop that fails needs fencing, but ${risk.cause}.`,
    permanent: true,
    nextStep: risk.rebootNextStep,
    unproven: [`whether ${name} can be fenced`],
  };
}

/** Refuses the local node while PacemakerSbdTimeoutConflict lacks sbd's settings. */
function judgeUnknownSbdTimeouts(
  {
    pacemaker,
    localId,
    sbdTimeouts,
    isSbdConfigUnreadable = false,
  }: CorosyncStateWithPacemaker,
  { node: { name, id } }: RebootQuestion,
): RebootVerdict {
  if (!getStatusIfAvailable(pacemaker) || sbdTimeouts || id !== localId) return SAFE;
  return {
    kind: 'unknown',
    code: PacemakerSbdTimeoutConflict.watchdog.id,
    reason: `Do not reboot ${name}. Pacemaker does not start beside some timeouts of sbd, and pacemaker-status has not read them.`,
    permanent: isSbdConfigUnreadable,
    nextStep: isSbdConfigUnreadable
      ? 'Let the user hacluster read /etc/sysconfig/sbd or /etc/default/sbd. For the error, run: journalctl -u corosync-exporter-pacemaker -n 20'
      : 'Try again in 10 s.',
    unproven: [`whether Pacemaker would start on ${name}`],
  };
}

/** Adds what the table of agents says about the databases on the node, or that it says nothing. */
function judgeDatabases(
  { pacemaker }: CorosyncStateWithPacemaker,
  { node: { name, aliases }, checkedResources = [] }: RebootQuestion,
): RebootVerdict {
  const state = getStatusIfAvailable(pacemaker);
  if (state === undefined) return SAFE;
  const isOnNode = ({ node }: ResourceInstance): boolean => aliases.includes(node);
  const resources = state.resources.filter(
    ({ promotable, active }) => promotable && active.some(isOnNode),
  );
  const unchecked = resources.filter(({ id }) => !checkedResources.includes(id));
  const announcement = {
    assumptions: [
      ...unchecked
        .filter(({ id }) => !state.databases?.get(id)?.stateAttribute)
        .map(
          ({ id }) =>
            `the promotion scores of ${id} show which instances have its data`,
        ),
      // Pacemaker does not show whether a database waits for a replica at each commit.
      ...unchecked
        .filter(({ drbdResource }) => drbdResource === undefined)
        .filter(
          (resource) =>
            listWorkingNodes(resource, state).filter((node) => !aliases.includes(node))
              .length === 1,
        )
        .map(
          ({ id }) =>
            `${id} accepts writes without a replica (if its commits are synchronous, they hang until ${name} is back)`,
        ),
    ],
    notRejoining: resources
      .filter(({ id }) => state.databases?.get(id)?.rejoins === false)
      // Without a replica, nothing takes over, and the primary returns as the primary.
      .filter(({ active }) => active.length > 1)
      .filter(({ active }) => active.some((each) => each.promoted && isOnNode(each)))
      .map(({ id }) => id),
  };
  const layout = explainUnjudgedLayout(resources, state);
  if (layout === undefined) return { kind: 'safe', ...announcement };
  return {
    ...describeUnknown(name),
    ...announcement,
    code: PacemakerFailoverUnknown.id,
    reason: `The effects of rebooting ${name} are unknown, because ${layout}.`,
    permanent: true,
    nextStep: `Check with the database's own tools that it can do without ${name}, and repeat the command with --accept-unknown.`,
  };
}

const REBOOT_PHASES = ['shutdown', 'absence', 'return'];

/**
 * Requires a complete simulation of the local node's reboot, and announces its result. The
 * risks that it has found refuse the reboot as health checks.
 */
function judgeSimulation(
  { pacemaker, localId = 0, peerReports }: CorosyncStateWithPacemaker,
  question: RebootQuestion,
): RebootVerdict {
  // A health check refuses the reboot if Pacemaker is installed, but has no status.
  const state = getStatusIfAvailable(pacemaker);
  if (state === undefined) return SAFE;
  const { name, id } = question.node;
  if (state.exceededSimulationLimit)
    return refuseForLimit(name, state.exceededSimulationLimit);
  // The helper publishes the failover prediction a moment after its other results.
  const ownReport = id === localId ? peerReports[localId] : undefined;
  const lacksPrediction = ownReport && ownReport.blockedResources === undefined;
  // A resource may be moving, and it is not yet known whether it starts on its target.
  if (state.isSimulationPending || lacksPrediction)
    return {
      ...describeUnknown(name),
      code: 'PacemakerSimulationRunning',
      reason:
        'Do not reboot yet. The cluster state has changed, and the failover simulation is still running.',
      progress: 'Pacemaker is simulating the changed cluster',
      permanent: false,
      nextStep: 'Try again in 10 s.',
    };
  // Only the exporter of the node itself has a simulation of its reboot.
  if (id !== localId) return SAFE;
  if (state.reboot === undefined) return refuseForOtherHelper(name, 'older');
  return judgeOwnReboot(state.reboot, question);
}

function judgeOwnReboot(
  simulation: RebootSimulation,
  { node: { name }, manager }: RebootQuestion,
): RebootVerdict {
  switch (simulation.state) {
    case 'complete':
      return {
        kind: 'safe',
        services: listInterruptedServices(simulation, manager),
        assumptions: simulation.assumptions.map(describeAssumption),
      };
    case 'deferred':
    case 'running': {
      const { phase = '' } = simulation;
      const number = REBOOT_PHASES.indexOf(phase) + 1;
      const step = number
        ? `: ${phase}, phase ${number} of ${REBOOT_PHASES.length}`
        : '';
      return {
        ...describeUnknown(name),
        code: 'PacemakerRebootSimulationRunning',
        reason: `Do not reboot ${name} yet. The simulation of its reboot is still running.`,
        progress: `Pacemaker is simulating the reboot of ${name}${step}`,
        permanent: false,
        nextStep: 'Try again in 10 s.',
      };
    }
    case 'busy':
      return {
        ...describeUnknown(name),
        code: 'PacemakerBusy',
        reason: `Do not reboot ${name} yet. Pacemaker has actions to finish, and any of them can fail.`,
        progress: 'Pacemaker is finishing its actions',
        permanent: false,
        nextStep:
          'crm_simulate --live-check --run   # only simulates, and lists the actions',
      };
    case 'unsettled':
      return {
        ...describeUnknown(name),
        code: 'PacemakerSimulationUnsettled',
        reason: `The effects of rebooting ${name} are unknown, because Pacemaker finds no stable placement of the resources in the simulation.`,
        permanent: true,
        nextStep: describeManualCheck(name),
      };
    case 'limit':
      return refuseForLimit(name, String(simulation.exceededLimit));
    case 'failed':
      return {
        ...describeUnknown(name),
        code: 'PacemakerSimulationFailed',
        reason: `The effects of rebooting ${name} are unknown, because the simulation has ended with an error.`,
        permanent: true,
        nextStep:
          'journalctl -u corosync-exporter-pacemaker -n 20   # shows the error; restart that service to simulate again',
      };
    case 'unrecognized':
      return refuseForOtherHelper(name, 'newer');
  }
}

const describeUnknown = (node: string) =>
  ({
    kind: 'unknown',
    unproven: [`whether the services can run without ${node}`],
  }) as const;

const describeManualCheck = (node: string): string =>
  `Put ${node} in standby, check that the resources run elsewhere, and repeat the command with --accept-unknown.`;

const refuseForLimit = (node: string, limit: string): RebootVerdict => ({
  ...describeUnknown(node),
  code: 'PacemakerSimulationLimit',
  reason: `The effects of a reboot are unknown, because ${limit}.`,
  permanent: true,
  nextStep: describeManualCheck(node),
});

const refuseForOtherHelper = (node: string, age: 'older' | 'newer'): RebootVerdict => ({
  ...describeUnknown(node),
  code: 'PacemakerHelperVersionDiffers',
  reason: `The effects of rebooting ${node} are unknown, because pacemaker-status is ${age} than the exporter.`,
  permanent: true,
  nextStep:
    'systemctl restart corosync-exporter-pacemaker corosync-exporter   # starts the installed versions',
});

/** Names the interruptions after their services, such as a group for its members. */
function listInterruptedServices(
  { interruptions }: RebootSimulation,
  { services }: RebootQuestion['manager'],
): InterruptedService[] {
  const nameByResource = new Map(
    services.flatMap(({ names, parts = [] }) => parts.map(({ id }) => [id, names[0]])),
  );
  const all = interruptions.flatMap(({ resource, instanceSuffix, effect, nodes }) => {
    const name = (nameByResource.get(resource) ?? resource) + instanceSuffix;
    return nodes.length > 0
      ? nodes.map((node) => ({ name, effect, node }))
      : [{ name, effect }];
  });
  // A group can have members with both a certain and a possible interruption.
  const certain = new Set(
    all.filter(({ effect }) => effect !== 'mayMove').map(({ name }) => name),
  );
  return all.filter(({ name, effect }) => effect !== 'mayMove' || !certain.has(name));
}

function describeAssumption({ kind, name }: RebootAssumption): string {
  switch (kind) {
    case 'attribute':
      return `the node attribute ${name} keeps its values, or follows its resource`;
    case 'date':
      return `the date rule in ${name} keeps its result during the reboot`;
    case 'promotion':
      return `the agent of ${name} accepts the promotion`;
  }
}
