import { createCheckDefiners } from '../../../model/check-finder.ts';
import { MINUTE_SECONDS } from '../../../util/time.ts';
import { NO_STABLE_QUORUM_INHIBITORS } from '../../inhibitors.ts';
import {
  findMultipleActiveProblems,
  findPastDuplicates,
  findRepeatedFailures,
  findResourcesWithoutMonitor,
} from '../problems/resources.ts';
import { findCrmVerifyErrors } from '../problems/settings.ts';
import type { PacemakerCheckInputs } from './inputs.ts';

const { defineCheck, defineCheckVariants } =
  createCheckDefiners<PacemakerCheckInputs>();

/** Fails when a resource has failed at least twice on a node, most recently within the last hour. */
export const PacemakerResourceFailing = defineCheck({
  id: 'PacemakerResourceFailing',
  severity: 'warning',
  forSeconds: 0,
  labels: ['resource', 'node'],
  summary: '{resource} keeps failing on {node}',
  impact: 'Each failure can interrupt {resource}.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: {
    kind: 'none',
    because: 'The resource is running again, or else PacemakerResourceDown refuses.',
  },
  needs: ['status', 'time'],
  find: ({ status, time }, check) => findRepeatedFailures(status, time, check),
});

/** Fails when crm_verify, Pacemaker's own check of the configuration, reports errors. */
export const PacemakerConfigInvalid = defineCheck({
  id: 'PacemakerConfigInvalid',
  severity: 'warning',
  forSeconds: 15 * MINUTE_SECONDS,
  labels: [],
  summary: "Pacemaker's configuration has errors",
  impact:
    'Pacemaker ignores the invalid parts or uses defaults, so it may not act as intended after a failure.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: {
    kind: 'none',
    because:
      'The simulation of the reboot uses the same configuration, so it shows what the errors do.',
  },
  // crm_verify runs after the simulation, so its errors may be those of an earlier CIB.
  needs: ['simulation', 'crmVerifyErrors'],
  find: ({ crmVerifyErrors }, check) => findCrmVerifyErrors(crmVerifyErrors, check),
});

/** Fails when a resource is active or promoted on more nodes than allowed. */
export const PacemakerResourceDuplicate = defineCheckVariants(
  {
    id: 'PacemakerResourceDuplicate',
    severity: 'critical',
    forSeconds: 2 * MINUTE_SECONDS,
    labels: ['resource'],
    concernsService: true,
    impact: 'The instances can write to the same data and corrupt it.',
    inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
    rebootRefusal: { nodes: 'all', kind: 'harmful', permanent: false },
    needs: ['assessment'],
    find: ({ assessment }, check) => findMultipleActiveProblems(assessment, check),
  },
  {
    active: {
      summary: '{resource} is running on several nodes',
    },
    promoted: {
      summary: '{resource} is promoted on several nodes',
    },
  },
);

/** Fails for a day after Pacemaker has found a resource active or promoted on too many nodes. */
export const PacemakerResourceRanTwice = defineCheck({
  id: 'PacemakerResourceRanTwice',
  severity: 'warning',
  forSeconds: 0,
  labels: ['resource'],
  concernsService: true,
  summary: '{resource} was found on several nodes at once',
  impact:
    'Its data can be corrupt, or can lack the writes of one node. Check the data.',
  inhibitedBy: [
    ...NO_STABLE_QUORUM_INHIBITORS,
    { id: 'PacemakerResourceDuplicate', equal: 'resource' },
  ],
  reportsPastEvent: true,
  rebootRefusal: {
    kind: 'none',
    because:
      'It reports a past event, and PacemakerResourceDuplicate refuses while the overlap lasts.',
  },
  needs: ['status', 'events', 'time'],
  find: ({ status, events, time }, check) =>
    findPastDuplicates(status, events, time, check),
});

/** Fails when a clone that depends on another clone is not interleaved. */
export const PacemakerCloneNotInterleaved = defineCheck({
  id: 'PacemakerCloneNotInterleaved',
  severity: 'info',
  labels: ['resource'],
  summary: 'The clone of {resource} is not interleaved',
  impact: 'It restarts on all nodes whenever one node rejoins.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: {
    kind: 'none',
    because: 'The clone starts again by itself, and the approval lists its restart.',
  },
  needs: ['riskProblems'],
  needsToResolve: ['simulation'],
  find: ({ riskProblems }) => riskProblems,
});

/** Fails when one instance of a clone has failed, is stopped, cannot be promoted or does not replicate, while the others work. */
export const PacemakerCloneDegraded = defineCheckVariants(
  {
    id: 'PacemakerCloneDegraded',
    followsAbsenceOf: 'node',
    severity: 'warning',
    forSeconds: 5 * MINUTE_SECONDS,
    labels: ['resource', 'node'],
    impact: 'The other instances continue, with less redundancy.',
    inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
    rebootRefusal: {
      kind: 'none',
      because:
        'PacemakerRebootUnsafe refuses the nodes whose reboot would stop a second instance.',
    },
    needs: ['riskProblems', 'serviceProblems'],
    needsToResolve: ['simulation'],
    find: ({ riskProblems, serviceProblems }) => [...serviceProblems, ...riskProblems],
  },
  {
    stopped: {
      summary: '{resource} is not running on {node}',
    },
    unpromoted: {
      summary: '{resource} is not promoted on {node}',
    },
    failed: {
      // During a planned start or stop, crm_mon can also show a failure that is over.
      summary: '{resource} is marked as failed on {node}',
      rebootRefusal: {
        nodes: { chosenByProblem: 'the nodes that run {resource}' },
        kind: 'harmful',
        permanent: false,
      },
    },
    notReplicating: {
      summary: '{resource} is not replicating on {node}',
      impact:
        'This replica cannot take over, and synchronous commits can hang if another one stops.',
      rebootRefusal: {
        nodes: { chosenByProblem: 'the nodes with a working instance of {resource}' },
        kind: 'harmful',
        permanent: false,
      },
    },
  },
);

/** Fails when a resource has no recurring monitor operation. */
export const PacemakerMonitorMissing = defineCheck({
  id: 'PacemakerMonitorMissing',
  severity: 'info',
  labels: ['resource'],
  summary: '{resource} has no recurring monitor',
  impact: 'Pacemaker does not notice if it crashes.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: {
    kind: 'none',
    because: 'Pacemaker stops and starts the resource without a recurring monitor.',
  },
  // The first monitor runs a moment after the start.
  needs: ['status', 'simulation'],
  find: ({ status }, check) => findResourcesWithoutMonitor(status, check),
});
