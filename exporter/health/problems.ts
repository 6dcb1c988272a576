import type { CheckDefinition } from '../model/check.ts';
import type { ExceededInputLimit } from '../model/limit.ts';
import { createProblem, type Problem } from '../model/problem.ts';

/** Creates the problem for a collector that has thrown an error. */
export const createCollectorFailureProblem = (
  check: CheckDefinition<'collector' | 'node'>,
  labels: { readonly collector: string; readonly node: string },
  cause: string,
): Problem =>
  createProblem(check, labels, {
    cause,
    command:
      'journalctl -u corosync-exporter -n 20   # if the alert remains, restart the exporter',
  });

/** Creates the problem for an input that exceeds a size limit of the exporter. */
export const createExceededLimitProblem = (
  check: CheckDefinition<'input' | 'node'>,
  node: string,
  { input, cause, command, blocksReboots }: ExceededInputLimit,
): Problem =>
  createProblem(
    check,
    { input, node },
    {
      cause,
      command,
      blocksRebootOf: blocksReboots ? 'all' : undefined,
    },
  );
