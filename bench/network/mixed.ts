import { createOptionsWithStateDir, Exporter } from '../../test/lab/exporter.ts';
import { buildRelease, type Release } from '../../test/lab/releases.ts';
import { table } from '../report.ts';
import { startScraping } from '../scraping.ts';
import { withCluster } from './cluster.ts';
import { measureIdleTraffic, SETTLE_SECONDS } from './idle-traffic.ts';
import type { Part } from './part.ts';

/** Long enough to include one repetition of an unchanged report. */
const MAX_MINUTES = 5;

/** The last two releases without paced reports. Beside later ones, an exporter sends as usual. */
const OLD_RELEASES: readonly Release[] = ['0.6.0', '0.7.0'];

/** Builds the old releases. That blocks, so it must precede all measurements. */
export function buildOldReleases(): void {
  for (const release of OLD_RELEASES) buildRelease(release);
}

export const mixedPart: Part = {
  name: 'mixed',
  title: 'Mixed releases',
  runsInBackground: true,
  async measure({ release, idleMinutes }) {
    const minutes = Math.min(idleMinutes, MAX_MINUTES);
    // With two new exporters, their messages to each other count too.
    const releases = [...OLD_RELEASES, release, release];
    const { messageCounts } = await withCluster(
      { name: 'mixed', nodes: releases.length },
      async (lab) => {
        await Exporter.startOnAllNodes(lab, createOptionsWithStateDir, releases);
        startScraping(lab);
        return measureIdleTraffic(lab, 60 * minutes);
      },
    );
    const rows = messageCounts.map((count, index) => [
      `node${index + 1}`,
      releases[index] as Release,
      (count / minutes).toFixed(1),
    ]);
    return [
      `A cluster in the middle of an upgrade, without faults, for ${minutes} min. Counting begins ${SETTLE_SECONDS} s after the exporters have started.`,
      table(['node', 'release', 'CPG messages per minute'], rows),
    ];
  },
};
