import type {
  PacemakerResource,
  PacemakerState,
  UtilizationByAttributeName,
} from '../state.ts';
import { type Cib, type NameValuePairs, readAttributeSets } from './cib.ts';
import {
  type HostNodeByBundleContainer,
  resolveBundleContainerToHost,
} from './resources.ts';
import { isCibTrue } from './values.ts';
import { findChild, getElementId, listChildren, type XmlElement } from './xml.ts';

/**
 * Adds the fields that exist only for /api/v1/state, which has had them since release 0.5.0,
 * such as utilization and failed unfencing. No health check uses them. `root` is the root
 * element of crm_mon's output.
 */
export function addApiV1OnlyFields(
  state: PacemakerState,
  cib: Cib,
  root: XmlElement | undefined,
  hosts: HostNodeByBundleContainer,
): PacemakerState {
  const promotable = readPromotableInstances(findChild(root, 'node_attributes'), hosts);
  const attributeByRuleId = new Map(
    cib.constraints
      .flatMap((constraint) => listChildren(constraint, 'rule'))
      .map((rule) => [getElementId(rule), listRuleAttributes(rule).at(-1)]),
  );
  const unfencingDevice = state.resources.find(
    ({ agent }) => agent.endsWith('_scsi') || agent.endsWith('_mpath'),
  );
  const fenceEvents = listChildren(findChild(root, 'fence_history'), 'fence_event');
  return {
    ...state,
    nodes: state.nodes.map((node) => ({
      ...node,
      capacity: toUtilization(
        readAttributeSets(cib.nodes.get(node.name), 'utilization'),
        cib,
      ),
      failedUnfencingDevice: hasUnfencingFailed(node.name, fenceEvents)
        ? (unfencingDevice?.id ?? 'Pacemaker')
        : undefined,
    })),
    resources: state.resources.map((resource) => ({
      ...resource,
      utilization: toUtilization(cib.getAttributes(resource.id, 'utilization'), cib),
      interleaved: isInterleaved(resource, cib),
      unpromotableNodes: listUnpromotableNodes(resource, promotable),
    })),
    bans: state.bans.map((ban) => ({
      ...ban,
      attribute: attributeByRuleId.get(ban.id),
    })),
  };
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
