import {
  findNodesInGroup,
  PACEMAKER_CONTROLLER_GROUP,
} from '../../../corosync/cpg-groups.ts';
import { type CheckInput, NOT_APPLICABLE } from '../../../model/check-finder.ts';
import type { CheckInputReaders, CheckInputs } from '../../check-inputs.ts';
import {
  type ComponentCheckInputs,
  createComponentCheckInputs,
  deriveFromStatus,
} from '../../component-checks.ts';
import {
  assessServices,
  listRemovedNodes,
  type ServiceAssessment,
} from '../services/assessment.ts';
import type { CorosyncStateWithPacemaker, PacemakerState } from '../state.ts';

/** The inputs that a Pacemaker check can declare, besides the common ones. */
interface DerivedInputs extends ComponentCheckInputs<PacemakerState> {
  /** No member of the partition runs Pacemaker's controller. */
  readonly noController: CheckInput<true>;
  /** pacemaker-status has simulated the current status. */
  readonly simulation: CheckInput<true>;
  /** The helper publishes the failover prediction a moment after its other results. */
  readonly localPrediction: CheckInput<readonly string[]>;
  /** The setting `pacemaker.attributes` is set. */
  readonly attributeSelection: CheckInput<true>;
  readonly removedNodes: CheckInput<readonly string[]>;
  readonly assessment: CheckInput<ServiceAssessment>;
}

/** The inputs that a Pacemaker check can declare. */
export type PacemakerCheckInputs = CheckInputs<CorosyncStateWithPacemaker> &
  DerivedInputs;

/** Derives the inputs of the Pacemaker checks from a snapshot. */
export const pacemakerCheckInputs: CheckInputReaders<
  CorosyncStateWithPacemaker,
  DerivedInputs
> = {
  ...createComponentCheckInputs(
    ({ pacemaker }: CorosyncStateWithPacemaker) => pacemaker,
  ),
  noController: (cluster) => {
    const { pacemaker, groups, configuration } = cluster;
    if (
      pacemaker.status ||
      findNodesInGroup(cluster, PACEMAKER_CONTROLLER_GROUP).length > 0
    )
      return NOT_APPLICABLE;
    return groups && configuration && true;
  },
  simulation: ({ pacemaker }) =>
    deriveFromStatus(pacemaker, (state) => !state.isSimulationPending || undefined),
  localPrediction: ({ peerReports, localId = 0 }) =>
    peerReports[localId]?.blockedResources,
  attributeSelection: ({ settings }) => settings?.selectsAttributes || NOT_APPLICABLE,
  removedNodes: (cluster) =>
    deriveFromStatus(cluster.pacemaker, (state) => listRemovedNodes(state, cluster)),
  assessment: (cluster) =>
    deriveFromStatus(cluster.pacemaker, (state) => assessServices(state, cluster)),
};
