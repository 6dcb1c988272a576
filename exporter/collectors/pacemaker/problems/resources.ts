import { createProblem, type Problem } from '../../../model/problem.ts';
import { sh, wrapCommandInSsh } from '../../../util/shell.ts';
import { formatList } from '../../../util/text.ts';
import { HOUR_SECONDS } from '../../../util/time.ts';
import { explainObstacleWithNextStep } from '../causes.ts';
import * as checks from '../checks.ts';
import { findLastFailure, findResourceById, listResourceEvents } from '../lookup.ts';
import { sortNewestFirst } from '../parse/operations.ts';
import { SCORE_INFINITY } from '../parse/values.ts';
import { isFenceDevice, isRemoteNodeConnection } from '../resource-status.ts';
import { LEVEL_AND_TEXT_BY_STATUS_KIND, type ServiceWithStatus } from '../services.ts';
import type {
  PacemakerResource,
  PacemakerState,
  SimulatedResourceRisk,
} from '../state.ts';
import { createRebootWouldStopProblem, getCompleteRebootSimulation } from './reboot.ts';

/**
 * Reports the services that are active or promoted on too many nodes. That happens after a
 * takeover without fencing, and with `multiple-active=block` Pacemaker does not correct it.
 */
export function* findMultipleActiveProblems(
  state: PacemakerState,
  services: readonly ServiceWithStatus[],
): Iterable<Problem> {
  for (const { name, resources, status } of services) {
    if (status.kind !== 'duplicate') continue;
    const affected = resources.filter(({ duplicates = [] }) => duplicates.length > 0);
    const nodes = [
      ...new Set(affected.flatMap((each) => each.duplicates ?? [])),
    ].sort();
    // The node that started the service last has taken over, and keeps it.
    const newNode = findLastStartNode(affected, state);
    const oldNode = nodes.find((node) => node !== newNode);
    if (oldNode === undefined) continue;
    const [variant, action] = affected.some(({ promotable }) => promotable)
      ? (['promoted', 'demote'] as const)
      : (['active', 'stop'] as const);
    const commands = [
      ...affected
        .map(({ id }) => sh`crm_resource --resource ${id} --force-${action}`)
        .reverse(),
      sh`crm_resource --resource ${name} --refresh --node ${oldNode}`,
    ];
    yield createProblem(
      checks.PacemakerResourceDuplicate[variant],
      { resource: name },
      {
        cause: `it is ${variant} on ${formatList(nodes)} at the same time`,
        command: `${wrapCommandInSsh(oldNode, sh`${commands.join(' && ')}`)}   # ${action}s it on ${oldNode}, and Pacemaker can then move it`,
      },
    );
  }
}

const findLastStartNode = (
  resources: readonly PacemakerResource[],
  state: PacemakerState,
): string | undefined =>
  sortNewestFirst(resources.flatMap(({ id }) => listResourceEvents(state, id))).find(
    ({ kind }) => kind === 'started' || kind === 'promoted',
  )?.node;

/**
 * Reports the risks that pacemaker-status found by simulating the cluster: resources that a
 * node's reboot would stop or start twice, and clones that are degraded or not interleaved.
 */
export function findRebootRiskAndCloneProblems(
  state: PacemakerState,
  services: readonly ServiceWithStatus[],
): Problem[] {
  // The problem of such a service usually has the same cause as its degraded clone.
  const withOwnProblem = new Set(
    services.flatMap(({ resources, status }) => {
      const { level } = LEVEL_AND_TEXT_BY_STATUS_KIND[status.kind];
      return level === 'bad' || level === 'warning'
        ? resources.map(({ id }) => id)
        : [];
    }),
  );
  const isRedundant = ({ kind, resource }: SimulatedResourceRisk): boolean =>
    (kind === 'failed' || kind === 'unfit') && withOwnProblem.has(resource);
  return (state.findings ?? [])
    .filter((finding) => !isRedundant(finding))
    .flatMap((finding) => reportFinding(finding, state) ?? []);
}

