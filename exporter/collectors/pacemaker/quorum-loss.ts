import { PACEMAKER_CONTROLLER_GROUP } from '../../corosync/cpg-groups.ts';
import type { CorosyncStateWithPacemaker } from './state.ts';

/** Says what Pacemaker does without quorum. Undefined if it does not run on the local node. */
export function describeQuorumLossEffect({
  pacemaker: { status },
  groups,
  localId,
}: CorosyncStateWithPacemaker): string | undefined {
  const fencing =
    status?.fencingEnabled === false
      ? ''
      : '. A partition with quorum may fence this node';
  if (status?.maintenance)
    return 'Pacemaker leaves running services alone, and recovers none (maintenance-mode=true)';
  if (status?.nodes.some(({ id, maintenance }) => maintenance && id === localId))
    return `Pacemaker leaves the services on this node alone, because it is in maintenance${fencing}`;
  if (status?.noQuorumPolicy === 'ignore')
    return `Pacemaker keeps running services (no-quorum-policy=ignore)${fencing}`;
  if (status?.noQuorumPolicy === 'freeze')
    return `Pacemaker leaves running services alone, but recovers none (no-quorum-policy=freeze)${fencing}`;
  const controller = groups?.find(({ name }) => name === PACEMAKER_CONTROLLER_GROUP);
  if (!controller?.pid) return undefined;
  return `Pacemaker applies its no-quorum-policy, which by default stops all services in the partition${fencing}`;
}
