import { CheckList } from '../../../model/check-finder.ts';
import { createProblem } from '../../../model/problem.ts';
import { MINUTE_SECONDS } from '../../../util/time.ts';
import {
  CorosyncExporterHelperMissing,
  CorosyncExporterHelperOutdated,
} from '../../common-checks.ts';
import {
  explainMissingStatusHelper,
  findIncompatibleHelper,
} from '../../helper-problems.ts';
import type { DrbdCheckInputs } from './inputs.ts';

/** The checks of whether DRBD's status can be read. */
export const monitoringChecks = new CheckList<DrbdCheckInputs>();

const HELPER_UNIT = 'corosync-exporter-drbd';

/**
 * Health check that fails when the DRBD module is loaded on the local node, but DRBD's status
 * cannot be read.
 */
export const DrbdDown = monitoringChecks.define({
  id: 'DrbdDown',
  severity: 'warning',
  forSeconds: 5 * MINUTE_SECONDS,
  labels: ['node'],
  summary: 'The status of DRBD on {node} is unknown',
  impact: 'It is unknown whether the replicas on {node} are up to date.',
  perInstance: true,
  rebootRefusal: { nodes: 'all', kind: 'unknown', permanent: false },
  needs: ['isResponding', 'localNode'],
  find: function* ({ isResponding, localNode }, check) {
    if (isResponding) return;
    yield createProblem(
      check,
      { node: localNode },
      {
        cause: `the DRBD module is loaded, but ${HELPER_UNIT} has published no current status`,
        command: `timeout 5 drbdsetup status   # if that responds, check ${HELPER_UNIT}`,
      },
    );
  },
});

/** Fails when the DRBD module is loaded, but its helper publishes nothing. */
export const DrbdHelperMissing = monitoringChecks.define({
  ...CorosyncExporterHelperMissing,
  needs: ['hasHelper', 'localNode'],
  find: function* ({ hasHelper, localNode }, check) {
    if (hasHelper) return;
    yield createProblem(
      check,
      { software: 'DRBD', node: localNode },
      {
        ...explainMissingStatusHelper(HELPER_UNIT),
        blocksRebootOf: 'all',
      },
    );
  },
});

/** Fails when the exporter does not understand the output of drbd-status. */
export const DrbdHelperOutdated = monitoringChecks.define({
  ...CorosyncExporterHelperOutdated,
  needs: ['isHelperCompatible', 'localNode'],
  find: ({ isHelperCompatible, localNode }, check) =>
    findIncompatibleHelper(
      { program: 'drbd-status', unit: HELPER_UNIT },
      { isHelperCompatible, localNodeName: localNode },
      check,
    ),
});
