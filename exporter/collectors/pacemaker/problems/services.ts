import {
  createProblem,
  type Problem,
  SHOW_VOTES_COMMAND,
} from '../../../model/problem.ts';
import { HOUR_SECONDS } from '../../../util/time.ts';
import { explainObstacleWithNextStep } from '../causes.ts';
import { PacemakerCloneDegraded } from '../checks/resources.ts';
import * as checks from '../checks/services.ts';
import { isUnmanaged, listInstanceFailures } from '../resource-status.ts';
import { listWorkingNodes } from '../services/databases.ts';
import { listFallbackNodes } from '../services/failed-failover.ts';
import { listNodesServingClients } from '../services/service-groups.ts';
import type { ServiceWithStatus } from '../services/services.ts';
import type { PacemakerState } from '../state.ts';

/** How long the operator can work on an unmanaged resource before its alerts fire. */
const UNMANAGED_DELAY_SECONDS = 4 * HOUR_SECONDS;

/** Whether the problem of a service forbids the reboot of one of its nodes. */
type RebootBlockTest = (service: ServiceWithStatus, node: string) => boolean;

/** Reports the services that are down, starting or moving, or that could not fail over. */
export const findServiceProblems = (
  state: PacemakerState,
  services: readonly ServiceWithStatus[],
  blocksReboot: RebootBlockTest,
): Problem[] =>
  services.flatMap((service) => findServiceProblem(state, service, blocksReboot) ?? []);

function findServiceProblem(
  state: PacemakerState,
  service: ServiceWithStatus,
  blocksReboot: RebootBlockTest,
): Problem | Problem[] | undefined {
  const { name: resource, resources, status } = service;
  const { kind, node, reason: cause, command = 'crm_mon --one-shot' } = status;
  const nodes = node === undefined ? listNodesServingClients(service) : [node];
  const blocksRebootOf = [
    ...new Set([
      ...nodes.filter((each) => blocksReboot(service, each)),
      ...listNodesBesideIgnoredFailures(service, state),
    ]),
  ];
  const details = { cause, command, blocksRebootOf, owners: nodes };
  const isUnderMaintenance = resources.some(isUnmanaged) && !status.hasManagedFault;
  const forSeconds = isUnderMaintenance ? UNMANAGED_DELAY_SECONDS : undefined;
  const reportFailedInstances = (): Problem[] =>
    resources
      .flatMap((each) => listInstanceFailures(each, state))
      .map((failure) => {
        const { text: cause, command } = explainObstacleWithNextStep(failure);
        const labels = { resource: `${failure.name}`, node: `${failure.nodes}` };
        const ownDetails = { cause, command, blocksRebootOf, forSeconds };
        return createProblem(PacemakerCloneDegraded.failed, labels, ownDetails);
      });
  switch (kind) {
    case 'stopped':
    case 'blocked':
    case 'failed':
    case 'partial':
    case 'unpromoted':
      return createProblem(
        checks.PacemakerResourceDown[kind],
        { resource },
        {
          ...details,
          forSeconds,
          ...blockFallbackNodes(state, service, blocksRebootOf),
          ...(status.isRetrying && { blocksRebootOf: 'all' }),
        },
      );
    case 'degraded':
      return reportFailedInstances();
    case 'starting':
    case 'moving':
      return [
        createProblem(
          checks.PacemakerResourceStarting[kind],
          { resource },
          { cause, command },
        ),
        ...(status.isDegraded ? reportFailedInstances() : []),
      ];
    case 'notReady':
      return createProblem(
        checks.PacemakerFailoverNotReady,
        { resource, node: node ?? '' },
        // A peer's prediction has no kind of cause, only its next step.
        {
          ...details,
          forSeconds,
          followsFromQuorumLoss: command === SHOW_VOTES_COMMAND,
          rebootRefusal: status.mayPass ? { permanent: false } : undefined,
        },
      );
    case 'failoverUnknown':
      // An exporter with `metrics-only` sends no report, and CorosyncExporterDown covers one
      // that has failed. Unknown votes are no fault, as in CorosyncQuorumMarginUnknown.
      return createProblem(
        checks.PacemakerFailoverUnknown,
        { resource },
        {
          ...details,
          forSeconds:
            status.lacksPeerReport || status.isQuorumUnknown ? Infinity : undefined,
          rebootRefusal: status.rebootNextStep
            ? { permanent: true, nextStep: status.rebootNextStep }
            : undefined,
        },
      );
    case 'unjudged':
      // The operator can do nothing about it, and a blocker of its own refuses the reboots.
      return createProblem(
        checks.PacemakerFailoverUnknown,
        { resource },
        { ...details, forSeconds: Infinity, blocksRebootOf: [] },
      );
    // findRebootRiskAndCloneProblems() and findMultipleActiveProblems() report these two kinds.
    case 'lacksReplica':
    case 'duplicate':
    case 'disabled':
    case 'stoppedIntentionally':
    case 'unpromotedIntentionally':
    case 'pinned':
    case 'ready':
      return undefined;
  }
}

/**
 * Lists the working instances of a clone in which another one fails with `on-fail=ignore`. The
 * scheduler counts that one as working, so the simulated reboot does not miss it.
 */
const listNodesBesideIgnoredFailures = (
  { resources }: ServiceWithStatus,
  state: PacemakerState,
): string[] =>
  resources
    .filter(({ active }) => active.some((each) => each.failed && each.failureIgnored))
    .flatMap((resource) => listWorkingNodes(resource, state));

/** Extends the refusal of reboots to the nodes that could run a service which is down. */
function blockFallbackNodes(
  state: PacemakerState,
  service: ServiceWithStatus,
  blockedNodes: readonly string[],
): Pick<Problem, 'blocksRebootOf' | 'rebootRefusal'> | undefined {
  const nodes = listFallbackNodes(service, state).filter(
    ({ name }) => !blockedNodes.includes(name),
  );
  const [first] = nodes;
  if (first === undefined) return undefined;
  return {
    blocksRebootOf: [...blockedNodes, ...nodes.map(({ name }) => name)],
    rebootRefusal: {
      permanent: first.isPermanent,
      nextStep: first.command,
    },
  };
}
