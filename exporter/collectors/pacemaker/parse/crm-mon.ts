import type { Cause } from '../causes.ts';
import { findNode } from '../lookup.ts';
import { isFenceDevice } from '../resource-status.ts';
import type {
  Ban,
  NodeAttribute,
  PacemakerNode,
  PacemakerState,
  Resource,
} from '../state.ts';
import { Cib } from './cib.ts';
import { addRelations } from './constraints.ts';
import {
  hasFencingDelay,
  listFencingMethods,
  readFenceTargets,
} from './fence-devices.ts';
import { addStateV1Details } from './legacy-details.ts';
import {
  dropFailedDuplicates,
  indexOperations,
  lacksRecurringMonitor,
  listFailCounts,
  listPromotedNodes,
  markIgnoredFailures,
  type OperationLookup,
} from './operation-results.ts';
import { type NameResolver, readEvents, readResourceHistories } from './operations.ts';
import {
  type ContainerHosts,
  readContainerHosts,
  readResources,
  resolveHost,
  stripInstanceNumber,
} from './resources.ts';
import { applyCauses, parseCauses, parseFindings, parseReboot } from './simulation.ts';
import {
  isCibFalse,
  isCibTrue,
  isNonZeroDuration,
  isTrue,
  SCORE_INFINITY,
} from './values.ts';
import {
  findChild,
  listChildren,
  parseXml,
  type XmlAttribute,
  type XmlElement,
} from './xml.ts';

/**
 * Parses the XML output of crm_mon(8), together with the CIB's configuration and the
 * helper's reasons.xml. The result is undefined if the status lists no nodes, which means
 * that Pacemaker is stopped, starting or frozen. `attributePattern` selects the node
 * attributes and cluster options to keep.
 */
export function parseStatus(
  statusXml: string,
  configurationXml = '',
  attributePattern?: RegExp,
  reasonsXml = '',
): PacemakerState | undefined {
  const root = parseXml(statusXml).find(
    ({ tagName }) => tagName === 'pacemaker-result',
  );
  const hosts = readContainerHosts(findChild(root, 'resources'));
  const nodeElements = listChildren(findChild(root, 'nodes'), 'node').filter(
    ({ attributes }) => !hosts.has(String(attributes.name)),
  );
  if (nodeElements.length === 0) return undefined;

  const cib = new Cib(configurationXml);
  let state = readState(root, nodeElements, hosts, cib);
  state = addFencing(state, cib);
  state = addUnmanagedCauses(state, cib);
  state = addStateV1Details(state, cib, root, hosts);
  state = applyCauses(state, parseCauses(reasonsXml));
  return {
    ...state,
    findings: parseFindings(reasonsXml),
    reboot: parseReboot(reasonsXml),
    attributes: readNodeAttributes(
      findChild(root, 'node_attributes'),
      attributePattern,
    ),
    clusterAttributes: [...cib.options]
      .filter(([name]) => attributePattern?.test(name))
      .map(([name, value]) => ({ name, value })),
  };
}

function readState(
  root: XmlElement | undefined,
  nodeElements: readonly XmlElement[],
  hosts: ContainerHosts,
  cib: Cib,
): PacemakerState {
  const options =
    findChild(findChild(root, 'summary'), 'cluster_options')?.attributes ?? {};
  const listed = readResources(
    findChild(root, 'resources'),
    hosts,
    isTrue(options['stop-all-resources']),
  );
  const names: NameResolver = {
    resolveResource: (id) => listed.ownerIds.get(stripInstanceNumber(id)),
    resolveNode: (name) => resolveHost(name, hosts),
  };
  const histories = readResourceHistories(root, names);
  const events = readEvents(root, names, histories);
  const getOperations = indexOperations(histories);
  const resources = listed.resources
    .map((resource) => dropFailedDuplicates(resource, { events }))
    .map((resource) => markIgnoredFailures(resource, getOperations))
    .map((resource) => completeResource(resource, cib, getOperations));
  return {
    ...readClusterOptions(options, cib),
    nodes: nodeElements.map((element) => readNode(element, cib)),
    resources: addGuestDependencies(addRelations(resources, cib), nodeElements),
    failures: listFailCounts(histories),
    events,
    bans: listChildren(findChild(root, 'bans'), 'ban').flatMap(readBan),
    attributes: [],
  };
}

/**
 * Returns a resource from crm_mon's status with the fields added that come from the CIB or
 * the operation history, such as its fence targets and promotion limit.
 */
function completeResource(
  resource: Resource,
  cib: Cib,
  getOperations: OperationLookup,
): Resource {
  const { id, bundle, duplicates = [] } = resource;
  const [setting] = ['promoted-max', 'master-max'].flatMap((name) =>
    cib.findMetaAttribute(id, name),
  );
  const promotedMax = Number(setting?.value) || 1;
  const promotedNodes = listPromotedNodes(resource, getOperations);
  // Some databases have several primaries, such as Galera, which usually runs in a bundle.
  const hasTooManyPromoted = promotedNodes.length > promotedMax && !bundle;
  return {
    ...resource,
    targets: readFenceTargets(resource, cib),
    promotedMax,
    duplicates:
      duplicates.length === 0 && hasTooManyPromoted ? promotedNodes : duplicates,
    drbdResource: cib.getParameters(id).get('drbd_resource'),
    lacksMonitor: lacksRecurringMonitor(resource, getOperations),
  };
}

