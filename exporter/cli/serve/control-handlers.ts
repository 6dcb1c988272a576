import type { ReloadingWebConfig } from '../../config/reloading-web-config.ts';
import { serializeHistoryV1 } from '../../http/api/history-v1.ts';
import { serializeStatusV1 } from '../../http/api/status-v1.ts';
import type { ClusterMonitor } from '../../monitor/cluster-monitor.ts';
import { buildCheckJsonV1, buildNagiosCheckResult } from '../check/check.ts';
import type { ControlSocketHandlers } from '../control-socket.ts';

/** Creates the functions with which the running exporter answers requests on its control socket. */
export function createControlSocketHandlers(
  monitor: ClusterMonitor,
  web: ReloadingWebConfig,
  settingsFile: string | undefined,
): ControlSocketHandlers {
  const { reboots } = monitor;
  return {
    status: async () => serializeStatusV1(await monitor.read()),
    history: async (maxAgeMs) =>
      serializeHistoryV1(await monitor.read(), maxAgeMs ? Number(maxAgeMs) : undefined),
    check: async (node) => buildNagiosCheckResult(await monitor.read(), node),
    'check-now': async (node) =>
      buildNagiosCheckResult(await monitor.read(), node, true),
    'check-json': async (node) => buildCheckJsonV1(await monitor.read(), node),
    'check-now-json': async (node) =>
      buildCheckJsonV1(await monitor.read(), node, true),
    'may-reboot': (node, input) => reboots.decide({ ...input, node }),
    'reboot-check': (node, input) => reboots.decide({ ...input, node, dryRun: true }),
    'release-lock': (node) => reboots.release(node, false),
    'force-release-lock': (node) => reboots.release(node, true),
    'web-config': () => web.refresh().then(() => web.status),
    'settings-file': async () => ({ file: settingsFile }),
  };
}
