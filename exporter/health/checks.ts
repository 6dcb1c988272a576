import { createCheckDefiners } from '../model/check-finder.ts';
import { createProblem } from '../model/problem.ts';
import { MINUTE_SECONDS } from '../util/time.ts';
import type { ExporterCheckInputs } from './check-inputs.ts';
import {
  createCollectorFailureProblem,
  createExceededLimitProblem,
} from './problems.ts';

const { defineCheck } = createCheckDefiners<ExporterCheckInputs>();

/** Fails when a collector throws an error, or one of Corosync's libraries keeps failing. */
export const CorosyncExporterCollectorFailed = defineCheck({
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

/** Fails when the exporter cannot process an input completely, because it is too large. */
export const CorosyncExporterLimitExceeded = defineCheck({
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

/**
 * Fails when an entry of `checks` or `usually-off` in exporter.yml names a node or resource that
 * does not exist.
 */
export const CorosyncExporterUnusedOverride = defineCheck({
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
