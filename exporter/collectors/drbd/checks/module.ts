import type { CorosyncState } from '../../../corosync/state.ts';
import type { CheckDefinition } from '../../../model/check.ts';
import { DRBD_MODULE_MISSING_MARKER } from '../../../model/pending-changes.ts';
import { createProblem, type Problem } from '../../../model/problem.ts';
import { formatCommandToRunOnNode } from '../commands.ts';
import type { MissingOrOldKernelModule } from '../state.ts';

/** Reports that the running kernel of the local node has no suitable DRBD module. */
export const reportModuleFault = (
  { kind, kernel, configFile }: MissingOrOldKernelModule,
  node: string,
  check: CheckDefinition<'node'>,
): Problem =>
  createProblem(
    check,
    { node },
    {
      cause:
        kind === 'missing'
          ? `${configFile} configures a resource, but kernel ${kernel} has no DRBD module`
          : `${configFile} needs DRBD 9, but kernel ${kernel} has loaded DRBD 8.4`,
      command: 'modinfo drbd; dkms status   # then install the module for this kernel',
    },
  );

/** Reports the nodes whose exporters have found that their next kernel lacks DRBD. */
export function* findNextKernelProblems(
  state: Pick<CorosyncState, 'configuration' | 'peerReports'>,
  localNode: string,
  check: CheckDefinition<'node'>,
): Iterable<Problem> {
  for (const { id, name } of state.configuration?.nodes ?? []) {
    if (!state.peerReports[id]?.pendingChanges?.includes(DRBD_MODULE_MISSING_MARKER))
      continue;
    yield createProblem(
      check,
      { node: name },
      {
        cause: 'the kernel of its next boot lacks the DRBD module that is loaded now',
        command: formatCommandToRunOnNode(
          name,
          localNode,
          'dkms status',
          'then build or install the module for that kernel',
        ),
        owners: [name],
      },
    );
  }
}