/**
 * Adds to the connection resource of each Pacemaker guest node a dependency on the resource
 * that runs its virtual machine.
 */
function addGuestDependencies(
  resources: readonly Resource[],
  nodeElements: readonly XmlElement[],
): Resource[] {
  const machineByGuest = new Map(
    nodeElements.map(({ attributes }) => [attributes.name, attributes.id_as_resource]),
  );
  return resources.map((resource) => {
    const machine = machineByGuest.get(resource.id);
    return machine
      ? { ...resource, dependencies: [...resource.dependencies, { resource: machine }] }
      : resource;
  });
}

function addFencing(state: PacemakerState, cib: Cib): PacemakerState {
  const devices = state.resources.filter(isFenceDevice);
  const devicesById = new Map(devices.map((device) => [device.id, device]));
  return {
    ...state,
    hasFencingDelay: hasFencingDelay(devices, cib),
    nodes: state.nodes.map((node) => ({
      ...node,
      fencedBy: listFencingMethods(node.name, devicesById, cib),
    })),
  };
}

const addUnmanagedCauses = (state: PacemakerState, cib: Cib): PacemakerState => ({
  ...state,
  resources: state.resources.map((resource) =>
    resource.managed
      ? resource
      : { ...resource, unmanagedBy: findUnmanagedCause(resource, state, cib) },
  ),
});

function findUnmanagedCause(
  { id, active, blocked }: Resource,
  state: PacemakerState,
  cib: Cib,
): Cause | undefined {
  const settings = { maintenance: isCibTrue, 'is-managed': isCibFalse };
  for (const [attribute, makesUnmanaged] of Object.entries(settings))
    for (const { owner, value } of cib.findMetaAttribute(id, attribute))
      if (makesUnmanaged(value))
        return { kind: 'unmanaged', name: owner, detail: attribute };
  const isNodeInMaintenance = active.some(
    ({ node }) => findNode(state, node)?.maintenance,
  );
  if (blocked || state.maintenance || isNodeInMaintenance) return undefined;
  // Only the resource defaults are left as an explanation.
  return { kind: 'unmanaged', name: id, detail: 'is-managed' };
}

function readClusterOptions(
  summary: XmlElement['attributes'],
  { options }: Cib,
): Pick<
  PacemakerState,
  'fencingEnabled' | 'watchdogFencing' | 'maintenance' | 'noQuorumPolicy'
> {
  // Since 3.0.2, Pacemaker prefers the names that start with "fencing".
  const watchdogTimeout =
    options.get('fencing-watchdog-timeout') ?? options.get('stonith-watchdog-timeout');
  return {
    fencingEnabled: isTrue(summary['fencing-enabled'] ?? summary['stonith-enabled']),
    watchdogFencing: isNonZeroDuration(watchdogTimeout),
    maintenance: isTrue(summary['maintenance-mode']),
    noQuorumPolicy: String(summary['no-quorum-policy']),
  };
}

const readNode = ({ attributes }: XmlElement, cib: Cib): PacemakerNode => ({
  name: String(attributes.name),
  id: attributes.type === 'member' ? Number(attributes.id) : undefined,
  online: isTrue(attributes.online),
  standby: isTrue(attributes.standby),
  standbyOnFail: isTrue(attributes.standby_onfail),
  shutdown: isTrue(attributes.shutdown),
  maintenance: isTrue(attributes.maintenance),
  pending: isTrue(attributes.pending),
  unclean: isTrue(attributes.unclean),
  unhealthy: isUnhealthy(attributes.health, cib),
  dc: isTrue(attributes.is_dc),
  fencedBy: [],
});

/**
 * Whether a node's health color keeps resources off it: red always does, and yellow does if
 * the cluster options say so. Without a `node-health-strategy`, which is the default, crm_mon
 * shows all nodes green.
 */
function isUnhealthy(health: XmlAttribute, { options }: Cib): boolean {
  const avoidsYellow =
    options.get('node-health-strategy') === 'only-green' ||
    options.get('node-health-yellow')?.toUpperCase() === '-INFINITY';
  return health === 'red' || (health === 'yellow' && avoidsYellow);
}

function readBan({ attributes }: XmlElement): Ban[] {
  // crm_mon also lists constraints that only prefer other nodes.
  if (Number(attributes.weight) > -SCORE_INFINITY) return [];
  return [
    {
      id: String(attributes.id),
      resource: String(attributes.resource),
      node: String(attributes.node),
      promotedOnly: isTrue(attributes['promoted-only'] ?? attributes.master_only),
    },
  ];
}

const readNodeAttributes = (
  section: XmlElement | undefined,
  pattern: RegExp | undefined,
): NodeAttribute[] =>
  listChildren(section, 'node').flatMap((node) =>
    listChildren(node, 'attribute')
      .filter(({ attributes }) => pattern?.test(String(attributes.name)))
      .map(({ attributes: { name, value } }) => ({
        node: String(node.attributes.name),
        name: String(name),
        value: String(value),
      })),
  );
