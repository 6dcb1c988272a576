import type { CorosyncState } from '../../corosync/state.ts';
import type { ResourceManagerState } from '../../model/service.ts';
import { memoizeByIdentityAndDeepEquality } from '../../util/memoize.ts';
import type { FailoverPredictionsByNodeId } from './failover-status.ts';
import { groupResourcesIntoServices } from './service-groups.ts';
import {
  determineServiceStatus,
  type PredictionsAndRemovedNodes,
} from './service-status.ts';
import {
  type ServiceWithStatus,
  summarizePacemakerServicesAndNodes,
} from './services.ts';
import type { PacemakerState } from './state.ts';

/** The services of one Pacemaker status, and the inputs from which their status follows. */
export interface ServiceAssessment extends PredictionsAndRemovedNodes {
  readonly state: PacemakerState;
  readonly services: readonly ServiceWithStatus[];
  /** The services and nodes for display. */
  readonly manager: ResourceManagerState;
}

type PeerReportsAndConfig = Pick<CorosyncState, 'peerReports' | 'configuration'>;

/**
 * Determines the status of each Pacemaker service (a group, bundle or single resource). That
 * is slow with many resources, so the same object is returned until Pacemaker's status, the
 * failover predictions or the list of removed nodes changes.
 */
export const assessServices = (
  state: PacemakerState,
  cluster: PeerReportsAndConfig,
): ServiceAssessment =>
  createAssessment(state, {
    predictions: collectPredictions(cluster),
    removedNodes: listRemovedNodes(state, cluster),
  });

const createAssessment = memoizeByIdentityAndDeepEquality(
  (state: PacemakerState, context: PredictionsAndRemovedNodes): ServiceAssessment => {
    const services = groupResourcesIntoServices(state).map((service) => ({
      ...service,
      status: determineServiceStatus(service, state, context),
    }));
    const manager = summarizePacemakerServicesAndNodes(
      state,
      services,
      context.removedNodes,
    );
    return { ...context, state, services, manager };
  },
);

/** Lists the nodes that Pacemaker still lists, although corosync.conf does not. */
export function listRemovedNodes(
  state: PacemakerState,
  { configuration }: Pick<CorosyncState, 'configuration'>,
): string[] {
  const configuredIds = new Set(configuration?.nodes.map(({ id }) => id));
  const isRemoved = (id: number | undefined): boolean =>
    id !== undefined && configuration?.hasNodeList === true && !configuredIds.has(id);
  return state.nodes.filter(({ id }) => isRemoved(id)).map(({ name }) => name);
}

/** Collects the peers' failover predictions. */
const collectPredictions = ({
  peerReports,
}: PeerReportsAndConfig): FailoverPredictionsByNodeId =>
  new Map(
    Object.entries(peerReports).map(([id, { blockedResources, failoverBlockers }]) => [
      Number(id),
      { blockedResources, failoverBlockers },
    ]),
  );
