import {
  isCrmMonTrue,
  parseScore,
  SCORE_INFINITY,
} from '../../collectors/pacemaker/parse/values.ts';
import {
  findChild,
  listChildren,
  parseXml,
  type XmlElement,
} from '../../collectors/pacemaker/parse/xml.ts';
import type { PacemakerState } from '../../collectors/pacemaker/state.ts';
import { groupBy } from '../../util/group-by.ts';
import { memoizeByObjectIdentity } from '../../util/memoize.ts';
import {
  type AddSeries,
  collectSeries,
  type SamplesByMetric,
  type Subsystem,
} from './subsystem.ts';

const NODE_STATUSES = [
  'online',
  'standby',
  'standby_onfail',
  'maintenance',
  'pending',
  'unclean',
  'shutdown',
  'expected_up',
  'dc',
];
const RESOURCE_STATUSES = [
  'active',
  'orphaned',
  'blocked',
  'failed',
  'failure_ignored',
];

/** The metrics `ha_cluster_pacemaker_*`. They repeat crm_mon's XML without interpreting it. */
export const pacemakerSubsystem: Subsystem = {
  name: 'pacemaker',
  collector: 'pacemaker',
  metrics: {
    nodes: {
      help: '1 if the node has the status, else 0.',
      labelNames: ['node', 'type', 'status'],
    },
    node_attributes: {
      help: 'A node attribute. Always 1.',
      labelNames: ['node', 'name', 'value'],
    },
    resources: {
      help: '1 if the resource has the status, else 0.',
      labelNames: [
        'node',
        'resource',
        'role',
        'managed',
        'status',
        'agent',
        'group',
        'clone',
      ],
    },
    fail_count: {
      help: 'Fail count of the resource on the node.',
      labelNames: ['node', 'resource'],
    },
    migration_threshold: {
      help: 'Fail count at which the resource leaves the node.',
      labelNames: ['node', 'resource'],
    },
    location_constraints: {
      help: 'Score of the location constraint, or 0 if it has rules.',
      labelNames: ['constraint', 'node', 'resource', 'role'],
    },
    stonith_enabled: { help: '1 if fencing is enabled, else 0.' },
    maintenance_mode_enabled: {
      help: '1 if the cluster is in maintenance mode, else 0.',
    },
    config_last_change: {
      type: 'counter',
      help: 'Time of the last configuration change, in seconds since the Unix epoch.',
    },
  },
  isExpected: ({ pacemaker }) => pacemaker.isInstalled !== false,
  read: ({ pacemaker: { status } }) => status && readStatus(status),
};

const readStatus = memoizeByObjectIdentity(
  ({
    source,
    fencingEnabled,
    maintenance,
  }: PacemakerState): SamplesByMetric | undefined => {
    if (source === undefined) return undefined;
    const root = parseXml(source.statusXml).find(
      ({ tagName }) => tagName === 'pacemaker-result',
    );
    return collectSeries((add) => {
      add('stonith_enabled', {}, fencingEnabled);
      add('maintenance_mode_enabled', {}, maintenance);
      add('config_last_change', {}, readLastChangeSeconds(root));
      addNodes(root, add);
      addFailCounts(root, add);
      for (const element of listChildren(findChild(root, 'resources')))
        addResources(element, add);
      for (const element of source.cib.constraints)
        if (element.tagName === 'rsc_location') addLocationConstraint(element, add);
    });
  },
);

const getText = ({ attributes }: XmlElement, name: string): string =>
  attributes[name] ?? '';

/** Returns the later of the times that crm_mon and the helper report. Both are local times. */
function readLastChangeSeconds(root: XmlElement | undefined): number {
  const { time, 'cib-last-written': written = time } =
    findChild(findChild(root, 'summary'), 'last_change')?.attributes ?? {};
  return Math.max(Date.parse(`${time}`), Date.parse(`${written}`)) / 1000;
}

function hasStatus({ attributes }: XmlElement, status: string): boolean {
  if (status === 'dc') return isCrmMonTrue(attributes.is_dc);
  if (status === 'orphaned')
    return isCrmMonTrue(attributes.removed ?? attributes.orphaned);
  return isCrmMonTrue(attributes[status]);
}

function addNodes(root: XmlElement | undefined, add: AddSeries): void {
  for (const element of listChildren(findChild(root, 'nodes'), 'node')) {
    const labels = { node: getText(element, 'name'), type: getText(element, 'type') };
    for (const status of NODE_STATUSES)
      add('nodes', { ...labels, status }, hasStatus(element, status));
  }
  for (const node of listChildren(findChild(root, 'node_attributes'), 'node'))
    for (const each of listChildren(node, 'attribute')) {
      const labels = { name: getText(each, 'name'), value: getText(each, 'value') };
      add('node_attributes', { node: getText(node, 'name'), ...labels }, 1);
    }
}

function addFailCounts(root: XmlElement | undefined, add: AddSeries): void {
  for (const node of listChildren(findChild(root, 'node_history'), 'node'))
    for (const history of listChildren(node, 'resource_history')) {
      const labels = { node: getText(node, 'name'), resource: getText(history, 'id') };
      const count = parseScore(getText(history, 'fail-count'));
      const threshold = parseScore(getText(history, 'migration-threshold'));
      add('fail_count', labels, count >= SCORE_INFINITY ? Infinity : count);
      add('migration_threshold', labels, threshold);
    }
}

/**
 * Adds a primitive, or the primitives of a group or clone. Like ha_cluster_exporter, it skips
 * bundles and cloned groups, so that queries that count resources keep their results.
 */
function addResources(parent: XmlElement, add: AddSeries): void {
  const { tagName } = parent;
  const resources =
    tagName === 'resource' ? [parent] : listChildren(parent, 'resource');
  // The stopped instances of a clone have equal labels, and share their series.
  const instances = resources.map((element) => ({
    element,
    labels: {
      node: listChildren(element, 'node').at(-1)?.attributes.name ?? '',
      resource: getText(element, 'id'),
      role: getText(element, 'role').toLowerCase(),
      managed: getText(element, 'managed'),
      agent: getText(element, 'resource_agent'),
      group: tagName === 'group' ? getText(parent, 'id') : '',
      clone: tagName === 'clone' ? getText(parent, 'id') : '',
    },
  }));
  for (const equal of groupBy(instances, ({ labels }) =>
    JSON.stringify(labels),
  ).values())
    for (const status of RESOURCE_STATUSES) {
      const value = equal.some(({ element }) => hasStatus(element, status));
      add('resources', { ...equal[0].labels, status }, value);
    }
}

function addLocationConstraint(element: XmlElement, add: AddSeries): void {
  const labels = {
    constraint: getText(element, 'id'),
    node: getText(element, 'node'),
    resource: getText(element, 'rsc'),
    role: getText(element, 'role').toLowerCase(),
  };
  const score = getText(element, 'score').replace(/infinity/i, 'Infinity');
  add('location_constraints', labels, Number(score));
}
