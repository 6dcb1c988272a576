import type { InterruptedService, RebootAnswer } from '../model/reboot.ts';
import { formatList } from '../util/text.ts';
import type { RebootJudgement } from './blockers.ts';

/** The risks that no blocker checks. */
const NEVER_CHECKED: readonly string[] = [
  'whether the node will boot again',
  'services that the cluster does not manage',
  'replication and quorum inside applications',
  'storage outside the cluster, such as a SAN or an external Ceph',
];

/** Builds the answer about a node from the verdicts of the blockers. */
export function buildRebootAnswer(
  nodeName: string,
  {
    refusals: [refusal],
    services = [],
    unmanagedGuests,
    notChecked = [],
  }: RebootJudgement,
  lock: Pick<RebootAnswer, 'dryRun' | 'lockExpiresAt'> = {},
): RebootAnswer {
  return {
    yes: refusal === undefined,
    reason: refusal?.reason ?? describeApproval(nodeName, services),
    permanent: refusal?.permanent,
    procedure: refusal?.procedure,
    ...lock,
    unmanagedGuests,
    notChecked: [...NEVER_CHECKED, ...notChecked],
  };
}

/**
 * Returns the message that approves a reboot, which names the services that are pinned to the
 * node and stop with it. The released playbooks run every line that starts with `ha-manager`,
 * so only the stop commands may have their own line.
 */
function describeApproval(
  nodeName: string,
  services: readonly InterruptedService[],
): string {
  const names = services.map(({ name }) => name);
  const outage =
    names.length > 0 ? ` ${formatList(names)} will be down until it returns.` : '';
  const commands = services.flatMap(({ stopCommand }) => stopCommand ?? []);
  return [`${nodeName} may reboot.${outage}`, ...commands].join('\n');
}
