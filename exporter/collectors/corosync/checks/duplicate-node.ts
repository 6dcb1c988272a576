import { CheckList } from '../../../model/check-finder.ts';
import { getNodeMetricLabels } from '../../../model/node.ts';
import { createProblem } from '../../../model/problem.ts';
import { sh } from '../../../util/shell.ts';
import { MINUTE_SECONDS } from '../../../util/time.ts';
import { NO_STABLE_QUORUM_INHIBITORS } from '../../inhibitors.ts';
import type { CorosyncCheckInputs } from './inputs.ts';

/** The check of two machines with one identity. */
export const duplicateNodeChecks = new CheckList<CorosyncCheckInputs>();

/** Fails when two machines have joined with the identity of one node within the last hour. */
export const CorosyncDuplicateNode = duplicateNodeChecks.define({
  id: 'CorosyncDuplicateNode',
  severity: 'critical',
  forSeconds: 2 * MINUTE_SECONDS,
  labels: ['node', 'node_id'],
  summary: 'Two machines have claimed to be {node}',
  impact: 'Both can run the same services and write to the same data.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: { nodes: 'others', kind: 'harmful', permanent: true },
  needs: ['configuration', 'duplicateNodes'],
  *find({ configuration, duplicateNodes }, check) {
    for (const node of configuration.nodes) {
      const duplicate = duplicateNodes.find(({ id }) => id === node.id);
      if (duplicate === undefined) continue;
      yield createProblem(check, getNodeMetricLabels(node), {
        cause: duplicate.isConfirmed
          ? 'two machines, such as the node and a copy from a backup, have taken turns with its name and address'
          : 'another machine has joined with its name and address. That is harmless if it has replaced the first one',
        forSeconds: duplicate.isConfirmed ? undefined : Infinity,
        command: sh`ip neighbour show ${node.links[0]?.address}   # shows the MAC address that responds. The alert reference has the fix`,
      });
    }
  },
});
