import type { CheckInputReaders, CheckInputs } from '../../corosync/check-inputs.ts';
import { type CheckInput, NOT_APPLICABLE } from '../../model/check-finder.ts';
import type { Problem } from '../../model/problem.ts';
import {
  type ComponentCheckInputs,
  createComponentCheckInputs,
  deriveFromStatus,
  memoizeFinder,
} from '../component-checks.ts';
import {
  assessServices,
  listRemovedNodes,
  type ServiceAssessment,
} from './assessment.ts';
import {
  createServiceBlocksRebootPredicate,
  findRebootProblems,
} from './problems/reboot.ts';
import { findServiceProblems } from './problems/services.ts';
import { findRebootRiskAndCloneProblems } from './problems/simulated-risks.ts';
import type { CorosyncStateWithPacemaker, PacemakerState } from './state.ts';

interface DerivedInputs extends ComponentCheckInputs<PacemakerState> {
  /** pacemaker-status has simulated the current status. */
  readonly simulation: CheckInput<true>;
  /** pacemaker-status is not older than the exporter. */
  readonly currentHelper: CheckInput<true>;
  /** The helper publishes the failover prediction a moment after its other results. */
  readonly localPrediction: CheckInput<readonly string[]>;
  /** The setting `pacemaker.attributes` is set. */
  readonly attributeSelection: CheckInput<true>;
  readonly removedNodes: CheckInput<readonly string[]>;
  readonly assessment: CheckInput<ServiceAssessment>;
  /** The status of a service decides which one of several checks it fails. */
  readonly serviceProblems: CheckInput<readonly Problem[]>;
  /** The kind of a risk that the helper has found decides which check fails. */
  readonly riskProblems: CheckInput<readonly Problem[]>;
  /** What the reboot of the local node would break, unless another problem says so. */
  readonly rebootProblems: CheckInput<readonly Problem[]>;
}

/** The inputs that a Pacemaker check can declare. */
export type PacemakerCheckInputs = CheckInputs<CorosyncStateWithPacemaker> &
  DerivedInputs;

const listServiceProblems = memoizeFinder(
  ({ state, services, predictions }: ServiceAssessment) =>
    findServiceProblems(
      services,
      createServiceBlocksRebootPredicate(state, predictions),
    ),
);

const listRiskProblems = memoizeFinder(({ state, services }: ServiceAssessment) =>
  findRebootRiskAndCloneProblems(state, services),
);

const listRebootProblems = memoizeFinder((assessment: ServiceAssessment) =>
  findRebootProblems(assessment.state, assessment.services, [
    ...listRiskProblems(assessment),
    ...listServiceProblems(assessment),
  ]),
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
  simulation: ({ pacemaker }) =>
    deriveFromStatus(pacemaker, (state) => !state.isSimulationPending || undefined),
  currentHelper: ({ pacemaker }) =>
    deriveFromStatus(pacemaker, (state) => !state.isHelperOutdated || undefined),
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
