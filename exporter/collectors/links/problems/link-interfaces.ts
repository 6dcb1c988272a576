import * as checks from '../../../corosync/checks.ts';
import { getLocalNodeName } from '../../../corosync/config.ts';
import type { CorosyncState } from '../../../corosync/state.ts';
import { createProblem, type Problem } from '../../../model/problem.ts';
import { formatList } from '../../../util/text.ts';

/** Reports that the local node has several links, but all use the same network interfaces. */
export function* findLinksSharingAnInterface(state: CorosyncState): Iterable<Problem> {
  const { linkInterfaces = [] } = state;
  const ports = linkInterfaces[0]?.ports ?? [];
  if (linkInterfaces.length < 2 || ports.length === 0) return;
  if (linkInterfaces.some((each) => each.ports.join(' ') !== ports.join(' '))) return;
  const links = formatList(linkInterfaces.map(({ link }) => `${link}`));
  yield createProblem(
    checks.CorosyncLinksShareInterface[ports.length === 1 ? 'single' : 'bond'],
    { node: getLocalNodeName(state) },
    {
      cause: `links ${links} run over ${formatList(ports)}`,
      command: 'corosync-cfgtool -s; ip -brief address',
    },
  );
}
