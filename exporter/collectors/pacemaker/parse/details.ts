import type { Cause } from '../causes.ts';
import type { Amounts, PacemakerState, Resource } from '../state.ts';
import { type Cib, idOf, valuesIn } from './cib.ts';
import type { History } from './operations.ts';
import { type Hosts, hostOf } from './resources.ts';
import { type Element, find } from './xml.ts';

/** Adds what only /api/v1/state shows, for other programs. Nothing is judged by it. */
export function withDetails(
  state: PacemakerState,
  cib: Cib,
  result: Element | undefined,
  hosts: Hosts,
): PacemakerState {
  const all = (section: string, name: string) => find(find(result, section)[0], name);
  const fit = fitIn(all('node_attributes', 'node'), hosts);
  const rules = cib.constraints.flatMap((constraint) => find(constraint, 'rule'));
  const measured = new Map(rules.map((rule) => [idOf(rule), measuredIn(rule).at(-1)]));
  const unfencer = state.resources.find(({ agent }) => /_(scsi|mpath)$/.test(agent));
  const fencings = all('fence_history', 'fence_event');
  return {
    ...state,
    nodes: state.nodes.map((node) => ({
      ...node,
      capacity: amountsIn(valuesIn(cib.nodes.get(node.name), 'utilization'), cib),
      fencedOffBy: isFencedOff(node.name, fencings)
        ? (unfencer?.id ?? 'Pacemaker')
        : undefined,
    })),
    resources: state.resources.map((resource) => ({
      ...resource,
      load: amountsIn(cib.valuesOf(resource.id, 'utilization'), cib),
      interleaved: isInterleaved(resource, cib),
      unmanagedBy: resource.managed ? undefined : unmanagedBy(resource, state, cib),
      unfit: unfitNodesOf(resource, fit),
    })),
    bans: state.bans.map((ban) => ({ ...ban, attribute: measured.get(ban.id) })),
  };
}

/** Undefined if Pacemaker does not look at them. */
function amountsIn(
  values: ReadonlyMap<string, string>,
  { options }: Cib,
): Amounts | undefined {
  if ((options.get('placement-strategy') ?? 'default') === 'default') return undefined;
  return Object.fromEntries([...values].map(([name, value]) => [name, Number(value)]));
}

const unfitNodesOf = (
  { id, promotable, active }: Resource,
  fit: ReadonlySet<string>,
): string[] =>
  active
    .filter(
      ({ node, promoted }) => promotable && !promoted && !fit.has(`${id} ${node}`),
    )
    .map(({ node }) => node);

/** Resources and nodes, where the agent has left a score that allows a promotion. */
const fitIn = (nodes: readonly Element[], hosts: Hosts): ReadonlySet<string> =>
  new Set(
    nodes.flatMap((node) =>
      find(node, 'attribute').flatMap(({ attributes: { name, value } }) =>
        name?.startsWith('master-') && /^\+?(\d+|INFINITY)$/i.test(`${value}`)
          ? `${name.replace('master-', '')} ${hostOf(node.attributes.name, hosts)}`
          : [],
      ),
    ),
  );

/** pacemaker-status leaves out what people have set. Rules can contain others. */
const measuredIn = (rule: Element): string[] => [
  ...find(rule, 'expression').map(({ attributes }) => `${attributes.attribute}`),
  ...find(rule, 'rule').flatMap(measuredIn),
];

/** The last attempt to switch it on has failed. */
const isFencedOff = (node: string, fencings: readonly Element[]): boolean =>
  fencings.find(
    ({ attributes: { action, status, target } }) =>
      action === 'on' && status !== 'pending' && target === node,
  )?.attributes.status === 'failed';

const YES = /^(true|yes|on|y|1)$/i;
const NO = /^(false|no|off|n|0)$/i;

const isInterleaved = ({ clone }: Resource, cib: Cib): boolean =>
  YES.test(
    `${cib.metaOf(clone, 'interleave')[0]?.[1] ?? cib.defaults.get('interleave')}`,
  );

function unmanagedBy(
  { id, active, blocked }: Resource,
  { nodes, maintenance }: PacemakerState,
  cib: Cib,
): Cause | undefined {
  const kind = 'unmanaged';
  const settings = { maintenance: YES, 'is-managed': NO };
  for (const [detail, meaning] of Object.entries(settings))
    for (const [name, value] of cib.metaOf(id, detail))
      if (meaning.test(value)) return { kind, name, detail };
  const isMaintained = nodes.some(
    ({ name, maintenance }) => maintenance && active.some(({ node }) => node === name),
  );
  if (blocked || maintenance || isMaintained) return undefined;
  // It is the default for all resources.
  return { kind, name: id, detail: 'is-managed' };
}

/**
 * Wrong parameters, missing permissions or programs: the results 2 to 5 of OCF. After a
 * recurring monitor, 3 only means that it starts again.
 */
export const refusalIn = ({ operations }: History): string | undefined =>
  operations.find(({ attributes: { rc, interval } }) =>
    (/[1-9]/.test(interval ?? '') ? /^[245]$/ : /^[2-5]$/).test(`${rc}`),
  )?.attributes.rc_text ?? undefined;
