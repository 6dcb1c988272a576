import { getStatusIfAvailable } from '../../../model/component.ts';
import {
  type RebootQuestion,
  type RebootVerdict,
  SAFE,
} from '../../../model/reboot.ts';
import {
  describeUnchecked,
  findOwnCheck,
  OWN_CHECKS_DIRECTORY,
} from '../../../model/reboot-check.ts';
import { formatList } from '../../../util/text.ts';
import { DOCS_URL } from '../../../util/version.ts';
import type { CorosyncStateWithPacemaker, PacemakerResource } from '../state.ts';

/**
 * Refuses a node with a resource that needs a reboot check, unless the command answers for that
 * resource. See docs/development/design/reboot-checks.md.
 */
export function judgeUncheckedResources(
  { pacemaker, localId, isHelperUnnumbered }: CorosyncStateWithPacemaker,
  { node, checkedResources, ownChecks = [], isAskedByPeer }: RebootQuestion,
): RebootVerdict {
  const state = getStatusIfAvailable(pacemaker);
  const isLocal = node.id === localId;
  // A third exporter cannot know whether the command on that node runs the checks.
  if (state === undefined || (isAskedByPeer && !isLocal)) return SAFE;
  const onNode = state.resources.filter(({ active }) =>
    active.some((each) => node.aliases.includes(each.node)),
  );
  const databases = onNode.filter(({ promotable }) => promotable).map(({ id }) => id);
  // That helper shows no evidence for any agent, and does not know that MariaDB elects its primary.
  if (isHelperUnnumbered && databases.length > 0)
    return refuseForOldHelper(node.name, databases);
  const checked = isLocal ? checkedResources : undefined;
  // The command reads the directory itself.
  const hasOwnCheck = (resource: PacemakerResource): boolean =>
    isLocal &&
    checked === undefined &&
    (ownChecks === 'unreadable' || findOwnCheck(resource, ownChecks) !== undefined);
  const lacksEvidence = ({ id, promotable }: PacemakerResource): boolean =>
    promotable && !state.databases?.get(id)?.hasRebootEvidence;
  const ids = onNode
    .filter((resource) => lacksEvidence(resource) || hasOwnCheck(resource))
    .map(({ id }) => id)
    .filter((id) => !checked?.includes(id));
  if (ids.length === 0) return SAFE;

  const { name } = node;
  const refusal = {
    kind: 'unknown',
    permanent: true,
    unproven: ids.map((id) => describeUnchecked(id, name)),
  } as const;
  if (checked === undefined)
    return {
      ...refusal,
      code: 'RebootCheckNotAsked',
      reason: `Do not reboot ${name}. Only a reboot check can tell whether ${formatList(ids)} can do without it, and none was run. That needs root, and an answer from crm_mon on ${name}.`,
      nextStep: `Run as root on ${name}, outside a container: corosync-exporter may-reboot`,
    };
  return {
    ...refusal,
    code: 'RebootCheckMissing',
    reason: `Do not reboot ${name}. Pacemaker does not show whether ${formatList(ids)} can do without it, and there is no reboot check to ask.`,
    nextStep: `Write the check ${OWN_CHECKS_DIRECTORY}/${ids[0]}. For examples, see ${DOCS_URL}/updates.md#your-own-check`,
  };
}

const refuseForOldHelper = (node: string, ids: readonly string[]): RebootVerdict => ({
  kind: 'unknown',
  code: 'PacemakerHelperVersionDiffers',
  reason: `Do not reboot ${node}. pacemaker-status is older than the exporter, and cannot tell whether ${formatList(ids)} can do without it.`,
  permanent: true,
  nextStep:
    "Copy or install the helper of the exporter's release, then run: systemctl restart corosync-exporter-pacemaker",
  unproven: ids.map((id) => describeUnchecked(id, node)),
});
