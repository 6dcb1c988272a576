import type { CheckInput } from '../../../model/check-finder.ts';
import type { Problem } from '../../../model/problem.ts';
import type { CheckInputs } from '../../check-inputs.ts';
import type { ComponentCheckInputs } from '../../component-checks.ts';
import type { ServiceAssessment } from '../services/assessment.ts';
import type { CorosyncStateWithPacemaker, PacemakerState } from '../state.ts';

/** The inputs that a Pacemaker check can declare, besides the common ones. */
export interface DerivedInputs extends ComponentCheckInputs<PacemakerState> {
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
