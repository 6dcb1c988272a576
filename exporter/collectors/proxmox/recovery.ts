import { sh } from '../../util/shell.ts';
import { formatList, formatListWithVerb } from '../../util/text.ts';
import { effectOf } from './affinity.ts';
import { tieAt } from './placement.ts';
import type { Guest, ProxmoxNode, ProxmoxState, Reason, Rule, Tie } from './state.ts';

/** Why each guest of a node would not run again, or undefined if it would. */
export type Failover = ReadonlyMap<string, Reason | undefined>;

/** Where each guest is or will be. */
type Places = Map<string, readonly string[]>;

/**
 * What Proxmox's HA manager would do with the guests of a node if it failed now, or does
 * if it has. `quorate`: the other nodes would have quorum.
 */
export function failoverOf(
  failed: string,
  state: ProxmoxState,
  quorate = true,
): Failover {
  const others = state.nodes.filter((node) => node.online && node.name !== failed);
  const ready = others.filter(
    (node) => !/^(maintenance|shutdown|restart|fence)$/.test(node.state),
  );
  const isThere = (node: string) => others.some(({ name }) => name === node);
  const rulesOf = effectOf(state);
  const places: Places = new Map(
    state.guests.map((guest) => [guest.id, placesOf(guest).filter(isThere)]),
  );
  const obstacle = obstacleIn(state, others, ready, quorate);
  // Those of a node that has failed before come first.
  const lost = state.guests.filter(({ node }) => !isThere(node));
  const isOwn = ({ node }: Guest) => node === failed;
  const inOrder = [...lost.filter((guest) => !isOwn(guest)), ...lost.filter(isOwn)];
  const reasons = inOrder.map((guest): Reason | undefined => {
    if (guest.state === 'error') return giveUp(guest.id);
    if (obstacle) return obstacle;
    return guest.state === 'freeze'
      ? [`it is frozen until the LRM of ${failed} is back`, 'ha-manager status']
      : recover(guest, ready, rulesOf(guest.id), places);
  });
  return new Map(
    inOrder.flatMap((guest, i) =>
      isOwn(guest) && guest.wanted === 'started' ? [[guest.id, reasons[i]]] : [],
    ),
  );
}

/** What keeps the HA manager from recovering any guest. */
function obstacleIn(
  { disarmed, alive, master }: ProxmoxState,
  others: readonly ProxmoxNode[],
  ready: readonly ProxmoxNode[],
  quorate: boolean,
): Reason | undefined {
  const [other] = others;
  if (disarmed) return ['HA is disarmed'];
  if (!alive && others.some(({ name }) => name === master))
    return ['the HA manager does not work'];
  if (other === undefined) return ['no other node is online', 'pvecm nodes'];
  if (!quorate) return ['the other nodes would lose quorum'];
  if (ready.length > 0) return undefined;
  return [
    `${formatListWithVerb(others.map(({ name }) => name))} in maintenance`,
    `${sh`ha-manager crm-command node-maintenance disable ${other.name}`}   # can move guests there: containers restart`,
  ];
}

/** Moves the guest to another node. Returns why it does not run there. */
function recover(
  guest: Guest,
  ready: readonly ProxmoxNode[],
  { rule, mates, rivals }: ReturnType<ReturnType<typeof effectOf>>,
  places: Places,
): Reason | undefined {
  const countOn = ({ name }: ProxmoxNode, guests: readonly string[]) =>
    guests.filter((each) => places.get(each)?.includes(name)).length;
  const allowed = ready.filter(({ name }) => !rule?.strict || name in rule.nodes);
  if (rule && allowed.length === 0) return refusal(rule, guest);
  // The HA manager does not look at the others if a rival is on each of these.
  const best = highest(allowed, ({ name }) => rule?.nodes[name] ?? -1);
  const free = best.filter((node) => countOn(node, rivals) === 0);
  if (free.length === 0)
    return [
      `it must stay apart from ${formatList(rivals)}`,
      'less /etc/pve/ha/rules.cfg',
    ];
  // Which of these it prefers depends on all guests and on their load.
  const targets = highest(free, (node) => countOn(node, mates));
  places.set(guest.id, [targets[0]?.name ?? '']);
  const problems = targets.flatMap(
    ({ name, lrm }): Pick<Tie, 'reason' | 'movable'> | [] =>
      tieAt(guest.ties, name) ?? (lrm ? [] : { reason: [`no LRM runs on ${name}`] }),
  );
  const [first, ...others] = problems;
  const isLast =
    others.length >= guest.relocations || problems.length === targets.length;
  return (problems.find(({ movable }) => !movable) ?? (isLast ? first : undefined))
    ?.reason;
}

function highest<T>(all: readonly T[], rankOf: (each: T) => number): readonly T[] {
  const best = Math.max(...all.map(rankOf));
  return all.filter((each) => rankOf(each) === best);
}

/** Somebody who allows only the node of the guest wants that. */
function refusal({ name, nodes }: Rule, { node }: Guest): Reason {
  const allowed = Object.keys(nodes);
  const why = `the ${name} allows it only on ${formatList(allowed)}`;
  const command = 'less /etc/pve/ha/*.cfg';
  const isWanted = allowed.join() === node;
  return isWanted ? [why, command, 'wanted'] : [why, command];
}

/** The nodes that have to do with a guest, for the HA manager. */
function placesOf({ node, target, state }: Guest): readonly string[] {
  if (state === 'stopped' || state === 'request_start') return [];
  if (target === undefined) return [node];
  return state === 'request_start_balance' ? [target] : [node, target];
}

export const giveUp = (id: string): Reason => [
  'the HA manager has given up on it',
  sh`ha-manager set ${id} --state disabled   # stops it. Half a minute later: --state started`,
];
