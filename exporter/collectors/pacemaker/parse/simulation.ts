import {
  type ResourceObstacle,
  type ResourceObstacleKind,
  SIMULATED_OBSTACLE_KINDS,
} from '../causes.ts';
import {
  addStatusDetailsToObstacle,
  listInstancesServingClients,
} from '../resource-status.ts';
import {
  type Database,
  type PacemakerResource,
  type PacemakerState,
  REBOOT_ASSUMPTION_KINDS,
  REBOOT_EFFECTS,
  REBOOT_RISK_KINDS,
  REBOOT_SIMULATION_STATES,
  type RebootAssumption,
  type RebootInterruption,
  type RebootRisk,
  type RebootSimulation,
  SIMULATED_RESOURCE_RISK_KINDS,
  type SimulatedResourceRisk,
  type SimulatedService,
} from '../state.ts';
import { listChildren, parseXml, type XmlElement } from './xml.ts';

// The helper applies candidate repairs to copies of the CIB. The cause of a stopped
// resource is the repair after which Pacemaker's scheduler would start it.

/** The causes that keep resources from running in a simulation, by resource ID. */
export type ObstaclesByResourceId = ReadonlyMap<string, ResourceObstacle>;

/**
 * Parses why each resource cannot run or fail over, from the `reason` elements in the
 * reasons.xml or losses.xml that pacemaker-status writes. The result is keyed by resource ID.
 */
export const parseSimulatedObstacles = (xml: string): ObstaclesByResourceId =>
  new Map(
    parseXml(xml)
      .filter(({ tagName }) => tagName === 'reason')
      .map((element) => [
        String(element.attributes.resource),
        { ...readCause(element), others: listChildren(element).map(readCause) },
      ]),
  );

const readCause = ({ attributes }: XmlElement): ResourceObstacle => ({
  ...readKind(String(attributes.kind), SIMULATED_OBSTACLE_KINDS),
  name: attributes.name ?? '',
  detail: attributes.detail ?? '',
  nodes: attributes.nodes?.split(' ').filter(Boolean).sort() ?? [],
  effects: attributes.effects ?? undefined,
});

/**
 * Parses the risks to resources, such as a degraded clone, that pacemaker-status found by
 * simulating the cluster and wrote to reasons.xml. The tag name of each element is the kind
 * of risk.
 */
export const parseSimulatedResourceRisks = (xml: string): SimulatedResourceRisk[] =>
  parseXml(xml)
    .filter(
      ({ tagName }) => !['reason', 'proof', 'limit', 'database'].includes(tagName),
    )
    .map(({ tagName, attributes: { resource, node, other } }) => ({
      ...readKind(tagName, SIMULATED_RESOURCE_RISK_KINDS),
      resource: `${resource}`,
      node: node ?? '',
      otherNode: other ?? '',
    }));

/** Parses the `database` elements in reasons.xml. The result is keyed by resource ID. */
export const parseDatabases = (xml: string): ReadonlyMap<string, Database> =>
  new Map(
    parseXml(xml)
      .filter(({ tagName }) => tagName === 'database')
      .map((element) => [String(element.attributes.resource), readDatabase(element)]),
  );

const readDatabase = (element: XmlElement): Database => ({
  stateAttribute: element.attributes.attribute ?? undefined,
  notReplicating: listChildren(element, 'notReplicating').map(({ attributes }) =>
    String(attributes.node),
  ),
  rejoins: element.attributes.rejoins !== 'false',
  mayTie: element.attributes['may-tie'] === 'true',
  isScaleOut: element.attributes['scale-out'] === 'true',
  hasRebootEvidence: element.attributes['reboot-evidence'] === 'true',
});

/** Parses the simulated reboot of the local node: the `proof` element of reasons.xml, if any. */
export function parseRebootSimulation(xml: string): RebootSimulation | undefined {
  const element = parseXml(xml).find(({ tagName }) => tagName === 'proof');
  if (element === undefined) return undefined;
  const { node, state, phase } = element.attributes;
  const children = listChildren(element);
  const risks = children.flatMap((child) => readRebootRisk(child) ?? []);
  const interruptions = children.flatMap((child) => readInterruption(child) ?? []);
  const assumptions = children.flatMap((child) => readAssumption(child) ?? []);
  // A finding of an unknown kind, from a newer helper, must not count as no finding.
  const isUnderstood =
    risks.length + interruptions.length + assumptions.length === children.length;
  return {
    node: String(node),
    state: isUnderstood
      ? readKind(String(state), REBOOT_SIMULATION_STATES).kind
      : 'unrecognized',
    phase: phase ?? undefined,
    exceededLimit: state === 'limit' ? describeLimit(element) : undefined,
    risks,
    interruptions,
    assumptions,
  };
}

