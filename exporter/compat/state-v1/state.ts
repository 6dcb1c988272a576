import { toWireReport } from '../../formats/peer-messages.ts';
import type { ClusterState, HealthCheckSettings } from '../../health/state.ts';
import { getStatusIfAvailable, isDaemonResponding } from '../../model/component.ts';
import type { ClusterEvent } from '../../model/event.ts';
import type { NodeReportSharedWithPeers } from '../../model/peers.ts';
import { dedupeByLegacyLabels, serializeLegacyAlert } from '../phrases.ts';
import { serializeCorosyncStateV1 } from './corosync.ts';
import { serializeDrbdForApiV1 } from './drbd.ts';
import { serializePacemakerForApiV1 } from './pacemaker.ts';
import { serializeProxmoxForApiV1 } from './proxmox.ts';

/**
 * Maps a snapshot to the frozen JSON format of /api/v1/state. Each serializer lists its keys
 * explicitly, so a new or renamed field of the snapshot does not change the format.
 */
export function serializeStateV1(state: ClusterState): object {
  const proxmox = getStatusIfAvailable(state.proxmox) ?? state.lastProxmox;
  const firing = state.alerts.filter((alert) => alert.state === 'firing');
  return {
    ...serializeCorosyncStateV1(state),
    ...serializePacemakerForApiV1(state),
    ...serializeDrbdForApiV1(state),
    proxmoxUp: isDaemonResponding(state.proxmox),
    proxmox: proxmox && serializeProxmoxForApiV1(proxmox),
    // The fields of an event are a released format themselves, in the history file too.
    changes: listEventsV1(state.events),
    views: serializePeerReportsV1(state.peerReports),
    alerts: dedupeByLegacyLabels(firing).map(serializeLegacyAlert),
    settings: serializeLegacySettings(state.settings),
  };
}

const KINDS_AFTER_V1: ReadonlySet<ClusterEvent['kind']> = new Set([
  'alert',
  'evicted',
  'operator',
  'unavailable',
  'available',
]);

/** Returns the events for /api/v1/state, which has only the kinds and keys of version 0.6.0. */
const listEventsV1 = (events: readonly ClusterEvent[]): readonly object[] =>
  events
    .filter(({ kind }) => !KINDS_AFTER_V1.has(kind))
    .map((event) => {
      if (event.kind === 'fenced')
        return {
          ...event,
          requestedOn: undefined,
          wasTerminateSet: undefined,
          wasRequestedByLibrary: undefined,
        };
      if (!('resource' in event)) return event;
      return {
        ...event,
        task: undefined,
        durationMs: undefined,
        call: undefined,
        service: undefined,
        causesFencing: undefined,
      };
    });

/**
 * Maps the peer reports to `views` in /api/v1/state. Membership records are left out,
 * because `changes` has the events that are derived from them.
 */
export function serializePeerReportsV1(
  reports: Readonly<Record<number, NodeReportSharedWithPeers>>,
): object {
  return Object.fromEntries(
    Object.entries(reports).map(([nodeId, report]) => {
      const { stays, dryRun, links, paced, steps, ahead, knownHash, ...view } =
        toWireReport(report);
      const news = view.news && listEventsV1(view.news);
      const hasOnlyNewKinds = news?.length === 0 && view.news?.length !== 0;
      return [nodeId, { ...view, news: hasOnlyNewKinds ? undefined : news }];
    }),
  );
}

/**
 * Converts the health check settings to the key `settings` of /api/v1/state. As in release
 * 0.6.0, each alert delay from exporter.yml is listed as it was written, and once more for
 * each node or resource that it names.
 */
function serializeLegacySettings({
  overrides,
  selectsAttributes,
}: HealthCheckSettings): object {
  const entries = overrides.flatMap(({ key, selector, forSeconds }) => {
    const value = forSeconds === Infinity ? 'never' : forSeconds;
    const singular =
      'phrase' in selector ? `${selector.subject ?? ''} ${selector.phrase}` : key;
    return [key, singular.trim()].map((name) => [name, value]);
  });
  return { problems: Object.fromEntries(entries), attributes: selectsAttributes };
}
