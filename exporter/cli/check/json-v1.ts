import type { FailingCheckJsonV1 } from '../../http/api/failing-checks-v1.ts';
import type { ControlSocketFailure } from '../control-socket-failure.ts';

/** The output of `check --json`. Unlike the plugin output, it has no size limit. See docs/api.md. */
export interface CheckJsonV1 {
  readonly status: 'OK' | 'WARNING' | 'CRITICAL' | 'UNKNOWN';
  readonly exitStatus: number;
  /** The text of the first line of the plugin output. */
  readonly summary: string;
  /** The failing checks that determine the status. */
  readonly checks: readonly FailingCheckJsonV1[];
  /** Firing alerts whose check cannot be evaluated now. They also determine the status. */
  readonly unconfirmedChecks: readonly FailingCheckJsonV1[];
  /** Failing checks whose alert delay has not elapsed. They do not affect the status. */
  readonly pendingChecks: readonly FailingCheckJsonV1[];
  /** Why the running exporter could not be asked, if the command read the cluster itself. */
  readonly exporterUnreachable?: ControlSocketFailure | undefined;
}

/** Creates the output of `check --json` for an error, such as an invalid configuration. */
export const createCheckErrorJsonV1 = (message: string): CheckJsonV1 => ({
  status: 'UNKNOWN',
  exitStatus: 3,
  summary: message,
  checks: [],
  unconfirmedChecks: [],
  pendingChecks: [],
});
