import {
  type NameValuePairs,
  readAttributeSets,
} from '../../collectors/pacemaker/parse/attribute-sets.ts';
import type { Cib } from '../../collectors/pacemaker/parse/cib.ts';
import {
  type HostNodeByBundleContainer,
  resolveBundleContainerToHost,
} from '../../collectors/pacemaker/parse/resources.ts';
import { isCibTrue } from '../../collectors/pacemaker/parse/values.ts';
import {
  getElementId,
  listChildren,
  parseXml,
  type XmlElement,
} from '../../collectors/pacemaker/parse/xml.ts';
import type {
  PacemakerNode,
  PacemakerResource,
  PacemakerState,
} from '../../collectors/pacemaker/state.ts';

/** Utilization attributes of a node or resource, by names such as `memory` or `cpu`. */
export type UtilizationByAttributeName = Readonly<Record<string, number>>;

/** The fields of a node that only /api/v1/state has. */
export interface NodeDetails {
  /** The fence device that failed to unfence the node, so that nothing can start there. */
  readonly failedUnfencingDevice?: string | undefined;
  /**
   * The capacity that the node provides, from its utilization attributes. Undefined if the
   * cluster's `placement-strategy` ignores utilization.
   */
  readonly capacity?: UtilizationByAttributeName | undefined;
}

/** The fields of a resource that only /api/v1/state has. */
export interface ResourceDetails {
  /** The nodes on which the resource runs, but its agent does not allow a promotion. */
  readonly unpromotableNodes?: readonly string[];
  /**
   * True if the resource's clone has `interleave=true`, so that each instance waits only for
   * the instances of its dependencies on the same node.
   */
  readonly interleaved?: boolean;
  /**
   * The node capacity that the resource needs, from its utilization attributes. Undefined if
   * the cluster's `placement-strategy` ignores utilization.
   */
  readonly utilization?: UtilizationByAttributeName | undefined;
}

/** Looks up the details of the nodes, resources and bans of one status. */
export interface DetailReaders {
  readNode(node: PacemakerNode): NodeDetails;
  readResource(resource: PacemakerResource): ResourceDetails;
  /** The node attribute that a ban depends on, such as `pingd`, or `#date` for the time. */
  findBanAttribute(banId: string): string | undefined;
}

/**
 * Reads the fields that exist only for /api/v1/state, which has had them since release 0.5.0,
 * such as utilization and failed unfencing. No health check uses them.
 */
export function createDetailReaders(state: PacemakerState): DetailReaders | undefined {
  if (state.source === undefined) return undefined;
  const { statusXml, cib, hosts } = state.source;
  const promotable = readPromotableInstances(
    parseSection(statusXml, 'node_attributes'),
    hosts,
  );
  const attributeByRuleId = new Map(
    cib.constraints
      .flatMap((constraint) => listChildren(constraint, 'rule'))
      .map((rule) => [getElementId(rule), listRuleAttributes(rule).at(-1)]),
  );
  const unfencingDevice = state.resources.find(
    ({ agent }) => agent.endsWith('_scsi') || agent.endsWith('_mpath'),
  );
  const fenceEvents = listChildren(
    parseSection(statusXml, 'fence_history'),
    'fence_event',
  );
  return {
    readNode: ({ name }) => ({
      capacity: toUtilization(
        readAttributeSets(cib.nodes.get(name), 'utilization'),
        cib,
      ),
      failedUnfencingDevice: hasUnfencingFailed(name, fenceEvents)
        ? (unfencingDevice?.id ?? 'Pacemaker')
        : undefined,
    }),
    readResource: (resource) => ({
      utilization: toUtilization(cib.getAttributes(resource.id, 'utilization'), cib),
      interleaved: isInterleaved(resource, cib),
      unpromotableNodes: listUnpromotableNodes(resource, promotable),
    }),
    findBanAttribute: (id) => attributeByRuleId.get(id),
  };
}

/** Parses one section of crm_mon's output, which can have megabytes as a whole. */
function parseSection(xml: string, tag: string): XmlElement | undefined {
  const endTag = `</${tag}>`;
  const end = xml.lastIndexOf(endTag);
  if (end < 0) return undefined;
  return parseXml(xml.slice(xml.lastIndexOf(`<${tag}`, end), end + endTag.length))[0];
}

/**
 * Converts the utilization attributes of a node or resource to numbers. Returns undefined if
 * the cluster's `placement-strategy` ignores utilization.
 */
function toUtilization(
  values: NameValuePairs,
  { options }: Cib,
): UtilizationByAttributeName | undefined {
  if ((options.get('placement-strategy') ?? 'default') === 'default') return undefined;
  return Object.fromEntries([...values].map(([name, value]) => [name, Number(value)]));
}

/**
 * Returns the clone instances that may be promoted because their promotion score is not
 * negative. Each one is a string of the resource ID and the node name, separated by a space.
 */
const readPromotableInstances = (
  section: XmlElement | undefined,
  hosts: HostNodeByBundleContainer,
): ReadonlySet<string> =>
  new Set(
    listChildren(section, 'node').flatMap((node) =>
      listChildren(node, 'attribute').flatMap(({ attributes: { name, value } }) =>
        name?.startsWith('master-') && /^\+?(\d+|INFINITY)$/i.test(`${value}`)
          ? `${name.replace('master-', '')} ${resolveBundleContainerToHost(node.attributes.name, hosts)}`
          : [],
      ),
    ),
  );

const listUnpromotableNodes = (
  { id, promotable, active }: PacemakerResource,
  promotableInstances: ReadonlySet<string>,
): string[] =>
  active
    .filter(({ promoted }) => promotable && !promoted)
    .map(({ node }) => node)
    .filter((node) => !promotableInstances.has(`${id} ${node}`));

/**
 * Lists the node attributes that a CIB rule and its nested rules test. Only attributes that a
 * resource agent measures appear, because pacemaker-status removes those that the operator
 * sets from its copy of the CIB.
 */
const listRuleAttributes = (rule: XmlElement): string[] => [
  ...listChildren(rule, 'expression').map(
    ({ attributes }) => `${attributes.attribute}`,
  ),
  ...listChildren(rule, 'rule').flatMap(listRuleAttributes),
];

/** Whether the last completed attempt to unfence a node has failed. */
const hasUnfencingFailed = (
  node: string,
  fenceEvents: readonly XmlElement[],
): boolean =>
  fenceEvents.find(
    ({ attributes: { action, status, target } }) =>
      action === 'on' && status !== 'pending' && target === node,
  )?.attributes.status === 'failed';

const isInterleaved = ({ clone }: PacemakerResource, cib: Cib): boolean =>
  isCibTrue(
    cib.findMetaAttribute(clone, 'interleave')[0]?.value ??
      cib.resourceDefaults.get('interleave'),
  );
