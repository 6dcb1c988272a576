import type { LocalLinkFault } from '../../model/link.ts';
import type { CorosyncState } from '../state.ts';

/** Returns a fault in the local node's own network, if no link reaches another node. */
export const findIsolatingFault = ({
  links = [],
  localLinkFaults = [],
}: Pick<CorosyncState, 'links' | 'localLinkFaults'>): LocalLinkFault | undefined =>
  links.some(({ connected }) => connected) ? undefined : localLinkFaults[0];
