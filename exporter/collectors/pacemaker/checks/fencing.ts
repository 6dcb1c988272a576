import { createCheckDefiners } from '../../../model/check-finder.ts';
import { createProblem } from '../../../model/problem.ts';
import { HOUR_SECONDS, MINUTE_SECONDS } from '../../../util/time.ts';
import { NO_STABLE_QUORUM_INHIBITORS } from '../../inhibitors.ts';
import { findFenceRace, findUnavailableFenceDevices } from '../problems/fencing.ts';
import { findShortFencingTimeouts } from '../problems/settings.ts';
import type { PacemakerCheckInputs } from './inputs.ts';

const { defineCheck, defineCheckVariants } =
  createCheckDefiners<PacemakerCheckInputs>();

/** Fails when a two-node cluster has neither a fencing delay nor a tie-breaker. */
export const PacemakerFenceRace = defineCheck({
  id: 'PacemakerFenceRace',
  severity: 'warning',
  pendingSeverity: 'info',
  forSeconds: HOUR_SECONDS,
  labels: [],
  summary: 'Both nodes could fence each other',
  impact: 'A network failure can power off both nodes at the same time.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: {
    kind: 'none',
    because:
      'The race needs a network failure, and a node that shuts down cleanly is not fenced.',
  },
  needs: ['status', 'configuration'],
  needsToResolve: ['votes'],
  find: (inputs, check) => findFenceRace(inputs.status, inputs, check),
});

/** Fails when Pacemaker gives up on a fencing operation before that can succeed. */
export const PacemakerFencingTimeoutTooShort = defineCheckVariants(
  {
    id: 'PacemakerFencingTimeoutTooShort',
    severity: 'warning',
    forSeconds: 15 * MINUTE_SECONDS,
    labels: ['resource'],
    impact:
      'If a node fails and is not fenced in another way, its resources are not recovered.',
    inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
    rebootRefusal: {
      kind: 'none',
      because: 'A node that shuts down cleanly is not fenced.',
    },
    // A helper without `sbdTimeouts` is older. It also omits `stonith-timeout`, which would
    // then seem to have its default.
    needs: ['status', 'sbdTimeouts'],
    find: ({ status }, check) => findShortFencingTimeouts(status, check),
  },
  {
    delay: {
      summary: 'Fencing with {resource} would time out',
    },
    watchdog: {
      labels: [],
      summary: 'Watchdog fencing would time out',
    },
  },
);

/** Fails when a fence device has failed or is disabled. */
export const PacemakerFenceDeviceUnavailable = defineCheck({
  id: 'PacemakerFenceDeviceUnavailable',
  severity: 'warning',
  forSeconds: 5 * MINUTE_SECONDS,
  labels: ['resource'],
  summary: 'Fence device {resource} is unavailable',
  impact: 'If a node cannot be fenced, Pacemaker does not recover its resources.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: {
    kind: 'none',
    because: 'PacemakerRebootUnsafe refuses a node that no other device can fence.',
  },
  needs: ['assessment'],
  needsToResolve: ['simulation'],
  find: ({ assessment }, check) => findUnavailableFenceDevices(assessment, check),
});

/** Fails when fencing is disabled in the cluster options. */
export const PacemakerFencingDisabled = defineCheck({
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
