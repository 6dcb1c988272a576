import {
  findNodesInGroup,
  PACEMAKER_CONTROLLER_GROUP,
} from '../../corosync/cpg-groups.ts';
import { type CheckInput, NOT_APPLICABLE } from '../../model/check-finder.ts';
import type { CheckInputReaders } from '../check-inputs.ts';
import {
  createComponentCheckInputs,
  deriveFromStatus,
  memoizeFinder,
} from '../component-checks.ts';
import { findRebootRiskAndCloneProblems } from './checks/clones.ts';
import { allowForExpiry } from './checks/expiry.ts';
import type { DerivedInputs } from './checks/inputs.ts';
import {
  createServiceBlocksRebootPredicate,
  findRebootProblems,
} from './problems/reboot.ts';
import { findServiceProblems } from './problems/services.ts';
import {
  assessServices,
  listRemovedNodes,
  type ServiceAssessment,
} from './services/assessment.ts';
import type { CorosyncStateWithPacemaker } from './state.ts';

const listServiceProblems = memoizeFinder(
  ({ state, services, predictions }: ServiceAssessment) =>
    allowForExpiry(
      state,
      findServiceProblems(
        state,
        services,
        createServiceBlocksRebootPredicate(state, predictions),
      ),
    ),
);

const listRiskProblems = memoizeFinder(({ state, services }: ServiceAssessment) =>
  allowForExpiry(state, findRebootRiskAndCloneProblems(state, services)),
);

const listRebootProblems = memoizeFinder((assessment: ServiceAssessment) =>
  allowForExpiry(
    assessment.state,
    findRebootProblems(assessment.state, assessment.services, [
      ...listRiskProblems(assessment),
      ...listServiceProblems(assessment),
    ]),
  ),
);

const deriveFromAssessment =
  <Value>(derive: (assessment: ServiceAssessment) => Value) =>
  (cluster: CorosyncStateWithPacemaker): CheckInput<Value> =>
    deriveFromStatus(cluster.pacemaker, (state) =>
      derive(assessServices(state, cluster)),
    );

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
  assessment: deriveFromAssessment((assessment) => assessment),
  serviceProblems: deriveFromAssessment(listServiceProblems),
  riskProblems: deriveFromAssessment(listRiskProblems),
  rebootProblems: deriveFromAssessment(listRebootProblems),
};
