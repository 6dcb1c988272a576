import type { LocalLinkFault } from '../../../model/link.ts';
import type { ProblemDetails } from '../../../model/problem.ts';
import type { CorosyncState } from '../../state.ts';

type Inputs = Pick<CorosyncState, 'links' | 'localLinkFaults'>;

/** Returns a fault in the local node's own network, if no link reaches another node. */
export const findIsolatingFault = ({
  links = [],
  localLinkFaults = [],
}: Inputs): LocalLinkFault | undefined =>
  links.some(({ connected }) => connected) ? undefined : localLinkFaults[0];

/**
 * Puts a fault that isolates the local node before the explanation of a peer's absence. With
 * two_node, such a node keeps quorum, and would otherwise blame only its peer.
 */
export function leadWithIsolatingFault(
  state: Inputs,
  peer: ProblemDetails,
): ProblemDetails {
  const fault = findIsolatingFault(state);
  return fault
    ? { cause: `${fault.cause}; ${peer.cause}`, command: fault.command }
    : peer;
}
