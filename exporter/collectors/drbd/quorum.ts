/** What a resource needs of its nodes, if DRBD 9 itself decides who may write. */
export interface Votes {
  /** How many nodes with a copy: `majority`, `all` or a number. */
  readonly needed: string;
  /** How many of them must have all data: as above, or `off`. */
  readonly complete: string;
  /** What DRBD calls the nodes that do not count. */
  readonly without: readonly number[];
}

export interface Voter {
  readonly node: string;
  /** It has no disk on purpose, and only decides between two halves. */
  readonly isClient: boolean;
  readonly isThere: boolean;
  readonly isComplete: boolean;
}

/** Without one of these nodes, nobody may write. The rules are those of DRBD. */
export function neededIn(
  { needed, complete }: Votes,
  nodes: readonly Voter[],
): readonly string[] {
  const clients = nodes.filter(({ isClient }) => isClient).length;
  const copies = nodes.length - clients;
  const hasQuorum = (present: readonly Voter[]) => {
    const votes = present.filter(({ isClient }) => !isClient);
    const whole = votes.filter(({ isComplete }) => isComplete);
    const missing = countOf(needed, copies) - votes.length;
    const isHalf = missing === 1 && copies % 2 === 0;
    return isHalf
      ? present.length - votes.length >= countOf('majority', clients)
      : missing <= 0 && whole.length >= countOf(complete, copies);
  };
  const present = nodes.filter(({ isThere }) => isThere);
  return present
    .filter((node) => !hasQuorum(present.filter((each) => each !== node)))
    .map(({ node }) => node);
}

function countOf(setting: string, all: number): number {
  if (setting === 'majority') return Math.floor(all / 2) + 1;
  return setting === 'all' ? all : Number(setting) || 0;
}
