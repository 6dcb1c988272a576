import { getReadingValue, isResponding } from '../collectors/corosync/daemon.ts';
import { serializeCorosyncStateV1 } from '../collectors/corosync/legacy-state-v1.ts';
import { serializeDrbdStateV1 } from '../collectors/drbd/legacy-state-v1.ts';
import { serializePacemakerStateV1 } from '../collectors/pacemaker/legacy-state-v1.ts';
import { serializeProxmoxStateV1 } from '../collectors/proxmox/legacy-state-v1.ts';
import {
  dedupeByLegacyLabels,
  serializeLegacyAlert,
} from '../health/legacy-phrases.ts';
import type { ClusterState, HealthSettings } from '../health/state.ts';
import { serializePeerReportsV1 } from '../peers/legacy-protocol.ts';

/**
 * What /api/v1/state shows: everything that is known, with two keys for each of these.
 */
export function serializeStateV1(state: ClusterState): object {
  const { proxmox, lastProxmox, views, alerts, settings } = state;
  const proxmoxState = getReadingValue(proxmox) ?? lastProxmox;
  return {
    ...serializeCorosyncStateV1(state),
    changes: state.changes,
    ...serializeDrbdStateV1(state),
    alerts: dedupeByLegacyLabels(
      alerts.filter((alert) => alert.state === 'firing'),
    ).map(serializeLegacyAlert),
    settings: serializeLegacySettings(settings),
    views: serializePeerReportsV1(views),
    ...serializePacemakerStateV1(state),
    proxmoxUp: isResponding(proxmox),
    proxmox: proxmoxState && serializeProxmoxStateV1(proxmoxState),
  };
}

function serializeLegacySettings({
  overrides,
  selectsAttributes,
}: HealthSettings): object {
  const entries = overrides.flatMap(({ key, selector, forSeconds }) => {
    const value = forSeconds === Infinity ? 'never' : forSeconds;
    const singular =
      'phrase' in selector ? `${selector.subject ?? ''} ${selector.phrase}` : key;
    return [key, singular.trim()].map((name) => [name, value]);
  });
  return { problems: Object.fromEntries(entries), attributes: selectsAttributes };
}
