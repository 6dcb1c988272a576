import type { ResourceObstacle } from '../causes.ts';
import { findNodeByName } from '../lookup.ts';
import { isFenceDevice } from '../resource-status.ts';
import type {
  LocationBan,
  PacemakerNode,
  PacemakerResource,
  PacemakerState,
} from '../state.ts';
import { getIfKnown, UNKNOWN_VALUE } from './attribute-sets.ts';
import { Cib } from './cib.ts';
import { addDependenciesAndAntiColocations } from './constraints.ts';
import {
  hasFencingDelay,
  listFenceDeviceSetsForNode,
  readFenceTargets,
} from './fence-devices.ts';
import { readNodeAttributes } from './node-attributes.ts';
import {
  adoptRolesFromMonitors,
  dropFailedDuplicateInstances,
  dropMigrationSourceFromDuplicates,
  findOldestPendingTime,
  indexOperationsByResourceAndNode,
  lacksRecurringMonitor,
  listFailCounts,
  listPromotedNodes,
  markFailuresIgnoredByOnFail,
  type OperationsByResourceAndNode,
  setAsideOutdatedInstance,
} from './operation-results.ts';
import {
  listStrayInstances,
  type ResourceAndNodeNameResolver,
  readResourceAndFencingEvents,
  readResourceHistories,
  readTime,
} from './operations.ts';
import {
  type HostNodeByBundleContainer,
  readBundleContainerHosts,
  readResources,
  resolveBundleContainerToHost,
  stripCloneInstanceNumber,
} from './resources.ts';
import { readCibFencingTimeouts } from './settings.ts';
import {
  attachObstaclesToResources,
  parseDatabases,
  parseRebootSimulation,
  parseSimulatedObstacles,
  parseSimulatedResourceRisks,
} from './simulation.ts';
import {
  isCibFalse,
  isCibTrue,
  isCrmMonTrue,
  isNonZeroDuration,
  SCORE_INFINITY,
} from './values.ts';
import {
  findChild,
  listChildren,
  parseXml,
  type XmlAttributeValue,
  type XmlElement,
} from './xml.ts';

/**
 * Parses the XML output of crm_mon(8), together with the CIB's configuration (XML, or parsed) and the
 * simulation results that pacemaker-status writes to reasons.xml. The result is undefined if
 * the status lists no nodes, which means that Pacemaker is stopped, starting or frozen.
 * `attributePattern` selects the node attributes and cluster options to keep.
 */
export function parsePacemakerStatus(
  statusXml: string,
  configuration: string | Cib = '',
  attributePattern?: RegExp,
  reasonsXml = '',
): PacemakerState | undefined {
  // The parser accepts a truncated document, which would seem to lack resources or failures.
  if (statusXml.lastIndexOf('</pacemaker-result>') < 0) return undefined;
  const root = parseXml(statusXml).find(
    ({ tagName }) => tagName === 'pacemaker-result',
  );
  const hosts = readBundleContainerHosts(findChild(root, 'resources'));
  const nodeElements = listChildren(findChild(root, 'nodes'), 'node').filter(
    ({ attributes }) => !hosts.has(String(attributes.name)),
  );
  if (nodeElements.length === 0) return undefined;

  const cib =
    typeof configuration === 'string' ? new Cib(configuration) : configuration;
  let state = readState(root, nodeElements, hosts, cib);
  state = addFencing(state, cib);
  state = addUnmanagedCauses(state, cib);
  state = attachObstaclesToResources(state, parseSimulatedObstacles(reasonsXml));
  return {
    ...state,
    source: { statusXml, cib },
    fencingTimeouts: readCibFencingTimeouts(cib, state.resources, root),
    findings: parseSimulatedResourceRisks(reasonsXml),
    databases: parseDatabases(reasonsXml),
    reboot: parseRebootSimulation(reasonsXml),
    attributes: readNodeAttributes(
      listChildren(findChild(root, 'node_attributes'), 'node'),
      attributePattern,
    ),
    clusterAttributes: [...cib.options]
      .filter(([name]) => attributePattern?.test(name))
      .flatMap(([name, value]) => (value === UNKNOWN_VALUE ? [] : { name, value })),
  };
}

