import { collectors } from '../collectors/index.ts';
import type { ClusterState } from '../health/state.ts';
import type {
  RebootAnnouncement,
  RebootRefusal,
  RebootVerdict,
} from '../model/reboot.ts';
import { cephBlocker } from './ceph/blocker.ts';
import { failingChecksBlocker } from './failing-checks.ts';
import {
  disabledCollectorBlocker,
  failedRefreshBlocker,
  incompleteReadBlocker,
} from './missing-data.ts';
import { participationBlocker } from './participation.ts';
import type { ExporterRebootBlocker, ExporterRebootQuestion } from './question.ts';
import { unknownNodeBlocker } from './unknown-node.ts';

/** Announces the services that are pinned to the node, and stop with it. */
const pinnedServicesBlocker: ExporterRebootBlocker = {
  subject: 'the pinned services',
  judge: (_, { node, manager }) => ({
    kind: 'safe',
    services: manager.services
      .filter(({ pinnedNodes }) =>
        pinnedNodes?.some((each) => node.aliases.includes(each)),
      )
      .flatMap(({ names, status: { stopCommand } }) =>
        names.map((name) => ({ name, effect: 'down', stopCommand })),
      ),
  }),
};

const configFileBlocker: ExporterRebootBlocker = {
  subject: 'corosync.conf',
  judge: ({ isConfigFileUnknown }) => ({
    kind: 'safe',
    notChecked: isConfigFileUnknown ? ['unapplied changes in corosync.conf'] : [],
  }),
};

/** All blockers. If several refuse, the answer gives the reason of the first. */
export const rebootBlockers: readonly ExporterRebootBlocker[] = [
  incompleteReadBlocker,
  unknownNodeBlocker,
  disabledCollectorBlocker,
  failingChecksBlocker,
  ...collectors.flatMap(({ reboot }) => reboot?.blockers ?? []),
  pinnedServicesBlocker,
  configFileBlocker,
  participationBlocker,
  failedRefreshBlocker,
  cephBlocker,
];

/** The verdicts of all blockers of one exporter. Without a refusal, it approves. */
export interface RebootJudgement extends RebootAnnouncement {
  readonly refusals: readonly RebootRefusal[];
}

/** Asks every blocker whether a node can reboot without an outage. */
export function judgeReboot(
  state: ClusterState,
  question: ExporterRebootQuestion,
): RebootJudgement {
  const verdicts = rebootBlockers.map((each) => askBlocker(each, state, question));
  return {
    refusals: verdicts.filter((verdict) => verdict.kind !== 'safe'),
    services: verdicts.flatMap(({ services = [] }) => services),
    unmanagedGuests: verdicts.find((each) => each.unmanagedGuests !== undefined)
      ?.unmanagedGuests,
    notChecked: verdicts.flatMap(({ notChecked = [] }) => notChecked),
  };
}

function askBlocker(
  blocker: ExporterRebootBlocker,
  state: ClusterState,
  question: ExporterRebootQuestion,
): RebootVerdict {
  try {
    return blocker.judge(state, question);
  } catch (error) {
    return {
      kind: 'unknown',
      code: 'BlockerFailed',
      reason: `An exporter failed to check ${blocker.subject} (${error}).`,
      permanent: false,
    };
  }
}
