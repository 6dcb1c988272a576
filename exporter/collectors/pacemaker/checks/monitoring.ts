import { createCheckDefiners } from '../../../model/check-finder.ts';
import { createProblem } from '../../../model/problem.ts';
import { MINUTE_SECONDS } from '../../../util/time.ts';
import {
  CorosyncExporterEmptySelection,
  CorosyncExporterHelperMissing,
  CorosyncExporterHelperOutdated,
} from '../../common-checks.ts';
import { findMissingStatusHelper } from '../../daemon.ts';
import { findIncompatibleHelper } from '../../helper-problems.ts';
import { NO_STABLE_QUORUM_INHIBITORS } from '../../inhibitors.ts';
import { PACEMAKER_DAEMON_IDENTIFIERS } from '../daemon.ts';
import type { PacemakerCheckInputs } from './inputs.ts';

const { defineCheck } = createCheckDefiners<PacemakerCheckInputs>();

/** Fails when services are configured, but Pacemaker runs on no node of the quorate partition. */
export const PacemakerNotRunning = defineCheck({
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
export const PacemakerDown = defineCheck({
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
export const PacemakerHelperMissing = defineCheck({
  ...CorosyncExporterHelperMissing,
  needs: ['hasHelper', 'localNodeName'],
  uses: ['groups', 'configuration', 'localId'],
  find: (inputs, check) =>
    findMissingStatusHelper(PACEMAKER_DAEMON_IDENTIFIERS, inputs, check),
});

/** Fails when the exporter does not understand the output of pacemaker-status. */
export const PacemakerHelperOutdated = defineCheck({
  ...CorosyncExporterHelperOutdated,
  needs: ['isHelperCompatible', 'localNodeName'],
  find: (inputs, check) =>
    findIncompatibleHelper(
      { program: 'pacemaker-status', unit: PACEMAKER_DAEMON_IDENTIFIERS.helper },
      inputs,
      check,
    ),
});

/** Fails when `pacemaker.attributes` selects no node attribute and no cluster option. */
export const PacemakerAttributeSelectionEmpty = defineCheck({
  ...CorosyncExporterEmptySelection,
  needs: ['attributeSelection', 'status'],
  *find({ status }, check) {
    if (status.attributes.length > 0 || status.clusterAttributes?.length) return;
    yield createProblem(
      check,
      { setting: 'pacemaker.attributes' },
      {
        cause: 'the regular expression matches no name',
        command: 'crm_mon --one-shot --show-node-attributes',
      },
    );
  },
});
