import { mkdirSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { formatHelperOutput, started, status } from '../collectors/proxmox/pve.ts';
import { createOptionsWithStateDir, Exporter } from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';
import { hasGitHistory } from '../support/releases.ts';

const GUEST_COUNT = 2_000;

let lab: Lab | undefined;
afterAll(() => lab?.down());

/** Publishes guests on node1 that cannot fail over, because HA is disarmed. */
function publishBlockedGuests(runDirectory: string): void {
  const guests = Array.from({ length: GUEST_COUNT }, (_, i) => [
    `vm:${10_000 + i}`,
    started('node1'),
  ]);
  const files = status(Object.fromEntries(guests), { disarm: { state: 'disarmed' } });
  const file = join(runDirectory, 'corosync-exporter/proxmox');
  mkdirSync(join(file, '..'), { recursive: true });
  writeFileSync(file, formatHelperOutput(files));
  // No helper rewrites the file, so it must not expire during the test.
  utimesSync(file, 0, Date.now() / 1000 + 3_600);
}

test.runIf(hasGitHistory())(
  'a report above 16 KB reaches a current exporter, also after its restart, and 0.6.0 gets the shortened one',
  async () => {
    lab = await Lab.up({ nodes: 3 });
    publishBlockedGuests(lab.node(1).runDir);
    const releases = ['current', 'current', '0.6.0'] as const;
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
          const { views } = JSON.parse((await receiver.scrape('/api/v1/state')).body);
          return {
            quorate: views[1]?.quorate,
            blockedCount: views[1]?.notReady?.length,
          };
        },
        { timeout: 120_000, interval: 500 },
      );
    const complete = { quorate: true, blockedCount: GUEST_COUNT };
    await pollReportAt(current).toEqual(complete);
    await pollReportAt(released).toEqual({ quorate: true, blockedCount: undefined });
    await expect
      .poll(async () => (await sender.scrape('/')).body, { timeout: 120_000 })
      .toContain('the older exporter on node3');

    await current.stop('SIGTERM');
    const restarted = new Exporter(lab, 2, createOptionsWithStateDir(lab, 2));
    await pollReportAt(restarted).toEqual(complete);
  },
);
