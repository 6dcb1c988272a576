import type { Service, ServicePart } from '../../model/service.ts';
import type { Manager } from '../../model/transitional.ts';
import { HOUR_SECONDS } from '../../util/time.ts';
import { explainCause } from './causes.ts';
import { type Group, groupsIn } from './groups.ts';
import { problemsIn } from './problems.ts';
import { isIdle } from './resource-status.ts';
import { type Found, fateOf, type Outlook } from './service-status.ts';
import type { PacemakerNode, PacemakerState, Resource } from './state.ts';

/** What Pacemaker runs, and what is wrong. */
export function managerOf(state: PacemakerState, outlook: Outlook): Manager {
  const found = groupsIn(state).map((group) => ({
    group,
    fate: fateOf(group, state, outlook),
  }));
  return {
    services: found.map(({ group, fate }) => serviceOf(group, fate, state)),
    problems: [...problemsIn(state, found)],
    nodes: state.nodes.map(nodeOf),
    ignoresQuorum: state.withoutQuorum === 'ignore',
    freezesWithoutQuorum: state.withoutQuorum === 'freeze',
    fencingDisabled: !state.fencing,
  };
}

function serviceOf(
  { name, resources, nodes, promoted }: Group,
  { cause, device, ...fate }: Found,
  state: PacemakerState,
): Service {
  const usable = state.nodes.filter(({ online, standby }) => online && !standby);
  const everywhere =
    nodes.length > 1 &&
    promoted.length === 0 &&
    usable.every((node) => nodes.includes(node.name));
  const { text: why = fate.reason, command = fate.command } = cause
    ? explainCause(cause)
    : {};
  // Pacemaker does not manage either what it has blocked.
  const isWorkedOn = resources.some(({ managed, blocked }) => !managed && !blocked);
  return {
    names: [name],
    parts: resources.map(partOf),
    nodes,
    promoted,
    everywhere,
    drbdResources: dataOf(resources, state),
    status: {
      ...fate,
      reason: why,
      command,
      forSeconds: isWorkedOn ? 4 * HOUR_SECONDS : undefined,
    },
  };
}

/** The resources of DRBD that these resources manage, or need. */
function dataOf(resources: readonly Resource[], state: PacemakerState): string[] {
  const found = new Set(resources);
  // What is added meanwhile has its turn, too.
  for (const { needs } of found) {
    const isNeeded = ({ id }: Resource) =>
      needs.some(({ resource }) => resource === id);
    for (const other of state.resources.filter(isNeeded)) found.add(other);
  }
  return [...found].flatMap(({ data }) => data ?? []);
}

function partOf(resource: Resource): ServicePart {
  const { id, clone, promotable } = resource;
  const back = promotable ? 'promoted' : clone ? undefined : 'started';
  return { id, isUnavailable: isIdle(resource), recoveryEvent: back };
}

const nodeOf = ({ id, name, standby }: PacemakerNode): Manager['nodes'][number] => ({
  id,
  name,
  ...(standby && { note: 'standby' }),
});
