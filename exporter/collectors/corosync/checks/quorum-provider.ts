import { CheckList } from '../../../model/check-finder.ts';
import { createProblem } from '../../../model/problem.ts';
import { MINUTE_SECONDS } from '../../../util/time.ts';
import {
  COROSYNC_UNAVAILABLE_INHIBITORS,
  NO_STABLE_QUORUM_INHIBITORS,
} from '../../inhibitors.ts';
import { COROSYNC_CONF_PATH } from './commands.ts';
import type { CorosyncCheckInputs } from './inputs.ts';

/** The checks of a Corosync that reports no quorum, or no members. */
export const quorumProviderChecks = new CheckList<CorosyncCheckInputs>();

/** Fails when Corosync runs without a quorum provider. */
export const CorosyncQuorumProviderMissing = quorumProviderChecks.define({
  id: 'CorosyncQuorumProviderMissing',
  severity: 'warning',
  forSeconds: 5 * MINUTE_SECONDS,
  labels: [],
  summary: 'Corosync has no quorum provider',
  impact:
    'Every side of a network split counts as quorate, and the alerts about quorum cannot fire.',
  inhibitedBy: COROSYNC_UNAVAILABLE_INHIBITORS,
  rebootRefusal: {
    kind: 'none',
    because: 'Without a provider, no reboot can cost the other nodes their quorum.',
  },
  needs: [],
  uses: ['lacksQuorumProvider'],
  *find({ lacksQuorumProvider }, check) {
    if (!lacksQuorumProvider) return;
    yield createProblem(
      check,
      {},
      {
        cause:
          'Corosync was started without "provider: corosync_votequorum" in the quorum section of corosync.conf',
        command: `less ${COROSYNC_CONF_PATH}   # CorosyncQuorumProviderMissing in the alert reference shows how to add it`,
      },
    );
  },
});

/** Fails when Corosync does not report its members, as before 3.1.0 without a quorum provider. */
export const CorosyncMembershipUnknown = quorumProviderChecks.define({
  id: 'CorosyncMembershipUnknown',
  severity: 'info',
  labels: [],
  summary: 'Corosync does not report its members',
  impact: 'Offline nodes are not detected, and reboots are refused.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  isLikelyCause: true,
  rebootRefusal: {
    nodes: 'all',
    kind: 'harmful',
    permanent: true,
    wayOut: 'Configure a quorum provider, or upgrade Corosync to 3.1.0 or later.',
  },
  needs: [],
  uses: ['members', 'failingDispatches'],
  *find({ members, failingDispatches }, check) {
    if (members !== undefined) return;
    if (failingDispatches?.includes('quorum')) {
      yield createProblem(
        check,
        {},
        {
          cause: "the exporter cannot read Corosync's quorum events",
          command: 'corosync-quorumtool -s',
          rebootRefusal: {
            permanent: false,
            nextStep:
              'Ask again in a minute. If this repeats, run: corosync-exporter doctor',
          },
        },
      );
      return;
    }
    yield createProblem(
      check,
      {},
      {
        cause: 'Corosync before 3.1.0 reports its members only with a quorum provider',
        command: 'corosync-quorumtool -s',
      },
    );
  },
});
