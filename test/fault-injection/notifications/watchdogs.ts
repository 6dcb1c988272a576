import { cutPower } from '../../lab/cluster-stack.ts';
import { pollUntil } from '../../lab/processes.ts';
import type { Release } from '../../lab/releases.ts';
import { LATEST_RELEASE } from '../../support/releases.ts';
import {
  DELIVERY_SECONDS,
  expectDelivery,
  type NotificationScenario,
  type NotifyingCluster,
  waitSeconds,
} from './scenario.ts';

const QUORUM_LOST = 'CorosyncQuorumLost';
const ALL = [1, 2, 3];
const WATCHDOG_SECONDS = 60;
/** A manager counts as active for 30 s after its last write. The helper and a scrape follow. */
const MANAGER_REST_SECONDS = 55;

/** Runs a step while only the nodes in `armed` have an HA guest, and the other LRMs are idle. */
async function withGuestsOn(
  { site: { haManager }, prometheus }: NotifyingCluster,
  armed: readonly number[],
  step: () => Promise<unknown>,
): Promise<void> {
  const idle = ALL.filter((nodeid) => !armed.includes(nodeid));
  const writeIdleStatus = (): void => {
    for (const nodeid of idle)
      haManager.write(`nodes/node${nodeid}/lrm_status`, {
        state: 'wait_for_agent_lock',
        mode: 'active',
        timestamp: Math.floor(Date.now() / 1000),
      });
  };
  for (const nodeid of idle) {
    delete haManager.guests[`vm:${100 + nodeid}`];
    // The simulation would overwrite the status with that of an active LRM.
    haManager.deadLrms.add(`node${nodeid}`);
  }
  // Without any HA guest, the HA manager rests and releases its watchdog.
  if (armed.length === 0) {
    haManager.alive = false;
    haManager.write('ha/manager_status', {
      master_node: 'node1',
      timestamp: 1,
      node_status: haManager.nodes,
      service_status: {},
    });
  }
  writeIdleStatus();
  const timer = setInterval(writeIdleStatus, 5_000);
  try {
    const areGuestsGone = async (): Promise<boolean> =>
      (await prometheus.query('proxmox_ha_failover_ready')).length === armed.length;
    if (!(await pollUntil(areGuestsGone, 90_000, 1_000)))
      throw new Error('The exporters still report the removed guests');
    if (armed.length === 0) await waitSeconds(MANAGER_REST_SECONDS);
    await step();
  } finally {
    clearInterval(timer);
  }
}

/** Records the delivered texts. Each must name exactly the nodes in `armed` as having a watchdog. */
function checkDeliveredTexts(
  { alertmanagers, findings }: NotifyingCluster,
  alert: string,
  armed: readonly number[],
): void {
  const expected = armed.map((nodeid) => `node${nodeid}`).join(', ');
  const texts = [
    ...Array.from(alertmanagers, ([setup, each]) => [
      `${setup}: description`,
      each.findDelivery(alert)?.annotations.description,
    ]),
    [
      'shipped: chat',
      alertmanagers
        .get('shipped')
        ?.listMessages('telegram')
        .find(({ fields }) => fields.text?.includes(`#${alert.toLowerCase()}`))?.fields
        .text,
    ],
  ];
  for (const [name, text = ''] of texts) {
    const [, named = ''] = /Cause: (.*) reported an armed watchdog/.exec(text) ?? [];
    const [preface = '', quotation] = text.split(/node\d reports: /);
    findings.push({
      text: `${name}: ${text}`,
      isViolation:
        named !== expected ||
        (!expected && preface.includes('watchdog')) ||
        quotation === undefined ||
        // Only a quotation says which node "this node" is.
        /this node/i.test(preface) ||
        /they keep running/i.test(text),
    });
  }
}

const createSwitchFailure = (
  placement: string,
  armed: readonly number[],
  release: Release = 'current',
): NotificationScenario => ({
  name: `watchdog: all Proxmox VE nodes lose quorum, with HA guests on ${placement}`,
  estimatedSeconds: 130,
  setup: { proxmox: true, releases: ALL.map(() => release) },
  play: (cluster) =>
    withGuestsOn(cluster, armed, async () => {
      cluster.site.lab.partition([1], [2], [3]);
      await Promise.all([
        expectDelivery(cluster, QUORUM_LOST, 45 + DELIVERY_SECONDS),
        waitSeconds(WATCHDOG_SECONDS).then(() => cutPower(cluster.site, ...armed)),
      ]);
      // 2.0.0 has no gauge for its watchdog.
      checkDeliveredTexts(cluster, QUORUM_LOST, release === '2.0.0' ? [] : armed);
    }),
});

/** Outages of a Proxmox VE cluster in which only some nodes reset themselves. */
export const watchdogScenarios: readonly NotificationScenario[] = [
  createSwitchFailure('the first node', [1]),
  createSwitchFailure('the other nodes', [2, 3]),
  createSwitchFailure(
    `the other nodes, and exporters of ${LATEST_RELEASE}`,
    [2, 3],
    LATEST_RELEASE,
  ),
  createSwitchFailure('no node', []),
  {
    name: 'watchdog: Corosync crashes on all Proxmox VE nodes, with HA guests on the last two',
    estimatedSeconds: 150,
    setup: { proxmox: true },
    play: (cluster) =>
      withGuestsOn(cluster, [2, 3], async () => {
        await Promise.all(cluster.site.lab.nodes.map((node) => node.kill()));
        await Promise.all([
          expectDelivery(cluster, 'CorosyncSilent', 60 + DELIVERY_SECONDS),
          waitSeconds(WATCHDOG_SECONDS).then(() => cutPower(cluster.site, 2, 3)),
        ]);
        checkDeliveredTexts(cluster, 'CorosyncSilent', [2, 3]);
      }),
  },
];
