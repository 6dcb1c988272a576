import * as commonChecks from '../collectors/common-checks.ts';
import { collectors } from '../collectors/index.ts';
import type { CheckDefinition } from '../model/check.ts';
import { exporterChecks } from './checks.ts';

/** The health checks of one component, which is also the `component` label of their alerts. */
export interface ComponentHealthChecks {
  readonly name: string;
  readonly checks: readonly CheckDefinition[];
}

const compareIds = (a: CheckDefinition, b: CheckDefinition): number =>
  a.id < b.id ? -1 : Number(a.id > b.id);

/** The health checks of each collector, followed by those of the exporter itself. */
export const checksByComponent: readonly ComponentHealthChecks[] = [
  ...collectors.map(({ name, checks }) => ({
    name,
    checks: checks
      .filter(({ id }) => !(id in commonChecks))
      .flatMap(({ variants }) => variants)
      .toSorted(compareIds),
  })),
  {
    name: 'exporter',
    checks: [
      ...Object.values(commonChecks),
      ...[...exporterChecks].flatMap(({ variants }) => variants),
    ].toSorted(compareIds),
  },
];

/**
 * The definitions of all health checks. A check that distinguishes several forms of a fault,
 * such as `CorosyncLinkDown`, has one entry for each form.
 */
export const allChecks: readonly CheckDefinition[] = checksByComponent.flatMap(
  ({ checks }) => checks,
);

/** The alerts that only Prometheus can evaluate, because they compare several exporters. */
export const PROMETHEUS_ONLY_ALERTS = [
  'CorosyncQuorumLost',
  'CorosyncQuorumFlapping',
  'CorosyncQuorumInterrupted',
  'CorosyncSilent',
  'CorosyncNoTargets',
  'CorosyncSplitBrain',
  'CorosyncClusterLabelAmbiguous',
  'CorosyncTargetLabelConflict',
  'CorosyncExporterDown',
  'CorosyncProblem',
] as const;
