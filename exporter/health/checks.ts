import type { CheckInputs } from '../collectors/check-inputs.ts';
import type { CheckDefinition } from '../model/check.ts';
import { type CheckInput, CheckList } from '../model/check-finder.ts';
import type { ExceededInputLimit } from '../model/limit.ts';
import { createProblem, type Problem } from '../model/problem.ts';
import { MINUTE_SECONDS } from '../util/time.ts';
import type { ClusterSnapshot } from './state.ts';

/** The inputs of the exporter's own checks that are derived from a snapshot. */
export interface DerivedInputs {
  /** The entries of `checks` and `usually-off` in exporter.yml that name something that does not exist. */
  readonly unusedOverrideKeys: CheckInput<readonly string[]>;
}

/** The checks of the exporter itself. */
export const exporterChecks = new CheckList<
  CheckInputs<ClusterSnapshot> & DerivedInputs
>();

/** Fails when a collector throws an error, or one of Corosync's libraries keeps failing. */
export const CorosyncExporterCollectorFailed = exporterChecks.define({
  id: 'CorosyncExporterCollectorFailed',
  severity: 'critical',
  forSeconds: 0,
  labels: ['collector', 'node'],
  summary: 'The {collector} collector failed on {node}',
  impact: 'Its metrics and checks can be missing, so a fault can go unnoticed.',
  perInstance: true,
  rebootRefusal: { nodes: 'all', kind: 'unknown', permanent: false },
  needs: ['collectorErrors', 'localNodeName'],
  find: ({ collectorErrors, localNodeName }, check) =>
    Object.entries(collectorErrors).map(([collector, cause]) =>
      createCollectorFailureProblem(check, { collector, node: localNodeName }, cause),
    ),
});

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

/** Fails when the exporter cannot process an input completely, because it is too large. */
export const CorosyncExporterLimitExceeded = exporterChecks.define({
  id: 'CorosyncExporterLimitExceeded',
  severity: 'warning',
  forSeconds: 5 * MINUTE_SECONDS,
  labels: ['input', 'node'],
  summary: 'The {input} on {node} exceeds a limit',
  impact: 'The results of the exporter can be incomplete, so a fault can go unnoticed.',
  perInstance: true,
  rebootRefusal: {
    nodes: { chosenByProblem: 'every node, if the decision needs that input' },
    kind: 'unknown',
    permanent: true,
  },
  needs: ['localNodeName'],
  uses: ['exceededLimits'],
  find: ({ exceededLimits = [], localNodeName }, check) =>
    exceededLimits.map((limit) =>
      createExceededLimitProblem(check, localNodeName, limit),
    ),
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

/**
 * Fails when an entry of `checks` or `usually-off` in exporter.yml names a node or resource that
 * does not exist.
 */
export const CorosyncExporterUnusedOverride = exporterChecks.define({
  id: 'CorosyncExporterUnusedOverride',
  severity: 'info',
  labels: ['setting'],
  summary: 'The setting "{setting}" matches nothing',
  impact: 'It has no effect.',
  inhibitedBy: ['CorosyncDown', 'CorosyncSyncStuck', 'CorosyncNodeWithoutQuorum'],
  rebootRefusal: {
    kind: 'none',
    because: 'A setting that matches nothing cannot lift a refusal.',
  },
  needs: ['unusedOverrideKeys'],
  find: ({ unusedOverrideKeys }, check) =>
    unusedOverrideKeys.map((setting) =>
      createProblem(
        check,
        { setting },
        {
          cause: setting.startsWith('usually-off: ')
            ? 'corosync.conf has no node of that name. Names are case-sensitive'
            : 'the check has no node, resource, guest or device of that name. Names are case-sensitive, and a resource group is checked as a whole',
          command: 'less /etc/corosync-exporter/exporter.yml',
        },
      ),
    ),
});
