import { findTextDefects } from '../alert-text.ts';
import { corosyncFaults } from '../corosync-faults.ts';
import type { Fault } from '../fault.ts';
import { pacemakerFaults } from '../pacemaker-faults.ts';
import { proxmoxFaults } from '../proxmox-faults.ts';
import type { Scenario } from '../scheduler.ts';
import { createScenario, type Measurement, waitForDelivery } from './scenario.ts';

/** The delay that replaces a longer one in these scenarios. */
const SHORT_DELAY = '30s';

/**
 * Creates a scenario that quotes the notification for the fault's first required alert.
 * Alertmanager holds a warning for two minutes, so such a scenario takes longer.
 */
function createTextScenario(
  fault: Fault,
  severity: 'critical' | 'warning',
  delay: 'default delay' | 'short delay',
): Scenario<Measurement> {
  const [alert = ''] = fault.requiredAlerts;
  const [checkId = ''] = alert.split(' ');
  const isShortened = delay === 'short delay';
  const description = isShortened
    ? `${fault.name} (with the override \`${checkId}: ${SHORT_DELAY}\`)`
    : fault.name;
  return createScenario(
    `text: ${fault.name}`,
    severity === 'warning' ? 200 : 90,
    { ...fault, ...(isShortened && { overrides: { [checkId]: SHORT_DELAY } }) },
    async (cluster) => {
      await fault.inject(cluster.site);
      const delivery = await waitForDelivery(cluster, alert, 300);
      if (delivery === undefined) return { failures: [`${alert} was not delivered`] };
      return {
        quote: { fault: description, alert: delivery },
        failures: findTextDefects(delivery),
      };
    },
  );
}

/** Eight common faults whose notifications the report quotes, after the two quorum faults. */
export const textScenarios: readonly Scenario<Measurement>[] = [
  createTextScenario(corosyncFaults.corosyncKilled, 'critical', 'default delay'),
  createTextScenario(corosyncFaults.nodeStaysDown, 'warning', 'short delay'),
  createTextScenario(corosyncFaults.linkDown, 'warning', 'short delay'),
  createTextScenario(pacemakerFaults.bannedEverywhere, 'critical', 'short delay'),
  createTextScenario(pacemakerFaults.crashLoop, 'warning', 'default delay'),
  createTextScenario(pacemakerFaults.leftoverBans, 'warning', 'short delay'),
  createTextScenario(pacemakerFaults.fencingFails, 'critical', 'short delay'),
  createTextScenario(proxmoxFaults.guestInError, 'critical', 'short delay'),
];