function reportFinding(
  finding: SimulatedResourceRisk,
  state: PacemakerState,
): Problem | undefined {
  const { kind, resource, node, otherNode } = finding;
  const onNode = { blocksRebootOf: [node], owners: [node] };
  switch (kind) {
    case 'twin':
      return createProblem(
        checks.PacemakerRebootWouldDuplicateResource,
        { resource, node },
        {
          cause: `${resource} is unmanaged on ${node}, so Pacemaker would start it on ${otherNode} without stopping it first`,
          command: explainObstacleWithNextStep({ kind: 'maintenance', nodes: [node] })
            .command,
          ...onNode,
        },
      );
    case 'stops': {
      // This finding comes from a single transition, and a later one can start the resource.
      const risks = getCompleteRebootSimulation(state)?.risks;
      const isRefuted = risks?.every((risk) => risk.resource !== resource);
      return isRefuted ? undefined : createRebootWouldStopProblem(resource, node);
    }
    case 'restart': {
      const clone = findResourceById(state, resource)?.clone;
      return createProblem(
        checks.PacemakerCloneNotInterleaved,
        { resource },
        {
          cause: 'it is ordered after another clone, and interleave is not true',
          command: sh`crm_resource --resource ${clone} --meta --set-parameter interleave --parameter-value true   # stops and moves nothing`,
        },
      );
    }
    case 'failed':
    case 'unfit':
      return reportDegradedClone(kind, finding, state);
    case 'unrecognized':
      return undefined;
  }
}

function reportDegradedClone(
  kind: 'failed' | 'unfit',
  { resource, node }: SimulatedResourceRisk,
  state: PacemakerState,
): Problem | undefined {
  const { clone, bundle, active = [] } = findResourceById(state, resource) ?? {};
  // The helper also reports a plain resource that it sees in the middle of its recovery.
  if (clone === undefined && bundle === undefined) return undefined;
  // The status can be newer than the simulation.
  const instance = active.find((each) => each.node === node);
  const stillApplies = kind === 'failed' ? !instance : instance && !instance.promoted;
  if (!stillApplies) return undefined;
  const detail = findLastFailure(state, resource, [node])?.reason ?? '';
  const { text, command } = explainObstacleWithNextStep({
    kind,
    name: resource,
    nodes: [node],
    detail,
  });
  return createProblem(
    checks.PacemakerCloneDegraded[kind === 'failed' ? 'stopped' : 'unpromoted'],
    { resource, node },
    { cause: text, command },
  );
}

/**
 * Reports the resources that have no recurring monitor operation. If such a resource crashes,
 * Pacemaker does not notice, and crm_mon still shows it as started.
 */
export function* findResourcesWithoutMonitor(state: PacemakerState): Iterable<Problem> {
  // The first monitor runs a moment after the start.
  if (state.isSimulationPending) return;
  for (const resource of state.resources) {
    if (!resource.lacksMonitor || isFenceDevice(resource)) continue;
    const roles = resource.promotable ? ' for each role' : '';
    yield createProblem(
      checks.PacemakerMonitorMissing,
      { resource: resource.id },
      {
        cause: 'its operation history has no monitor with an interval',
        command: `${sh`crm_resource --query-xml --resource ${resource.id}`}   # needs <op name="monitor" interval="10s"/>${roles}`,
      },
    );
  }
}

/**
 * Reports the resources that have failed repeatedly on a node, most recently within the
 * hour before `nowMs`. They may be running again.
 */
export function* findRepeatedFailures(
  state: PacemakerState,
  nowMs: number,
): Iterable<Problem> {
  for (const { resource: id, node, count } of state.failures) {
    // A single failed start or stop sets the fail count to INFINITY.
    if (count < 2 || count >= SCORE_INFINITY) continue;
    const failure = findLastFailure(state, id, [node]);
    if (!failure || nowMs - failure.time > 1000 * HOUR_SECONDS) continue;
    const resource = findResourceById(state, id);
    const { text, command } = explainObstacleWithNextStep({
      kind: 'failed',
      name: id,
      nodes: [node],
      detail: failure.reason,
      isRemoteConnection: resource !== undefined && isRemoteNodeConnection(resource),
    });
    yield createProblem(
      checks.PacemakerResourceFailing,
      { resource: id, node },
      { cause: `most recently, ${text}`, command },
    );
  }
}
