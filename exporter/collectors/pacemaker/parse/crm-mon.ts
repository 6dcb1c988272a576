import { fencingOf, hasDelay, targetsOf } from '../fencing.ts';
import type {
  Ban,
  Failures,
  Instance,
  NodeAttribute,
  PacemakerNode,
  PacemakerState,
  Resource,
} from '../state.ts';
import { Cib } from './cib.ts';
import { withRelations } from './constraints.ts';
import { refusalIn, withDetails } from './details.ts';
import { type History, historiesIn, type Names, readEvents } from './operations.ts';
import {
  type Hosts,
  hostOf,
  readHosts,
  readResources,
  withoutFailed,
  withoutNumber,
} from './resources.ts';
import { readFindings, readReasons, withReasons } from './simulation.ts';
import { type Attribute, type Element, find, isTrue, parseXml } from './xml.ts';

/**
 * Reads the XML of crm_mon(8), and of cibadmin(8) for the configuration. Undefined if
 * it describes no nodes: Pacemaker is stopped, starting or frozen. `selected` are the
 * names of the node attributes to keep.
 */
export function parseStatus(
  xml: string,
  configurationXml = '',
  selected?: RegExp,
  reasonsXml = '',
): PacemakerState | undefined {
  const result = parseXml(xml).find(({ tagName }) => tagName === 'pacemaker-result');
  const hosts = readHosts(find(result, 'resources')[0]);
  const nodes = find(find(result, 'nodes')[0], 'node').filter(
    ({ attributes }) => !hosts.has(String(attributes.name)),
  );
  if (nodes.length === 0) return undefined;

  const cib = new Cib(configurationXml);
  const state = withDetails(readState(result, nodes, hosts, cib), cib, result, hosts);
  return {
    ...withFencing(withReasons(state, readReasons(reasonsXml)), cib),
    findings: readFindings(reasonsXml),
    delaysFencing: hasDelay(state.resources, cib),
    attributes: readAttributes(find(result, 'node_attributes')[0], selected),
    clusterAttributes: selectOptions(cib, selected),
  };
}

function readState(
  result: Element | undefined,
  nodes: readonly Element[],
  hosts: Hosts,
  cib: Cib,
): PacemakerState {
  const section = (name: string) => find(result, name)[0];
  const options = find(section('summary'), 'cluster_options')[0]?.attributes ?? {};
  const isStopped = isTrue(options['stop-all-resources']);
  const found = readResources(section('resources'), hosts, isStopped);
  const names: Names = {
    resourceOf: (part) => found.owners.get(withoutNumber(part)),
    nodeOf: (node) => hostOf(node, hosts),
  };
  const histories = historiesIn(result, names);
  const events = readEvents(result, names, histories);
  const resources = found.resources
    .map((resource) => withoutFailed(resource, events))
    .map((resource) => withIgnored(resource, histories))
    .map((resource) => configured(resource, cib))
    .map((each) => ({ ...each, unwatched: isUnwatched(each, histories) }));
  const bans = find(section('bans'), 'ban').flatMap(readBan);
  return {
    ...readOptions(options, cib),
    nodes: nodes.map((node) => readNode(node, cib)),
    resources: withRelations(resources, cib).map(withMachines(nodes)),
    failures: readFailures(histories),
    events,
    bans,
    attributes: [],
  };
}

const withFencing = (state: PacemakerState, cib: Cib): PacemakerState => ({
  ...state,
  nodes: state.nodes.map((node) => ({
    ...node,
    fencedBy: fencingOf(node.name, cib, state.resources),
  })),
});

/** Where more instances are promoted than may be. */
function duplicatesOf({ bundle, active, duplicates = [] }: Resource, most: number) {
  const promoted = active.filter((each) => each.promoted).map(({ node }) => node);
  // Some databases have several, such as Galera, which mostly runs in a bundle.
  return duplicates.length > 0 || promoted.length <= most || bundle
    ? duplicates
    : promoted;
}

/** Adds what only the configuration says. */
function configured(resource: Resource, cib: Cib): Resource {
  const { id } = resource;
  const [most] = ['promoted-max', 'master-max'].flatMap((name) => cib.metaOf(id, name));
  const primaries = Number(most?.[1]) || 1;
  return {
    ...resource,
    targets: targetsOf(resource, cib),
    primaries,
    duplicates: duplicatesOf(resource, primaries),
    data: cib.parametersOf(id).get('drbd_resource'),
  };
}

/** The connection to a guest node needs its virtual machine, which is a resource. */
function withMachines(nodes: readonly Element[]): (resource: Resource) => Resource {
  const machines = new Map(
    nodes.map(({ attributes: at }) => [at.name, at.id_as_resource]),
  );
  return (resource) => {
    const machine = machines.get(resource.id);
    return machine
      ? { ...resource, needs: [...resource.needs, { resource: machine }] }
      : resource;
  };
}

