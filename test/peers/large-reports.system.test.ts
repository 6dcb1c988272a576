// @module-tag soak/releases

import { mkdirSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { formatHelperOutput, started, status } from '../collectors/proxmox/pve.ts';
import { createOptionsWithStateDir, Exporter } from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';
import { hasGitHistory, LATEST_RELEASE } from '../support/releases.ts';

const GUEST_COUNT = 2_000;

let lab: Lab | undefined;
afterAll(() => lab?.down());

/** Publishes guests on node1 whose replication has never run, which only node1 can know. */
function publishBlockedGuests(runDirectory: string, nodeid: number): void {
  const ids = Array.from({ length: GUEST_COUNT }, (_, i) => 10_000 + i);
  const files = {
    ...status(Object.fromEntries(ids.map((id) => [`vm:${id}`, started('node1')]))),
    replicas: [
      `node${nodeid}`,
      ...(nodeid === 1 ? ids.map((id) => `${id} node2 never failed`) : []),
    ].join('\n'),
    'storage.cfg': 'zfspool: tank\n',
    'replication.cfg': ids
      .flatMap((id) => [2, 3].map((to) => `local: ${id}-${to}\n\ttarget node${to}\n`))
      .join('\n'),
    ...Object.fromEntries(ids.map((id) => [`${id}.conf`, 'scsi0: tank:'])),
  };
  const file = join(runDirectory, 'corosync-exporter/proxmox');
  mkdirSync(join(file, '..'), { recursive: true });
  writeFileSync(file, formatHelperOutput(files));
  // No helper rewrites the file, so it must not expire during the test.
  utimesSync(file, 0, Date.now() / 1000 + 3_600);
}

test.runIf(hasGitHistory())(
  'a report of many datagrams reaches the exporters of both releases, also after a restart',
  async () => {
    lab = await Lab.up({ nodes: 3 });
    for (const { runDir, nodeid } of lab.nodes) publishBlockedGuests(runDir, nodeid);
    const releases = ['current', 'current', LATEST_RELEASE] as const;
    const exporters = await Exporter.startOnAllNodes(
      lab,
      createOptionsWithStateDir,
      releases,
    );
    const [sender, current, released] = exporters as [Exporter, Exporter, Exporter];
    const pollReportAt = (receiver: Exporter) =>
      expect.poll(
        async () => {
          await sender.scrape();
          const { services } = JSON.parse(
            (await receiver.scrape('/api/v1/status')).body,
          );
          return services.filter(
            ({ cause }) => cause === 'node1 reports a missing or outdated replica',
          ).length;
        },
        { timeout: 120_000, interval: 2_000 },
      );
    for (const receiver of [current, released])
      await pollReportAt(receiver).toBe(GUEST_COUNT);

    await current.stop('SIGTERM');
    const restarted = new Exporter(lab, 2, createOptionsWithStateDir(lab, 2));
    await pollReportAt(restarted).toBe(GUEST_COUNT);
  },
);
