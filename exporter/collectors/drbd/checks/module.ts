import type { CheckDefinition } from '../../../model/check.ts';
import { CheckList } from '../../../model/check-finder.ts';
import { DRBD_MODULE_MISSING_MARKER } from '../../../model/pending-changes.ts';
import { createProblem, type Problem } from '../../../model/problem.ts';
import { MINUTE_SECONDS } from '../../../util/time.ts';
import type { CorosyncState } from '../../state.ts';
import { formatCommandToRunOnNode } from '../commands.ts';
import type { MissingOrOldKernelModule } from '../state.ts';
import type { DrbdCheckInputs } from './inputs.ts';

/** The checks of DRBD's kernel module. */
export const moduleChecks = new CheckList<DrbdCheckInputs>();

/** Fails when DRBD is configured on the local node, but its kernel has no suitable module. */
export const DrbdCannotStart = moduleChecks.define({
  id: 'DrbdCannotStart',
  severity: 'warning',
  forSeconds: 5 * MINUTE_SECONDS,
  labels: ['node'],
  summary: 'DRBD cannot start on {node}',
  impact:
    'The replicas on {node} receive no writes, and services that use them cannot fail over to {node}.',
  rebootRefusal: {
    nodes: 'node',
    kind: 'unknown',
    permanent: true,
    wayOut:
      'Install the DRBD module for the kernel that {node} boots next. If the reboot is to load that module, repeat the command with --accept-unknown.',
  },
  needs: ['localNode'],
  uses: ['drbdModuleFault'],
  find: ({ drbdModuleFault, localNode }, check) =>
    drbdModuleFault ? [reportModuleFault(drbdModuleFault, localNode, check)] : [],
});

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

/** Fails when the kernel that a node would boot next lacks the DRBD module that is running now. */
export const DrbdKernelModuleMissing = moduleChecks.define({
  id: 'DrbdKernelModuleMissing',
  severity: 'warning',
  forSeconds: 5 * MINUTE_SECONDS,
  labels: ['node'],
  summary: 'The next kernel of {node} lacks DRBD',
  impact: 'After a reboot, the replicas on {node} would be unavailable.',
  rebootRefusal: { nodes: 'node', kind: 'harmful', permanent: true },
  needs: ['currentReports', 'configuration', 'localNode'],
  find: ({ currentReports: peerReports, configuration, localNode }, check) =>
    findNextKernelProblems({ peerReports, configuration }, localNode, check),
});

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
