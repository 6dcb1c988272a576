import { Alertmanager, type DeliveredAlert } from '../../lab/alertmanager.ts';
import type { ClusterStack } from '../../lab/cluster-stack.ts';
import { pollUntil } from '../../lab/processes.ts';
import {
  type ClusterSetup,
  type MonitoredCluster,
  saveLogs,
  withMonitoredCluster,
} from '../monitored-cluster.ts';
import type { Scenario } from '../scheduler.ts';

/** What a notification scenario has measured. */
export interface Measurement {
  /** The measured times, as text. */
  readonly result?: string;
  /** The requirements that were missed. */
  readonly failures: readonly string[];
}

/** A monitored cluster whose alerts go to a real Alertmanager. */
export interface NotifyingCluster extends MonitoredCluster {
  readonly alertmanager: Alertmanager;
}

/** Creates a scenario that measures notifications on a cluster of its own, and prints the result. */
export function createScenario(
  name: string,
  estimatedSeconds: number,
  setup: ClusterSetup,
  measure: (cluster: NotifyingCluster) => Promise<Measurement>,
): Scenario<Measurement> {
  const run = (): Promise<Measurement> => {
    let alertmanager: Alertmanager;
    const prepare = (site: ClusterStack): unknown => {
      alertmanager = new Alertmanager(site.lab, setup.rules);
      return setup.prepare?.(site);
    };
    return withMonitoredCluster({ ...setup, prepare }, async (cluster) => {
      const startedAtMs = Date.now();
      const measurement = await measure({ ...cluster, alertmanager });
      const { result, failures } = measurement;
      const lines = [
        name,
        result,
        ...alertmanager
          .listMessages('telegram')
          .map(
            ({ receivedAtMs, fields }) =>
              `${formatSeconds(measureSeconds(startedAtMs, receivedAtMs))}: ${fields.text}`,
          ),
        ...failures.map((failure) => `FAILED ${failure}`),
        failures.length > 0 ? `logs: ${saveLogs(cluster.site)}` : '',
      ];
      console.log(`${lines.filter(Boolean).join('\n').replaceAll('\n', '\n  ')}\n`);
      return measurement;
    });
  };
  return { name, estimatedSeconds, run };
}

/** Waits until an alert is delivered. Returns undefined on timeout. */
export async function waitForDelivery(
  { alertmanager }: NotifyingCluster,
  alert: string,
  timeoutSeconds: number,
): Promise<DeliveredAlert | undefined> {
  const isDelivered = (): boolean => alertmanager.findDelivery(alert) !== undefined;
  await pollUntil(isDelivered, 1000 * timeoutSeconds, 250);
  return alertmanager.findDelivery(alert);
}

/** Waits until Prometheus no longer fires an alert, and returns that time, or undefined on timeout. */
export async function waitForResolution(
  { recorder }: NotifyingCluster,
  alert: string,
  timeoutSeconds: number,
): Promise<number | undefined> {
  const hasResolved = (): boolean => !recorder.isFiring(alert);
  return (await pollUntil(hasResolved, 1000 * timeoutSeconds, 100))
    ? Date.now()
    : undefined;
}

/** Returns the seconds between two times. An event that never happened takes Infinity. */
export const measureSeconds = (startMs: number, endMs: number | undefined): number =>
  ((endMs ?? Infinity) - startMs) / 1000;

/** Formats a measured duration, rounded up. */
export const formatSeconds = (seconds: number): string =>
  seconds === Infinity ? 'never' : `${Math.ceil(seconds)} s`;

/** Lists the requirements that are not met. The keys say what has gone wrong in that case. */
export const listFailures = (
  requirements: Readonly<Record<string, boolean>>,
): string[] => Object.keys(requirements).filter((failure) => !requirements[failure]);