function readState(
  root: XmlElement | undefined,
  nodeElements: readonly XmlElement[],
  hosts: HostNodeByBundleContainer,
  cib: Cib,
): PacemakerState {
  const options =
    findChild(findChild(root, 'summary'), 'cluster_options')?.attributes ?? {};
  const listed = readResources(
    findChild(root, 'resources'),
    hosts,
    isCrmMonTrue(options['stop-all-resources']),
    cib,
  );
  const names: ResourceAndNodeNameResolver = {
    resolveResource: (id) => listed.ownerIds.get(stripCloneInstanceNumber(id)),
    resolveNode: (name) => resolveBundleContainerToHost(name, hosts),
  };
  const histories = readResourceHistories(root, names);
  const events = readResourceAndFencingEvents(root, names, cib, histories);
  const getOperations = indexOperationsByResourceAndNode(histories);
  const resources = listed.resources
    .map((resource) => dropFailedDuplicateInstances(resource, { events }))
    .map((resource) => dropMigrationSourceFromDuplicates(resource, getOperations))
    .map((resource) => adoptRolesFromMonitors(resource, getOperations))
    .map((resource) => markFailuresIgnoredByOnFail(resource, getOperations))
    .map((resource) => completeResource(resource, cib, getOperations))
    .map((resource) => setAsideOutdatedInstance(resource, getOperations));
  return {
    ...readClusterOptions(options, cib),
    nodes: nodeElements.map((element) => readNode(element, cib)),
    resources: addGuestDependencies(
      addDependenciesAndAntiColocations(resources, cib),
      nodeElements,
    ),
    failures: listFailCounts(histories),
    strayInstances: listStrayInstances(histories),
    oldestResultTimes: new Map(
      histories.map(({ resource, node, operations }) => [
        `${resource} ${node}`,
        Math.min(...operations.map(readTime)),
      ]),
    ),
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
  resource: PacemakerResource,
  cib: Cib,
  getOperations: OperationsByResourceAndNode,
): PacemakerResource {
  const { id, bundle, duplicates = [] } = resource;
  const [setting] = ['promoted-max', 'master-max'].flatMap((name) =>
    cib.findMetaAttribute(id, name),
  );
  const promotedMax =
    setting?.value === UNKNOWN_VALUE ? undefined : Number(setting?.value) || 1;
  const promotedNodes = listPromotedNodes(resource, getOperations);
  // Some databases have several primaries, such as Galera, which usually runs in a bundle.
  const hasTooManyPromoted =
    promotedNodes.length > (promotedMax ?? Infinity) && !bundle;
  return {
    ...resource,
    targets: readFenceTargets(resource, cib),
    promotedMax,
    duplicates:
      duplicates.length === 0 && hasTooManyPromoted ? promotedNodes : duplicates,
    drbdResource: getIfKnown(cib.getParameters(id).get('drbd_resource')),
    busySince: findOldestPendingTime(resource, getOperations),
    lacksMonitor: lacksRecurringMonitor(resource, getOperations),
  };
}

/**
 * Adds to the connection resource of each Pacemaker guest node a dependency on the resource
 * that runs its virtual machine.
 */
function addGuestDependencies(
  resources: readonly PacemakerResource[],
  nodeElements: readonly XmlElement[],
): PacemakerResource[] {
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
      fencedBy: listFenceDeviceSetsForNode(node.name, devicesById, cib),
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
  { id, active, blocked }: PacemakerResource,
  state: PacemakerState,
  cib: Cib,
): ResourceObstacle | undefined {
  const settings = { maintenance: isCibTrue, 'is-managed': isCibFalse };
  let causeUnderRule: ResourceObstacle | undefined;
  for (const [attribute, makesUnmanaged] of Object.entries(settings))
    for (const { owner, value } of cib.findMetaAttribute(id, attribute)) {
      const cause: ResourceObstacle = {
        kind: 'unmanaged',
        name: owner,
        detail: attribute,
      };
      if (value === UNKNOWN_VALUE) causeUnderRule ??= cause;
      else if (makesUnmanaged(value)) return cause;
    }
  const isNodeInMaintenance = active.some(
    ({ node }) => findNodeByName(state, node)?.maintenance,
  );
  if (blocked || state.maintenance || isNodeInMaintenance) return undefined;
  // Only a rule or the resource defaults are left as an explanation.
  return causeUnderRule ?? { kind: 'unmanaged', name: id, detail: 'is-managed' };
}

function readClusterOptions(
  summary: XmlElement['attributes'],
  { options }: Cib,
): Pick<
  PacemakerState,
  'fencingEnabled' | 'watchdogFencing' | 'maintenance' | 'isOptIn' | 'noQuorumPolicy'
> {
  // Since 3.0.2, Pacemaker prefers the names that start with "fencing".
  const watchdogTimeout =
    options.get('fencing-watchdog-timeout') ?? options.get('stonith-watchdog-timeout');
  return {
    fencingEnabled: isCrmMonTrue(
      summary['fencing-enabled'] ?? summary['stonith-enabled'],
    ),
    // A watchdog that depends on a rule is not relied on.
    watchdogFencing: isNonZeroDuration(getIfKnown(watchdogTimeout)),
    maintenance: isCrmMonTrue(summary['maintenance-mode']),
    isOptIn: summary['symmetric-cluster'] === 'false',
    noQuorumPolicy: String(summary['no-quorum-policy']),
  };
}

const readNode = ({ attributes }: XmlElement, cib: Cib): PacemakerNode => ({
  name: String(attributes.name),
  id: attributes.type === 'member' ? Number(attributes.id) : undefined,
  online: isCrmMonTrue(attributes.online),
  standby: isCrmMonTrue(attributes.standby),
  standbyOnFail: isCrmMonTrue(attributes.standby_onfail),
  shutdown: isCrmMonTrue(attributes.shutdown),
  maintenance: isCrmMonTrue(attributes.maintenance),
  pending: isCrmMonTrue(attributes.pending),
  unclean: isCrmMonTrue(attributes.unclean),
  unhealthy: isUnhealthy(attributes.health, cib),
  dc: isCrmMonTrue(attributes.is_dc),
  fencedBy: [],
});

/**
 * Whether a node's health color keeps resources off it: red always does, and yellow does if
 * the cluster options say so. Without a `node-health-strategy`, which is the default, crm_mon
 * shows all nodes green.
 */
function isUnhealthy(health: XmlAttributeValue, { options }: Cib): boolean {
  const avoidsYellow =
    options.get('node-health-strategy') === 'only-green' ||
    getIfKnown(options.get('node-health-yellow'))?.toUpperCase() === '-INFINITY';
  return health === 'red' || (health === 'yellow' && avoidsYellow);
}

function readBan({ attributes }: XmlElement): LocationBan[] {
  // crm_mon also lists constraints that only prefer other nodes.
  if (Number(attributes.weight) > -SCORE_INFINITY) return [];
  return [
    {
      id: String(attributes.id),
      resource: String(attributes.resource),
      node: String(attributes.node),
      promotedOnly: isCrmMonTrue(attributes['promoted-only'] ?? attributes.master_only),
    },
  ];
}
