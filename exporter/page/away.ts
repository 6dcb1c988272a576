import type { Part, Service } from '../services.ts';
import { type Change, duration } from '../story/change.ts';

/** What is needed to say how long services were away. */
interface Situation {
  readonly services: readonly Service[];
  /** All that happened, the newest first. */
  readonly changes: readonly Change[];
  readonly time: number;
  /** How long Corosync waits for a silent node, in seconds. */
  readonly tokenTimeout?: number | undefined;
}

interface Outage {
  readonly from: number;
  readonly to: number;
}

/** How long an incident took services away, such as "web away for 25 s". */
export function awayIn(incident: readonly Change[], situation: Situation): string {
  const times = situation.services
    .map(({ names: [name], parts }) => {
      const outages = parts.flatMap((part) => outagesOf(part, incident, situation));
      return { name, length: lengthOf(outages) };
    })
    // A moment ago, it was still there.
    .filter(({ length }) => length >= 1_000);
  const longest = Math.max(...times.map(({ length }) => length));
  return times.length > 3
    ? `${times.length} services away for up to ${duration(longest)}`
    : times
        .map(({ name, length }) => `${name} away for ${duration(length)}`)
        .join(', ');
}

function outagesOf(
  part: Part,
  incident: readonly Change[],
  { changes, time, tokenTimeout = 0 }: Situation,
): readonly Outage[] {
  // Other instances go on meanwhile.
  if (part.back === undefined) return [];
  const isReturn = (change: Change) =>
    change.kind === part.back && 'resource' in change && change.resource === part.id;
  const returns = changes.filter(isReturn);
  return incident
    .filter((change) => takes(change, part, returns))
    .map((change) => {
      // Corosync waits for the token, and 1.2 times as long for the other nodes, before
      // it calls a node lost.
      const from = change.time - (change.kind === 'loss' ? 2200 * tokenTimeout : 0);
      // A node can be off for longer than the incident. Without quorum, the same node
      // starts a service again, if it had stopped it at all.
      const later = returns.filter(
        (each) =>
          each.time >= from && (change.kind !== 'quorum' || incident.includes(each)),
      );
      return { from, to: later.at(-1)?.time ?? (part.isAway ? time : from) };
    });
}

/** `returns`: when it began to serve, the last time first. */
function takes(
  change: Change,
  { id, back }: Part,
  returns: readonly Change[],
): boolean {
  const last = returns.find(({ time }) => time <= change.time);
  const ranOn = (name: string | undefined) =>
    last !== undefined && 'node' in last && last.node === name;
  if (!('resource' in change)) {
    const isThere = 'resources' in change && change.resources?.includes(id) === true;
    // Before somebody stops a node, its services move, if they can.
    return isThere && (change.kind !== 'membership' || ranOn(change.left[0]?.name));
  }
  if (change.resource !== id) return false;
  // An instance that was not promoted can stop, too.
  return change.kind === 'stopped'
    ? back === 'started' || ranOn(change.node)
    : change.kind === 'failed' || change.kind === 'demoted';
}

/** The time that they cover together. */
function lengthOf(outages: readonly Outage[]): number {
  let [length, end] = [0, 0];
  for (const { from, to } of [...outages].sort((a, b) => a.from - b.from)) {
    length += Math.max(0, to - Math.max(from, end));
    end = Math.max(end, to);
  }
  return length;
}