type Options = Pick<
  PacemakerState,
  'fencing' | 'watchdog' | 'maintenance' | 'withoutQuorum'
>;

function readOptions(at: Element['attributes'], { options }: Cib): Options {
  // Since 3.0.2, Pacemaker prefers the first name.
  const timeout =
    options.get('fencing-watchdog-timeout') ?? options.get('stonith-watchdog-timeout');
  return {
    fencing: isTrue(at['fencing-enabled'] ?? at['stonith-enabled']),
    watchdog: /[1-9]/.test(timeout ?? ''),
    maintenance: isTrue(at['maintenance-mode']),
    withoutQuorum: String(at['no-quorum-policy']),
  };
}

function readNode({ attributes: at }: Element, cib: Cib): PacemakerNode {
  return {
    name: String(at.name),
    id: at.type === 'member' ? Number(at.id) : undefined,
    online: isTrue(at.online),
    standby: isTrue(at.standby),
    standbyOnFail: isTrue(at.standby_onfail),
    shutdown: isTrue(at.shutdown),
    maintenance: isTrue(at.maintenance),
    pending: isTrue(at.pending),
    unclean: isTrue(at.unclean),
    unhealthy: isUnhealthy(at.health, cib),
    dc: isTrue(at.is_dc),
    fencedBy: [],
  };
}

function isUnhealthy(health: Attribute, { options }: Cib): boolean {
  // crm_mon calls every node green if health does not matter, which is the default.
  const avoidsYellow =
    options.get('node-health-strategy') === 'only-green' ||
    /^-INFINITY$/i.test(options.get('node-health-yellow') ?? '');
  return health === 'red' || (health === 'yellow' && avoidsYellow);
}

/** The oldest first. */
const operationsOf = (id: string, node: string, histories: readonly History[]) =>
  histories
    .filter((history) => history.resource === id && history.node === node)
    .flatMap(({ operations }) => operations.map(({ attributes }) => attributes));

/** With `on-fail=ignore`, Pacemaker calls it started. Its monitors know better. */
function withIgnored(resource: Resource, histories: readonly History[]): Resource {
  const isDead = ({ node, ignored }: Instance) => {
    if (!ignored) return false;
    const all = operationsOf(resource.id, node, histories);
    const start = all.map(({ interval }) => !interval).lastIndexOf(true);
    const monitors = all.slice(start + 1);
    const results = new Map(monitors.map(({ call, rc }) => [call, Number(rc)]));
    // 8 is promoted, and from 190 on it is degraded or not done yet.
    return [...results.values()].some((rc) => rc !== 0 && rc !== 8 && rc < 190);
  };
  if (!resource.active.some(isDead)) return resource;
  const active = resource.active.map((each) => ({ ...each, failed: isDead(each) }));
  return { ...resource, failed: true, active };
}

/** Pacemaker has started it on a node, and does not look again whether it runs there. */
const isUnwatched = (
  { id, managed, active }: Resource,
  histories: readonly History[],
): boolean =>
  // During maintenance, Pacemaker watches nothing.
  managed &&
  active.some(({ node }) => {
    const operations = operationsOf(id, node, histories);
    return operations.length > 0 && !operations.some(({ interval }) => interval);
  });

/** The instances of a clone and the parts of a bundle can have counts of their own. */
function readFailures(histories: readonly History[]): Failures[] {
  const failures = new Map<string, Failures>();
  for (const history of histories) {
    const { resource, node, counts } = history;
    const refusal = refusalIn(history);
    const count = Number(counts['fail-count'] ?? 0);
    const threshold = Number(counts['migration-threshold'] ?? 0);
    const key = `${resource} ${node}`;
    if (refusal || count > (failures.get(key)?.count ?? 0))
      failures.set(key, { resource, node, count, threshold, refusal });
  }
  return [...failures.values()];
}

/** Pacemaker also lists constraints that only prefer other nodes. */
function readBan({ attributes: at }: Element): Ban[] {
  if (Number(at.weight) > -1_000_000) return [];
  return [
    {
      id: String(at.id),
      resource: String(at.resource),
      node: String(at.node),
      promotion: isTrue(at['promoted-only'] ?? at.master_only),
    },
  ];
}

const selectOptions = ({ options }: Cib, selected: RegExp | undefined) =>
  [...options]
    .filter(([name]) => selected?.test(name))
    .map(([name, value]) => ({ name, value }));

const readAttributes = (
  section: Element | undefined,
  selected: RegExp | undefined,
): NodeAttribute[] =>
  find(section, 'node').flatMap((node) =>
    find(node, 'attribute')
      .filter(({ attributes }) => selected?.test(String(attributes.name)))
      .map(({ attributes: { name, value } }) => ({
        node: String(node.attributes.name),
        name: String(name),
        value: String(value),
      })),
  );
