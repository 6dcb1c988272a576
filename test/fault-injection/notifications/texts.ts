import { findTextDefects } from '../alert-text.ts';
import { corosyncFaults } from '../corosync-faults.ts';
import type { Fault } from '../fault.ts';
import { pacemakerFaults } from '../pacemaker-faults.ts';
import { proxmoxFaults } from '../proxmox-faults.ts';
import type { Scenario } from '../scheduler.ts';
import { createScenario, type Measurement, waitForDelivery } from './scenario.ts';

/** The delay that replaces a longer one in these scenarios. */
const SHORT_DELAY = '30s';

/** Creates a scenario that checks the notification for the fault's first required alert. */
function createTextScenario(
  fault: Fault,
  delay: 'default delay' | 'short delay',
): Scenario<Measurement> {
  const [alert = ''] = fault.requiredAlerts;
  const [checkId = ''] = alert.split(' ');
  const isShortened = delay === 'short delay';
  return createScenario(
    `text: ${fault.name}`,
    90,
    { ...fault, ...(isShortened && { overrides: { [checkId]: SHORT_DELAY } }) },
    async (cluster) => {
      await fault.inject(cluster.site);
      const delivery = await waitForDelivery(cluster, alert, 300);
      if (delivery === undefined) return { failures: [`${alert} was not delivered`] };
      return {
        failures: findTextDefects(delivery),
      };
    },
  );
}

/** Eight common faults. */
export const textScenarios: readonly Scenario<Measurement>[] = [
  createTextScenario(corosyncFaults.corosyncKilled, 'default delay'),
  createTextScenario(corosyncFaults.nodeStaysDown, 'short delay'),
  createTextScenario(corosyncFaults.linkDown, 'short delay'),
  createTextScenario(pacemakerFaults.bannedEverywhere, 'short delay'),
  createTextScenario(pacemakerFaults.crashLoop, 'default delay'),
  createTextScenario(pacemakerFaults.leftoverBans, 'short delay'),
  createTextScenario(pacemakerFaults.fencingFails, 'short delay'),
  createTextScenario(proxmoxFaults.guestInError, 'short delay'),
];
