import { type ClusterEvent, formatDuration } from '../model/event.ts';
import type { HaService, HaServiceResource } from '../model/service.ts';

/** The cluster data from which service downtime is calculated. */
export interface ServiceDowntimeInputs {
  readonly services: readonly HaService[];
  /** The whole event history, newest first. */
  readonly events: readonly ClusterEvent[];
  /** The current time, in milliseconds since the epoch. */
  readonly now: number;
  /** Corosync's token timeout; 0 if it is unknown. */
  readonly tokenTimeoutSeconds: number;
}

/** How long one service was down because of one incident. */
export interface ServiceDowntime {
  readonly serviceName: string;
  /** When the service first went down, in milliseconds since the epoch. */
  readonly startedAt: number;
  /** The total time for which it was down. It may have run again in between. */
  readonly durationMs: number;
  /** The service has not recovered, so `durationMs` reaches to the present. */
  readonly isStillDown: boolean;
}

interface Interval {
  readonly start: number;
  readonly end: number;
  readonly isOpen: boolean;
}

/**
 * The shortest service downtime that is reported. A service with less downtime is treated as
 * having kept running.
 */
const MIN_DOWNTIME_MS = 1_000;
/**
 * The most services that a downtime summary lists by name. If more were down, it gives only
 * their number.
 */
export const MAX_NAMED_SERVICES = 3;
/**
 * The milliseconds that Corosync needs to detect a failed node, per second of token timeout.
 * It waits for the token timeout plus the consensus timeout, which is 1.2 times as long.
 */
const DETECTION_MS_PER_TOKEN_SECOND = 2_200;

/** Lists the services that were down because of the events of an incident. */
export function measureServiceDowntimes(
  incident: readonly ClusterEvent[],
  context: ServiceDowntimeInputs,
): readonly ServiceDowntime[] {
  return context.services
    .map(({ names: [serviceName = ''], parts }): ServiceDowntime => {
      const intervals = parts.flatMap((part) => findDowntime(part, incident, context));
      return {
        serviceName,
        startedAt: Math.min(...intervals.map(({ start }) => start)),
        durationMs: measureUnionMs(intervals),
        isStillDown: intervals.some(({ isOpen }) => isOpen),
      };
    })
    .filter(({ durationMs }) => durationMs >= MIN_DOWNTIME_MS);
}

/**
 * Summarizes how long services were down, such as "web down for 25 s". Returns an empty
 * string if no service was affected.
 */
export function describeServiceDowntimes(
  downtimes: readonly ServiceDowntime[],
): string {
  if (downtimes.length > MAX_NAMED_SERVICES) {
    const longestMs = Math.max(...downtimes.map(({ durationMs }) => durationMs));
    return `${downtimes.length} services down for up to ${formatDuration(longestMs)}`;
  }
  return downtimes
    .map(
      ({ serviceName, durationMs }) =>
        `${serviceName} down for ${formatDuration(durationMs)}`,
    )
    .join(', ');
}

function findDowntime(
  part: HaServiceResource,
  incident: readonly ClusterEvent[],
  { events, now, tokenTimeoutSeconds }: ServiceDowntimeInputs,
): readonly Interval[] {
  // Without a recovery event, the resource has other instances that keep serving.
  if (part.recoveryEvent === undefined) return [];
  const recoveries = events.filter(
    (event) =>
      event.kind === part.recoveryEvent &&
      'resource' in event &&
      event.resource === part.id,
  );
  const detectionMs = DETECTION_MS_PER_TOKEN_SECOND * tokenTimeoutSeconds;
  return incident
    .filter((event) => interruptsResource(event, part, recoveries))
    .map((event) => {
      const start = event.time - (event.kind === 'loss' ? detectionMs : 0);
      // A node can be offline for longer than the incident lasts, so a later recovery
      // counts. After a loss of quorum it does not: the same node restarts the resource
      // when quorum returns, if it had stopped the resource at all.
      const firstRecovery = recoveries
        .filter(
          (recovery) =>
            recovery.time >= start &&
            (event.kind !== 'quorum' || incident.includes(recovery)),
        )
        .at(-1);
      const isOpen = !firstRecovery && part.isUnavailable;
      return { start, end: firstRecovery?.time ?? (isOpen ? now : start), isOpen };
    });
}

/**
 * Whether an event made a resource stop serving clients. `recoveries` are the events in which
 * the resource began to serve, newest first.
 */
function interruptsResource(
  event: ClusterEvent,
  { id, recoveryEvent }: HaServiceResource,
  recoveries: readonly ClusterEvent[],
): boolean {
  const previous = recoveries.find(({ time }) => time <= event.time);
  const servedOn = (nodeName: string | undefined) =>
    previous !== undefined && 'node' in previous && previous.node === nodeName;
  if (!('resource' in event)) {
    const isListed = 'resources' in event && event.resources?.includes(id) === true;
    // Before a clean shutdown, resources move to another node if they can.
    return isListed && (event.kind !== 'membership' || servedOn(event.left[0]?.name));
  }
  if (event.resource !== id) return false;
  // Stopping an unpromoted instance does not interrupt a promotable resource.
  return event.kind === 'stopped'
    ? recoveryEvent === 'started' || servedOn(event.node)
    : event.kind === 'failed' || event.kind === 'demoted';
}

/** The total time that the intervals cover, counting overlaps once. */
function measureUnionMs(intervals: readonly Interval[]): number {
  let totalMs = 0;
  let coveredUntil = 0;
  for (const { start, end } of [...intervals].sort((a, b) => a.start - b.start)) {
    totalMs += Math.max(0, end - Math.max(start, coveredUntil));
    coveredUntil = Math.max(coveredUntil, end);
  }
  return totalMs;
}
