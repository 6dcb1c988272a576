import { accessSync, constants } from 'node:fs';
import type { CheckDefinition } from '../model/check.ts';
import { createProblem, type Problem, type ProblemDetails } from '../model/problem.ts';
import { sh } from '../util/shell.ts';

/** The directory in which the privileged helpers publish their output. */
const HELPER_DIRECTORY = '/run/corosync-exporter';

/**
 * Returns the cause and the next step for a helper whose output cannot be read. To a user
 * without access to the helpers' directory, a running helper looks like a missing one.
 */
export function explainMissingStatusHelper(
  unit: string,
  directory = HELPER_DIRECTORY,
): Pick<ProblemDetails, 'cause' | 'command'> {
  if (isAccessDenied(directory)) {
    return {
      cause: `this user may not read ${directory}. Run the command as root, or in the group corosync-exporter`,
      command: sh`ls -ld ${directory}`,
    };
  }
  return {
    cause: `the helper ${unit} has published no status in ${directory}`,
    command: sh`systemctl enable --now ${unit}   # starts the read-only helper. In a container, mount ${directory}`,
  };
}

function isAccessDenied(directory: string): boolean {
  try {
    // The helpers' files have fixed names, so search permission is enough.
    accessSync(directory, constants.X_OK);
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EACCES';
  }
}

/**
 * Reports a helper whose output the exporter does not understand. Operators who run the
 * exporter in a container copy the helpers to the host, and can forget one during an upgrade.
 */
export function* findIncompatibleHelper(
  { program, unit }: { readonly program: string; readonly unit: string },
  inputs: { readonly isHelperCompatible: boolean; readonly localNodeName: string },
  check: CheckDefinition<'helper' | 'node'>,
): Iterable<Problem> {
  if (inputs.isHelperCompatible) return;
  yield createProblem(
    check,
    { helper: program, node: inputs.localNodeName },
    {
      cause: `it is from another release, and the exporter does not understand its output. Copy or install the helper of the exporter's release again, then restart ${unit}`,
      command: sh`systemctl cat ${unit}`,
    },
  );
}
