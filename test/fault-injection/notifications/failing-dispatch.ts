import { writeFileSync } from 'node:fs';
import { Exporter, getConfigFilePath, isUp } from '../../lab/exporter.ts';
import { createOptionsWithLibraryFaults, failCall } from '../../lab/library-faults.ts';
import {
  DELIVERY_SECONDS,
  expectDelivery,
  expectResolution,
  type NotificationScenario,
} from './scenario.ts';

const QUORUM_LOST = 'CorosyncQuorumLost';

const createScenario = (isMetricsOnly: boolean): NotificationScenario => ({
  name: `monitoring: quorum_dispatch fails on all nodes, and then the switch${isMetricsOnly ? ', with metrics-only' : ''}`,
  estimatedSeconds: 240,
  setup: {
    async prepare({ lab, exporters }) {
      for (const [index, { nodeid }] of lab.nodes.entries()) {
        await exporters[index]?.stop('SIGTERM');
        writeFileSync(
          getConfigFilePath(lab, nodeid),
          `metrics-only: ${isMetricsOnly}\n`,
        );
        exporters[index] = new Exporter(
          lab,
          nodeid,
          createOptionsWithLibraryFaults(lab, nodeid),
        );
        await exporters[index].scrapeUntil(isUp);
      }
    },
  },
  forbiddenAlerts: ['CorosyncNodeWithoutQuorum', 'CorosyncSyncStuck', 'CorosyncSilent'],
  async play(cluster) {
    const { lab } = cluster.site;
    for (const { nodeid } of lab.nodes) failCall(lab, nodeid, 'quorum_dispatch');
    await expectDelivery(
      cluster,
      'CorosyncExporterCollectorFailed',
      60 + DELIVERY_SECONDS,
    );
    const end = cluster.begin({ kind: 'quorum lost', pagedWithinSeconds: 90 });
    lab.partition([1], [2], [3]);
    await expectDelivery(cluster, QUORUM_LOST, 120);
    const text = `${cluster.alertmanagers.get('ordinary')?.findDelivery(QUORUM_LOST)?.annotations.description}`;
    cluster.findings.push({
      text,
      isViolation:
        !/Cause: (node\d) reports: The partition of \1 has 1 of 3 votes/.test(text),
    });
    end();
    lab.heal();
    await expectResolution(cluster, QUORUM_LOST, 90);
  },
});

/** A loss of quorum of which no exporter gets an event. */
export const failingDispatchScenarios: readonly NotificationScenario[] = [
  false,
  true,
].map(createScenario);
