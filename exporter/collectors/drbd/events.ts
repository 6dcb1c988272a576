import type { ServiceEvent } from '../../model/service.ts';
import { formatList } from '../../util/text.ts';
import { isAlone } from './problems.ts';
import type { DrbdState, Replica } from './state.ts';

/**
 * When connections were lost, and which nodes have all data again. drbd-status
 * remembers the first, and the second is what has changed since the state before.
 */
export function eventsIn(
  before: DrbdState | undefined,
  now: DrbdState,
): ServiceEvent[] {
  const old = nodesOf(copiesIn(now).filter(isOld));
  const lost = copiesIn(now).filter((copy) => copy.since && isAlone(copy));
  return [
    ...nodesOf(lost).map((node) => lossOf(lost.filter((copy) => copy.node === node))),
    ...nodesOf(copiesIn(before).filter(isOld))
      .filter((node) => !old.includes(node))
      .map(returnOf),
  ];
}

type Named = Replica & { readonly resource: string };

const copiesIn = (state: DrbdState | undefined): readonly Named[] =>
  state?.resources.flatMap(({ name: resource, copies }) =>
    copies.map((copy) => ({ ...copy, resource })),
  ) ?? [];

const nodesOf = (copies: readonly Replica[]) => [
  ...new Set(copies.map(({ node }) => node)),
];

const isOld = (copy: Replica): boolean => copy.complete === false || isAlone(copy);

const lossText = (node: string) => `DRBD lost the connection to ${node}`;

/** One for all resources that lost the node. */
const lossOf = (copies: readonly Named[]): ServiceEvent => {
  const [{ node }] = copies as [Named];
  return {
    kind: 'note',
    time: Math.min(...copies.map(({ since = 0 }) => since)),
    node,
    text: lossText(node),
    importance: 2,
    detail: formatList([...new Set(copies.map(({ resource }) => resource))]),
  };
};

const returnOf = (node: string): ServiceEvent => ({
  kind: 'note',
  time: Date.now(),
  node,
  text: `${node} has all data of DRBD again`,
  importance: 0,
  ends: lossText(node),
});
