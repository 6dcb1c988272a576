import { CheckList } from '../../../model/check-finder.ts';
import { createProblem } from '../../../model/problem.ts';
import { MINUTE_SECONDS } from '../../../util/time.ts';
import {
  CorosyncExporterHelperMissing,
  CorosyncExporterHelperOutdated,
} from '../../common-checks.ts';
import { findMissingStatusHelper } from '../../daemon.ts';
import { findIncompatibleHelper } from '../../helper-problems.ts';
import { NO_STABLE_QUORUM_INHIBITORS } from '../../inhibitors.ts';
import { PACEMAKER_DAEMON_IDENTIFIERS } from '../daemon.ts';
import type { PacemakerCheckInputs } from './inputs.ts';

/** The checks of whether Pacemaker runs, and its status can be read. */
export const monitoringChecks = new CheckList<PacemakerCheckInputs>();

/** Fails when services are configured, but Pacemaker runs on no node of the quorate partition. */
export const PacemakerNotRunning = monitoringChecks.define({
  id: 'PacemakerNotRunning',
  severity: 'critical',
  pendingSeverity: 'warning',
  // It must fire while Prometheus still holds CorosyncDown, which it does for three minutes.
  forSeconds: 2 * MINUTE_SECONDS,
  labels: [],
  summary: 'Pacemaker is not running on any online node',
  impact:
    'Nothing starts, monitors or recovers the services, so all of them can be down.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  isMutedWith: 'PacemakerDown',
  rebootRefusal: {
    kind: 'none',
    because: 'PacemakerDown fails at the same time, and refuses every node.',
  },
  needs: ['mayBeInstalled', 'noController', 'savedServices'],
  *find({ savedServices }, check) {
    if (savedServices === 'none') return;
    const cib =
      savedServices === 'wanted' ? 'has enabled resources' : 'could not be read';
    yield createProblem(
      check,
      {},
      {
        cause: `Corosync is running, but Pacemaker is stopped or cannot start. The CIB on disk ${cib}`,
        command:
          'systemctl status pacemaker   # to start Pacemaker on all nodes, see the runbook "Start Corosync"',
      },
    );
  },
});

/** Fails when Corosync runs on the local node, but Pacemaker does not respond there. */
export const PacemakerDown = monitoringChecks.define({
  id: 'PacemakerDown',
  followsAbsenceOf: 'node',
  severity: 'warning',
  forSeconds: 5 * MINUTE_SECONDS,
  labels: ['node'],
  summary: 'Pacemaker on {node} is not responding',
  impact:
    'The node may be unable to run or take over resources, and can block recovery on the others.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  perInstance: true,
  rebootRefusal: { nodes: 'all', kind: 'unknown', permanent: false },
  needs: ['isResponding', 'localNodeName'],
  find: function* ({ isResponding, localNodeName }, check) {
    if (isResponding) return;
    const { service, helper } = PACEMAKER_DAEMON_IDENTIFIERS;
    yield createProblem(
      check,
      { node: localNodeName },
      {
        cause:
          'there is no current status, so Pacemaker or its helper is stopped, starting or frozen',
        command: `systemctl status ${service} ${helper}`,
      },
    );
  },
});

/** Fails when Pacemaker runs, but its helper publishes nothing. */
export const PacemakerHelperMissing = monitoringChecks.define({
  ...CorosyncExporterHelperMissing,
  needs: ['hasHelper', 'localNodeName'],
  uses: ['groups', 'configuration', 'localId'],
  find: (inputs, check) =>
    findMissingStatusHelper(PACEMAKER_DAEMON_IDENTIFIERS, inputs, check),
});

/** Fails when the exporter does not understand the output of pacemaker-status. */
export const PacemakerHelperOutdated = monitoringChecks.define({
  ...CorosyncExporterHelperOutdated,
  needs: ['isHelperCompatible', 'localNodeName'],
  find: (inputs, check) =>
    findIncompatibleHelper(
      { program: 'pacemaker-status', unit: PACEMAKER_DAEMON_IDENTIFIERS.helper },
      inputs,
      check,
    ),
});
