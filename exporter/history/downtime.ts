import { type ClusterEvent, formatDuration } from '../model/event.ts';
import type { Service, ServicePart } from '../model/service.ts';

/** What is needed to say how long services were away. */
interface Situation {
  readonly services: readonly Service[];
  /** All that happened, the newest first. */
  readonly changes: readonly ClusterEvent[];
  readonly time: number;
  /** How long Corosync waits for a silent node, in seconds. */
  readonly tokenTimeout?: number | undefined;
}

interface Outage {
  readonly from: number;
  readonly to: number;
}

/** How long an incident took services away, such as "web away for 25 s". */
export function describeDowntime(
  incident: readonly ClusterEvent[],
  situation: Situation,
): string {
  const times = situation.services
    .map(({ names: [name], parts }) => {
      const outages = parts.flatMap((part) => outagesOf(part, incident, situation));
      return { name, length: lengthOf(outages) };
    })
    // A moment ago, it was still there.
    .filter(({ length }) => length >= 1_000);
  const longest = Math.max(...times.map(({ length }) => length));
  return times.length > 3
    ? `${times.length} services away for up to ${formatDuration(longest)}`
    : times
        .map(({ name, length }) => `${name} away for ${formatDuration(length)}`)
        .join(', ');
}

function outagesOf(
  part: ServicePart,
  incident: readonly ClusterEvent[],
  { changes, time, tokenTimeout = 0 }: Situation,
): readonly Outage[] {
  // Other instances go on meanwhile.
  if (part.recoveryEvent === undefined) return [];
  const isReturn = (change: ClusterEvent) =>
    change.kind === part.recoveryEvent &&
    'resource' in change &&
    change.resource === part.id;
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
      return { from, to: later.at(-1)?.time ?? (part.isUnavailable ? time : from) };
    });
}

/** `returns`: when it began to serve, the last time first. */
function takes(
  change: ClusterEvent,
  { id, recoveryEvent: back }: ServicePart,
  returns: readonly ClusterEvent[],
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
