import type { Relation, Resource } from '../state.ts';
import { type Cib, idOf } from './cib.ts';
import { type Attribute, type Element, find } from './xml.ts';

/** The name of a resource, group, clone, bundle or tag, and what is said about it. */
type Statement = readonly [name: string, relation: Relation];

/** Adds what constraints say: what each resource needs, and what it may not run beside. */
export function withRelations(resources: readonly Resource[], cib: Cib): Resource[] {
  const inGroups = cib.groups.flatMap((members) => inOrder(members));
  const needs = byResource([...inGroups, ...cib.constraints.flatMap(needsIn)], cib);
  const rivals = byResource(cib.constraints.flatMap(rivalsIn), cib);
  return resources.map((resource) => ({
    ...resource,
    needs: needs.get(resource.id) ?? [],
    rivals: rivals.get(resource.id) ?? [],
  }));
}

function byResource(statements: readonly Statement[], cib: Cib) {
  const relations = new Map<string, Relation[]>();
  for (const [name, relation] of statements) {
    const others = relation.resource
      ? cib.membersOf(relation.resource).map((resource) => ({ ...relation, resource }))
      : [relation];
    for (const id of cib.membersOf(name))
      relations.set(id, [...(relations.get(id) ?? []), ...others]);
  }
  return relations;
}

/** Each member needs the one before it. */
const inOrder = (members: readonly string[], how: Relation = {}): Statement[] =>
  members.slice(1).map((member, i) => [member, { resource: `${members[i]}`, ...how }]);

/** Most constraints only prefer something. */
function needsIn(constraint: Element): Statement[] {
  const { tagName, attributes: at } = constraint;
  const sets = find(constraint, 'resource_set').map(setIn);
  const orPair = (...pair: Step[]) => (sets.length > 0 ? sets : pair);
  if (tagName === 'rsc_ticket') {
    const need = { ticket: `${at.ticket}`, toPromote: isPromoted(at['rsc-role']) };
    const names = orPair(single(at.rsc)).flatMap(({ members }) => members);
    return names.map((name) => [name, need]);
  }
  if (tagName === 'rsc_colocation' && scoreOf(at.score) >= INFINITY) {
    const steps = orPair(
      single(at.rsc, at['rsc-role']),
      single(at['with-rsc'], at['with-rsc-role']),
    );
    return needsAlong(steps.reverse(), { beside: true });
  }
  const { 'first-action': first = 'start', 'then-action': then = first } = at;
  const isMandatory = at.kind ? at.kind === 'Mandatory' : scoreOf(at.score ?? '1') > 0;
  if (tagName !== 'rsc_order' || !isMandatory || /stop|demote/.test(`${first} ${then}`))
    return [];
  const steps = orPair(single(at.first, first), single(at.then, then));
  return needsAlong(steps, { ordered: at.symmetrical !== 'false' });
}

/** The pairs that a constraint keeps apart. */
function rivalsIn({ tagName, attributes: at }: Element): Statement[] {
  const isApart = tagName === 'rsc_colocation' && scoreOf(at.score) <= -INFINITY;
  if (!isApart || !at.rsc) return [];
  const other = `${at['with-rsc']}`;
  const [own, theirs] = [isPromoted(at['rsc-role']), isPromoted(at['with-rsc-role'])];
  return [
    [at.rsc, { resource: other, promoted: theirs, toPromote: own }],
    [other, { resource: at.rsc, promoted: own, toPromote: theirs }],
  ];
}

const INFINITY = 1_000_000;
const scoreOf = (score: Attribute): number =>
  Number(`${score}`.replace(/infinity/i, `${INFINITY}`));
const isPromoted = (role: Attribute) => /^(promoted?|master)$/i.test(`${role}`);

/** A set of resources, or one side of a constraint. */
interface Step {
  readonly members: readonly string[];
  readonly promoted: boolean;
  readonly sequential?: boolean;
  /** One of the members is enough for the next step. */
  readonly any?: boolean;
}

const single = (name: Attribute, role?: Attribute): Step => ({
  members: [`${name}`],
  promoted: isPromoted(role),
});

const setIn = (set: Element): Step => ({
  members: find(set, 'resource_ref').map(idOf),
  promoted: isPromoted(set.attributes.role ?? set.attributes.action),
  sequential: set.attributes.sequential !== 'false',
  any: set.attributes['require-all'] === 'false',
});

/** The members of each step need those of the step before. */
const needsAlong = (steps: readonly Step[], how: Relation): Statement[] =>
  steps.flatMap(({ members, promoted: toPromote, sequential }, i) => {
    const { members: before = [], promoted = false, any } = steps[i - 1] ?? {};
    const needs = (any ? [] : before).map((resource) => ({
      resource,
      promoted,
      toPromote,
      ...how,
    }));
    return [
      ...inOrder(sequential ? members : [], { promoted: toPromote, toPromote, ...how }),
      ...members.flatMap((member) => needs.map((need): Statement => [member, need])),
    ];
  });
