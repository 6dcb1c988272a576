import { SAFE } from '../model/reboot.ts';
import { formatList } from '../util/text.ts';
import type { ExporterRebootBlocker } from './question.ts';

/** Returns the error message for a node name that is not in the cluster. */
export const formatUnknownNodeError = (
  nodes: readonly string[] = [],
  name = '',
): string =>
  `Unknown node ${JSON.stringify(name)}. The cluster nodes are ${formatList(nodes)}.`;

/** Refuses a name that is not that of a Corosync node. */
export const unknownNodeBlocker: ExporterRebootBlocker = {
  subject: 'the name of the node',
  judge({ up, configuration }, { node, manager }) {
    // While Corosync is down, the names may be unknown, and CorosyncDown refuses anyway.
    if (!up || node.id !== undefined) return SAFE;
    const refusal = {
      kind: 'harmful',
      permanent: configuration !== undefined,
    } as const;
    if (manager.nodes.some(({ id, name }) => name === node.name && id === undefined))
      return {
        ...refusal,
        code: 'RemoteNode',
        reason: `${node.name} is a Pacemaker remote node, and may-reboot covers Corosync nodes only.`,
        nextStep: `Put ${node.name} in standby, and wait until its resources have moved.`,
      };
    const listed = configuration?.nodes.map(({ name }) => name);
    const reason = formatUnknownNodeError(listed, node.name);
    return {
      ...refusal,
      code: 'UnknownNode',
      reason,
      nextStep: 'Use a name that corosync-exporter status shows.',
    };
  },
};
