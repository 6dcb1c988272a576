import { collectors } from '../collectors/index.ts';
import type { ClusterState } from '../health/state.ts';
import type { RebootVerdict } from '../model/reboot.ts';
import { cephBlocker } from './ceph/blocker.ts';
import { failingChecksBlocker } from './failing-checks.ts';
import {
  disabledCollectorBlocker,
  failedRefreshBlocker,
  incompleteReadBlocker,
  SHOW_EXPORTER_LOG,
} from './missing-data.ts';
import { participationBlocker } from './participation.ts';
import type { ExporterRebootBlocker, ExporterRebootQuestion } from './question.ts';
import { changedFilesBlocker, corosyncTestBlocker } from './rejoin.ts';
import { unknownChecksBlocker } from './unknown-checks.ts';
import { unknownNodeBlocker } from './unknown-node.ts';
import { unwatchedLinksBlocker } from './unwatched-links.ts';
import { combineVerdicts } from './verdicts.ts';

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

/** All blockers. Among equally important refusals, the answer gives the first. */
export const rebootBlockers: readonly ExporterRebootBlocker[] = [
  incompleteReadBlocker,
  unknownNodeBlocker,
  disabledCollectorBlocker,
  failingChecksBlocker,
  ...collectors.flatMap(({ reboot }) => reboot?.blockers ?? []),
  pinnedServicesBlocker,
  corosyncTestBlocker,
  changedFilesBlocker,
  participationBlocker,
  failedRefreshBlocker,
  cephBlocker,
  unwatchedLinksBlocker,
  unknownChecksBlocker,
];

/** Asks every blocker whether a node can reboot without an outage. */
export function judgeReboot(
  state: ClusterState,
  question: ExporterRebootQuestion,
): RebootVerdict {
  return combineVerdicts(
    rebootBlockers.map((each) => askBlocker(each, state, question)),
  );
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
      nextStep: SHOW_EXPORTER_LOG,
      unproven: [blocker.subject],
    };
  }
}
