import { CorosyncExporterUnusedOverride } from '../health/checks.ts';
import type { ClusterMonitor } from '../monitor/cluster-monitor.ts';
import { log } from '../util/log.ts';

const FIRST_DELAY_MS = 5_000;
const MAX_DELAY_MS = 600_000;

/**
 * Logs a warning, once per process, for each entry of `checks` or `usually-off` that names no
 * existing node or resource. It checks again at growing intervals, because the names are
 * unknown while the cluster starts.
 */
export function logUnmatchedCheckOverrides(
  monitor: Pick<ClusterMonitor, 'read'>,
): void {
  const loggedKeys = new Set<string | undefined>();
  const logNewKeys = async (): Promise<void> => {
    const { problems } = await monitor.read();
    for (const { check, labels, cause } of problems) {
      if (check !== CorosyncExporterUnusedOverride || loggedKeys.has(labels.setting))
        continue;
      loggedKeys.add(labels.setting);
      log.warn('A setting matches nothing', {
        check: check.id,
        setting: labels.setting,
        reason: cause,
      });
    }
  };
  const schedule = (delayMs: number): void => {
    setTimeout(async () => {
      await logNewKeys();
      schedule(Math.min(2 * delayMs, MAX_DELAY_MS));
    }, delayMs);
  };
  schedule(FIRST_DELAY_MS);
}
