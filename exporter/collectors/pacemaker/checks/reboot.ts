import { createCheckDefiners } from '../../../model/check-finder.ts';
import { NO_STABLE_QUORUM_INHIBITORS } from '../../inhibitors.ts';
import type { PacemakerCheckInputs } from './inputs.ts';

const { defineCheck, defineCheckVariants } =
  createCheckDefiners<PacemakerCheckInputs>();

/** Fails when a reboot of a node in maintenance would start one of its resources a second time. */
export const PacemakerRebootWouldDuplicateResource = defineCheck({
  id: 'PacemakerRebootWouldDuplicateResource',
  severity: 'info',
  labels: ['resource', 'node'],
  summary: 'Rebooting {node} would run {resource} twice',
  impact: 'Both instances could write to the same data, so the reboot is refused.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: { nodes: 'node', kind: 'harmful', permanent: true },
  needs: ['riskProblems', 'rebootProblems'],
  needsToResolve: ['simulation'],
  find: ({ riskProblems, rebootProblems }) => riskProblems.concat(rebootProblems),
});

/** Fails when a clean shutdown of a node would stop a resource in the whole cluster. */
export const PacemakerRebootWouldStopResource = defineCheck({
  id: 'PacemakerRebootWouldStopResource',
  followsAbsenceOf: 'anyNode',
  severity: 'info',
  labels: ['resource', 'node'],
  summary: 'Rebooting {node} would stop {resource}',
  impact:
    'The resource would be down until the node returns, so the reboot is refused.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: {
    nodes: 'node',
    kind: 'harmful',
    permanent: true,
    wayOut:
      'Let {resource} run on another node, pin it to its node with a constraint, or stop it for the reboot.',
  },
  needs: ['riskProblems', 'rebootProblems'],
  needsToResolve: ['simulation'],
  find: ({ riskProblems, rebootProblems }) => riskProblems.concat(rebootProblems),
});

/**
 * Health check that fails when a node's shutdown would hang or the node cannot be fenced, or
 * when its reboot would leave a resource down afterwards, have an unknown effect on one, or
 * stop another instance of a degraded clone. PacemakerRebootWouldStopResource covers an
 * outage that ends when the node returns.
 */
export const PacemakerRebootUnsafe = defineCheckVariants(
  {
    id: 'PacemakerRebootUnsafe',
    severity: 'info',
    labels: ['resource', 'node'],
    impact: 'The reboot of {node} is refused.',
    inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
    rebootRefusal: { nodes: 'node', kind: 'harmful', permanent: true },
    needs: ['rebootProblems'],
    needsToResolve: ['simulation'],
    find: ({ rebootProblems }) => rebootProblems,
  },
  {
    hangs: {
      labels: ['node'],
      summary: 'The shutdown of {node} would hang',
    },
    fences: {
      labels: ['node'],
      summary: 'Rebooting {node} would cause a fencing',
    },
    remainsDown: { summary: '{resource} would not start again' },
    uncertain: {
      summary: 'Rebooting {node} might stop {resource}',
      rebootRefusal: { nodes: 'node', kind: 'unknown', permanent: true },
    },
    degraded: {
      summary: '{resource} would lose a second instance',
      impact:
        'The application could lose its own quorum, which Pacemaker cannot see, so the reboot is refused.',
    },
    unfenceable: {
      labels: ['node'],
      summary: '{node} cannot be fenced',
      impact:
        'A failed stop during its shutdown could not be recovered, so the reboot is refused.',
    },
  },
);
