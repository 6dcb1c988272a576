import type { ResourceManagerState } from '../../../model/service.ts';
import { memoizeByIdentityAndDeepEquality } from '../../../util/memoize.ts';
import type { CorosyncState } from '../../state.ts';
import type { PacemakerState } from '../state.ts';
import { findCrashLoops } from './clone-clients.ts';
import type { FailoverPredictionsByNodeId } from './failover-status.ts';
import { groupResourcesIntoServices } from './service-groups.ts';
import { determineServiceStatus, type ServiceStatusInputs } from './service-status.ts';
import {
  type ServiceWithStatus,
  summarizePacemakerServicesAndNodes,
} from './services.ts';

/** The services of one Pacemaker status, and the inputs from which their status follows. */
export interface ServiceAssessment extends ServiceStatusInputs {
  readonly state: PacemakerState;
  readonly services: readonly ServiceWithStatus[];
  /** The services and nodes for display. */
  readonly manager: ResourceManagerState;
}

type AssessedCluster = Pick<CorosyncState, 'peerReports' | 'configuration' | 'time'>;

/**
 * Determines the status of each Pacemaker service (a group, bundle or single resource). That
 * is slow with many resources, so the same object is returned until Pacemaker's status, the
 * failover predictions, the removed nodes or the crash loops change.
 */
export const assessServices = (
  state: PacemakerState,
  cluster: AssessedCluster,
): ServiceAssessment =>
  createAssessment(state, {
    predictions: collectPredictions(cluster),
    removedNodes: listRemovedNodes(state, cluster),
    crashLoops: findCrashLoops(state, cluster.time),
  });

const createAssessment = memoizeByIdentityAndDeepEquality(
  (state: PacemakerState, context: ServiceStatusInputs): ServiceAssessment => {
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
}: AssessedCluster): FailoverPredictionsByNodeId =>
  new Map(
    Object.entries(peerReports).map(([id, { blockedResources, failoverBlockers }]) => [
      Number(id),
      { blockedResources, failoverBlockers },
    ]),
  );
