import { listConfiguredNodes } from '../../../../corosync/config.ts';
import type { CorosyncState } from '../../../state.ts';

/**
 * Returns advice for the operator if corosync.conf has only one link. It is not a health
 * check, because one link on a bond or in a cloud is a valid design.
 */
export function findSingleLinkHint(state: CorosyncState): string | undefined {
  const nodes = listConfiguredNodes(state);
  const hasSingleLink =
    nodes.length > 1 && nodes.every(({ links }) => links.length === 1);
  // Corosync 3 supports further links only with knet.
  return hasSingleLink && state.configuration?.transport === 'knet'
    ? 'Corosync has only one link. A second link on a separate network would keep the cluster together if this one fails or is saturated.'
    : undefined;
}
