import {
  type ClusterEvent,
  getAbsence,
  getReturnTime,
  isNodeDeparture,
} from '../../model/event.ts';
import type { HaService } from '../../model/service.ts';
import { groupByKeys } from '../../util/group-by.ts';
import { memoizeByObjectIdentity } from '../../util/memoize.ts';
import { bootId } from '../clocks/clock.ts';
import { MIN_CORRECTED_CLOCK_OFFSET_MS } from '../clocks/clock-offset.ts';
import { type CloneTrace, traceClones } from '../incidents/clone-outages.ts';
import { MAX_STATUS_DELAY_MS } from './missed-recoveries.ts';

/** A status that showed working instances of a clone. */
interface WorkingStatus {
  readonly readAt: number;
  readonly nodes: readonly string[];
  /** The events of the clone that the history had then. */
  readonly knownEvents: readonly ClusterEvent[];
}

const groupByResource = memoizeByObjectIdentity((timeline: readonly ClusterEvent[]) =>
  groupByKeys(timeline, (event) => ('resource' in event ? [event.resource] : [])),
);

/**
 * Finds the clones that have lost their last instance, or have one again without a start. The
 * operations cannot prove an outage, because an instance can be older than all of them.
 */
export class CloneStateDetector {
  readonly #startedAt = Date.now();
  #lastWorkingByResource: ReadonlyMap<string, WorkingStatus> = new Map();

  /** Takes the next status, and returns the events to store. */
  update(
    timeline: readonly ClusterEvent[],
    services: readonly HaService[],
    localNodeId: number | undefined,
  ): readonly ClusterEvent[] {
    const time = Date.now();
    const lastWorkingByResource = new Map<string, WorkingStatus>();
    const availableIds: string[] = [];
    const downIds: string[] = [];
    for (const { parts } of services)
      for (const { id, recoveryEvent, cloneState, workingNodes: nodes = [] } of parts) {
        if (recoveryEvent) continue;
        const events = groupByResource(timeline).get(id) ?? [];
        const lastWorking =
          nodes.length > 0
            ? { readAt: time, nodes, knownEvents: events }
            : this.#lastWorkingByResource.get(id);
        if (lastWorking) lastWorkingByResource.set(id, lastWorking);
        // The change must follow its cause, which a fast clock can have dated.
        if (events[0] && events[0].time > time) continue;
        const last = events.find(({ kind, isLate }) => isLate || kind === 'started');
        const wasDown = last?.kind === 'unavailable';
        if (cloneState === 'down' && !wasDown) downIds.push(id);
        if (cloneState === 'serving' && wasDown) availableIds.push(id);
      }
    this.#lastWorkingByResource = lastWorkingByResource;
    // If a clone can have outlived its recorded operations, none of them may date the outage.
    for (const trace of traceClones(downIds, timeline))
      if (!this.#hasRecordedEnd(trace, timeline, localNodeId))
        availableIds.push(trace.resource);
    const common = { isLate: true, time, clock: bootId, node: '' };
    return [
      ...availableIds.map(
        (resource): ClusterEvent => ({ kind: 'available', ...common, resource }),
      ),
      ...downIds.map(
        (resource): ClusterEvent => ({ kind: 'unavailable', ...common, resource }),
      ),
    ];
  }

  /** Whether the history has the end of each instance that was last seen working. */
  #hasRecordedEnd(
    { resource, lastEndByNode }: CloneTrace,
    timeline: readonly ClusterEvent[],
    localNodeId: number | undefined,
  ): boolean {
    const status = this.#lastWorkingByResource.get(resource);
    const ends = [...lastEndByNode.values()];
    if (!status)
      return ends.some((end) => this.#followsPreviousProcess(end, localNodeId));
    // The departures that cost quorum are derived only later, from the peers' records.
    const isNewer = ({ time }: ClusterEvent): boolean => time >= status.readAt;
    if (
      timeline.some((each) => each.kind === 'quorum' && !each.quorate && isNewer(each))
    )
      return ends.some(isNewer);
    return status.nodes.every((node) => {
      const end = lastEndByNode.get(node);
      return end !== undefined && isNewerThanStatus(end, node, status);
    });
  }

  /** Whether the exporter's previous process cannot have seen a status after an event. */
  #followsPreviousProcess(
    event: ClusterEvent,
    localNodeId: number | undefined,
  ): boolean {
    return isNodeDeparture(event) && getAbsence(event).node.id === localNodeId
      ? getReturnTime(event) >= this.#startedAt - MAX_STATUS_DELAY_MS
      : event.time >= this.#startedAt;
  }
}

/** Whether the end of a node's instance is newer than a status, which can be read when it is outdated. */
function isNewerThanStatus(
  end: ClusterEvent,
  node: string,
  { readAt, knownEvents }: WorkingStatus,
): boolean {
  // An instance is listed on a failed node until that node has been fenced.
  if (isNodeDeparture(end)) return getReturnTime(end) > readAt;
  const wasKnown = knownEvents.some(
    (each) => 'resource' in each && each.node === node && each.time >= end.time,
  );
  // A peer can report an operation before the local status does. But after a failure, a restart
  // by hand looks the same, because it leaves no operation.
  const mayHaveRecovered = wasKnown && end.kind === 'failed';
  return (
    readAt - end.time <
    (mayHaveRecovered ? MIN_CORRECTED_CLOCK_OFFSET_MS : MAX_STATUS_DELAY_MS)
  );
}
