import type { ClusterState } from '../../health/state.ts';
import {
  findCompleteSince,
  groupEventsIntoIncidents,
  type Incident,
} from '../../history/incidents/incidents.ts';
import {
  describeQuorumLoss,
  type QuorumLoss,
} from '../../history/incidents/quorum-losses.ts';
import {
  formatRfc3339Time,
  type ReportOriginJsonV1,
  serializeReportOriginV1,
} from './origin-v1.ts';

/** The body of /api/v1/history, and the output of `history --json`. See docs/api.md. */
export interface HistoryJsonV1 extends ReportOriginJsonV1 {
  /** When the exporter began to record events. */
  readonly recordedSince: string;
  /** No event has been evicted since this time. */
  readonly completeSince?: string;
  /** Why the history is not being recorded or saved, if so. */
  readonly error?: string | undefined;
  /** Incidents that ended before this time are omitted. Absent if no limit was requested. */
  readonly since?: string | undefined;
  /** The incidents, oldest first. */
  readonly incidents: readonly IncidentJsonV1[];
}

/** An incident with its events and the downtime that it caused, in the JSON of `history`. */
export interface IncidentJsonV1 {
  readonly title: string;
  /** When the event in the title happened. */
  readonly time: string;
  readonly severity: 'critical' | 'warning' | 'info';
  readonly firstEventAt: string;
  readonly lastEventAt: string;
  /** The nodes that left in this incident and have not rejoined. */
  readonly offlineNodes: readonly string[];
  /** The reporting node has no quorum, so `offlineNodes` may be running. Absent if not. */
  readonly unreachable?: true | undefined;
  /** The losses of quorum whose duration is known, oldest first. */
  readonly quorumLosses?: readonly QuorumLossJsonV1[];
  readonly downtimes: readonly {
    readonly service: string;
    readonly startedAt: string;
    readonly seconds: number;
    readonly ongoing: boolean;
    /** `startedAt` is inferred, so the service was down for at most `seconds`. Absent if not. */
    readonly upperBound?: true | undefined;
  }[];
  /** The services whose downtime is unknown. Absent if there are none. */
  readonly unknownDowntimes?: readonly string[] | undefined;
  /** All events, oldest first. */
  readonly events: readonly {
    readonly time: string;
    readonly text: string;
    readonly detail?: string | undefined;
  }[];
}

/** A time without quorum, in the JSON of `history`. */
interface QuorumLossJsonV1 {
  /** The nodes that are known to have had no quorum. Absent if the whole cluster had none. */
  readonly nodes?: readonly string[] | undefined;
  readonly startedAt: string;
  readonly seconds: number;
  readonly ongoing: boolean;
  /** The loss lasted for at most `seconds`. Absent if all of it was observed. */
  readonly upperBound?: true | undefined;
  /** All links of these nodes were down at some moment. Absent unless the events show it. */
  readonly allLinksDown?: true | undefined;
  readonly text: string;
}

const SEVERITY_BY_LEVEL: Readonly<
  Record<Incident['level'], IncidentJsonV1['severity']>
> = { bad: 'critical', warning: 'warning', '': 'info' };

/**
 * Converts the incidents of a snapshot to their public JSON form. With `maxAgeMs`, it omits
 * those that ended longer ago. An incident is never cut, because its start explains the rest.
 */
export function serializeHistoryV1(
  state: ClusterState,
  maxAgeMs?: number,
): HistoryJsonV1 {
  const sinceMs = maxAgeMs === undefined ? 0 : Math.max(0, state.time - maxAgeMs);
  return {
    ...serializeReportOriginV1(state),
    recordedSince: formatRfc3339Time(state.historyStartedAt),
    completeSince: formatRfc3339Time(
      findCompleteSince(state.events, state.historyStartedAt),
    ),
    error: state.collectorErrors.history,
    since: maxAgeMs === undefined ? undefined : formatRfc3339Time(sinceMs),
    incidents: groupEventsIntoIncidents(state, state.manager)
      .filter((incident) => lastsUntil(incident, sinceMs))
      .reverse()
      .map(serializeIncident),
  };
}

const lastsUntil = (
  { lastEventAt, offlineNodeNames, quorumLosses, downtimes }: Incident,
  timeMs: number,
): boolean =>
  lastEventAt >= timeMs ||
  offlineNodeNames.length > 0 ||
  quorumLosses.some(({ isOngoing }) => isOngoing) ||
  downtimes.some(
    ({ isStillDown, startedAt, durationMs }) =>
      isStillDown || startedAt + durationMs >= timeMs,
  );

const serializeIncident = (incident: Incident): IncidentJsonV1 => ({
  title: incident.title,
  time: formatRfc3339Time(incident.time),
  severity: SEVERITY_BY_LEVEL[incident.level],
  firstEventAt: formatRfc3339Time(incident.firstEventAt),
  lastEventAt: formatRfc3339Time(incident.lastEventAt),
  offlineNodes: incident.offlineNodeNames,
  unreachable:
    (incident.lacksQuorum && incident.offlineNodeNames.length > 0) || undefined,
  quorumLosses: incident.quorumLosses.map(serializeQuorumLoss),
  downtimes: incident.downtimes.map((downtime) => ({
    service: downtime.serviceName,
    startedAt: formatRfc3339Time(downtime.startedAt),
    seconds: Math.round(downtime.durationMs / 1000),
    ongoing: downtime.isStillDown,
    upperBound: downtime.isUpperBound || undefined,
  })),
  unknownDowntimes:
    incident.unmeasuredServiceNames.length > 0
      ? incident.unmeasuredServiceNames
      : undefined,
  events: incident.entries.map(({ time, text, detail }) => ({
    time: formatRfc3339Time(time),
    text,
    detail: detail || undefined,
  })),
});

const serializeQuorumLoss = (loss: QuorumLoss): QuorumLossJsonV1 => ({
  nodes: loss.nodeNames,
  startedAt: formatRfc3339Time(loss.startedAt),
  seconds: Math.round(loss.durationMs / 1000),
  ongoing: loss.isOngoing,
  upperBound: loss.isUpperBound || undefined,
  allLinksDown: loss.wereAllLinksDown || undefined,
  text: describeQuorumLoss(loss),
});