function readService({ attributes }: XmlElement): SimulatedService {
  const [resource = '', number] = (attributes.resource ?? '').split(':');
  return { resource, instanceSuffix: number === undefined ? '' : `:${number}` };
}

function readRebootRisk(element: XmlElement): RebootRisk | undefined {
  const kind = REBOOT_RISK_KINDS.find((known) => known === element.tagName);
  const { other, attribute } = element.attributes;
  return (
    kind && {
      kind,
      ...readService(element),
      otherNode: other ?? '',
      attribute: attribute ?? undefined,
    }
  );
}

function readInterruption(element: XmlElement): RebootInterruption | undefined {
  const effect = REBOOT_EFFECTS.find((known) => known === element.tagName);
  if (effect === undefined) return undefined;
  const { nodes, to, partial } = element.attributes;
  const down = partial === 'true' ? nodes : '';
  const names = { moves: to, restarts: nodes, down, mayMove: '' };
  return {
    effect,
    ...readService(element),
    nodes: names[effect]?.split(' ').filter(Boolean) ?? [],
  };
}

function readAssumption({
  tagName,
  attributes,
}: XmlElement): RebootAssumption | undefined {
  const kind = REBOOT_ASSUMPTION_KINDS.find((known) => known === attributes.kind);
  return tagName === 'assumes' && kind
    ? { kind, name: attributes.name ?? '' }
    : undefined;
}

/**
 * Returns a clause that names the limit which has kept pacemaker-status from simulating the
 * cluster, from the `limit` element in reasons.xml. Undefined if there is no such element.
 */
export function describeExceededSimulationLimit(xml: string): string | undefined {
  const element = parseXml(xml).find(({ tagName }) => tagName === 'limit');
  return element && describeLimit(element);
}

function describeLimit({ attributes: { kind, maximum } }: XmlElement): string {
  const limits = new Map([
    ['cibSize', `a CIB of ${maximum} MiB`],
    ['memory', `${maximum} MiB of memory`],
    ['cpuTime', `${maximum} s of CPU time`],
  ]);
  const limit = limits.get(String(kind)) ?? `${kind} ${maximum}`;
  return `the cluster is too large for the simulation, whose limit is ${limit}`;
}

/**
 * Validates a kind name written by pacemaker-status against `knownKinds`. An unknown name,
 * which a newer pacemaker-status can write, becomes `unrecognized` and is kept in
 * `helperKind`.
 */
function readKind<Kind extends string>(
  helperKind: string,
  knownKinds: readonly Kind[],
): { kind: Kind } | { kind: 'unrecognized'; helperKind: string } {
  const kind = knownKinds.find((known) => known === helperKind);
  return kind === undefined ? { kind: 'unrecognized', helperKind } : { kind };
}

/**
 * The reasons for a stopped resource that are treated as intentional: the operator has
 * configured the stop, or has given other resources precedence.
 */
const INTENTIONAL_KINDS = new Set<ResourceObstacleKind>([
  'disabled',
  'full',
  'locked',
  'rival',
  'schedule',
  'stopAll',
  'ticket',
]);

/**
 * Returns the Pacemaker status with the simulation's reason attached to each resource that is
 * not serving clients. A resource that is stopped for an intentional reason is marked as
 * disabled.
 */
export const attachObstaclesToResources = (
  state: PacemakerState,
  causes: ObstaclesByResourceId,
): PacemakerState => ({
  ...state,
  resources: state.resources.map((resource) =>
    applyCause(resource, causes.get(resource.id), state),
  ),
});

function applyCause(
  resource: PacemakerResource,
  simulated: ResourceObstacle | undefined,
  state: PacemakerState,
): PacemakerResource {
  const { active, disabled, blocked } = resource;
  // The status can be newer than the simulation.
  if (!simulated || listInstancesServingClients(resource).length > 0) return resource;
  const cause = addStatusDetailsToObstacle(simulated, resource, state);
  if (!INTENTIONAL_KINDS.has(cause.kind))
    return disabled ? resource : { ...resource, cause };
  return {
    ...resource,
    disabled: disabled || active.length === 0,
    disabledBy: cause,
    // crm_mon shows a stopped resource as blocked if its ticket has loss-policy=freeze.
    blocked: blocked && active.length > 0,
  };
}
