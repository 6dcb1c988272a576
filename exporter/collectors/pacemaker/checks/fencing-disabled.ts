import { CheckList } from '../../../model/check-finder.ts';
import { createProblem } from '../../../model/problem.ts';
import { HOUR_SECONDS } from '../../../util/time.ts';
import { NO_STABLE_QUORUM_INHIBITORS } from '../../inhibitors.ts';
import type { PacemakerCheckInputs } from './inputs.ts';

/** The check of a cluster without fencing. */
export const fencingDisabledChecks = new CheckList<PacemakerCheckInputs>();

/** Fails when fencing is disabled in the cluster options. */
export const PacemakerFencingDisabled = fencingDisabledChecks.define({
  id: 'PacemakerFencingDisabled',
  severity: 'warning',
  pendingSeverity: 'info',
  forSeconds: HOUR_SECONDS,
  labels: [],
  summary: 'Fencing is disabled',
  impact: 'After a failure, two nodes can run the same resource and corrupt its data.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: { kind: 'none', because: 'A clean shutdown needs no fencing.' },
  needs: ['status'],
  find: function* ({ status }, check) {
    if (status.fencingEnabled) return;
    yield createProblem(
      check,
      {},
      {
        cause: 'the cluster option stonith-enabled or fencing-enabled is false',
        command: 'stonith_admin --list-registered',
      },
    );
  },
});
