import { isSet, linesIn, sectionsOf } from './section-config.ts';

/** Copies of the disks of a guest on other nodes. */
interface Replicas {
  /**
   * The nodes that have one, or should have one if only the guest's own node can tell.
   */
  readonly nodes: readonly string[];
  /** Those that are not renewed any more, with their age in days. */
  readonly old: readonly (readonly [node: string, days: number])[];
  /** They are configured, and have never worked. */
  readonly failed: boolean;
}

/** A job is configured for all nodes, and only the one with the guest knows its result. */
export function replicasIn(
  files: ReadonlyMap<string, string>,
): (id: string, node: string) => Replicas {
  const jobs = sectionsOf(files.get('replication.cfg'));
  const [[self] = [], ...lines] = linesIn(files.get('replicas'));
  const results = new Map(
    lines.map(([id, target, age, result]) => [`${id} ${target}`, [age, result]]),
  );
  return (id, node) => {
    const copies = jobs
      .filter((job) => job.id.startsWith(`${id}-`))
      .map(({ target = '', disable }): [string, number] => {
        const [age, result] = results.get(`${id} ${target}`) ?? [];
        const isRenewed = node !== self || (result === 'good' && !isSet(disable));
        return [target, isRenewed ? 0 : Number(age)];
      });
    // Without a number, there never was one.
    const made = copies.filter(([, days]) => days >= 0);
    return {
      nodes: made.map(([target]) => target),
      old: made.filter(([, days]) => days > 0),
      failed: copies.length > 0 && made.length === 0,
    };
  };
}
