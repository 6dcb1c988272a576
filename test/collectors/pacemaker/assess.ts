import {
  explainObstacleWithNextStep,
  type ResourceObstacle,
} from '../../../exporter/collectors/pacemaker/causes.ts';
import { pacemakerCollector } from '../../../exporter/collectors/pacemaker/collector.ts';
import { assessServices } from '../../../exporter/collectors/pacemaker/services/assessment.ts';
import type { NodeFailoverPrediction } from '../../../exporter/collectors/pacemaker/services/failover-status.ts';
import { LEVEL_AND_TEXT_BY_STATUS_KIND } from '../../../exporter/collectors/pacemaker/services/services.ts';
import type { ServiceStatusKind } from '../../../exporter/collectors/pacemaker/services/status-kinds.ts';
import type { PacemakerState } from '../../../exporter/collectors/pacemaker/state.ts';
import { createReading } from '../../../exporter/model/component.ts';
import type { NodeReportSharedWithPeers } from '../../../exporter/model/peers.ts';
import type { Problem } from '../../../exporter/model/problem.ts';
import type { HaService, HaServiceStatus } from '../../../exporter/model/service.ts';
import { runCollectorChecks } from '../run-collector-checks.ts';

/** The services and problems that the exporter derives from one Pacemaker status. */
export interface Assessment {
  readonly services: readonly HaService[];
  readonly problems: readonly Problem[];
}

/**
 * Assesses a Pacemaker status. `predict` returns the failover prediction of the exporter
 * on a node. By default, each node has an exporter that finds no blockers. Without `time`,
 * nothing that depends on the age of a failure is reported.
 */
export function assess(
  state: PacemakerState,
  predict: (node: string) => NodeFailoverPrediction | undefined = () => ({
    blockedResources: [],
  }),
  time?: number,
): Assessment {
  const peerReports: Record<number, NodeReportSharedWithPeers> = {};
  for (const { id, name } of state.nodes) {
    const prediction = id === undefined ? undefined : predict(name);
    if (id !== undefined && prediction) peerReports[id] = prediction;
  }
  const cluster = {
    pacemaker: createReading(state),
    peerReports,
    time: time as number,
  };
  return {
    services: assessServices(state, cluster).manager.services,
    problems: runCollectorChecks(pacemakerCollector, cluster).failing,
  };
}

/** Finds the status of the service with this name. */
export const findStatus = (
  { services }: Assessment,
  name: string,
): HaServiceStatus | undefined =>
  services.find(({ names }) => names.includes(name))?.status;

/**
 * Returns the fields that a service status has for this kind and cause, so that a test can
 * compare them without repeating their wording.
 */
export const expectedStatus = (
  kind: ServiceStatusKind,
  cause?: ResourceObstacle,
): object => ({
  ...LEVEL_AND_TEXT_BY_STATUS_KIND[kind],
  cause: cause && explainObstacleWithNextStep(cause).text,
});

/** Formats the identity of a problem, such as `PacemakerResourceDown/blocked web`. */
export const formatIdentity = ({ check, labels }: Problem): string =>
  [
    check.variant ? `${check.id}/${check.variant}` : check.id,
    ...Object.values(labels),
  ].join(' ');

/** Returns the fix that a suggested command quotes in its comment, or else the command. */
export const extractFix = (command: string): string =>
  / {3}# .*?"(.+)"/.exec(command)?.[1] ?? command;
