// @module-tag soak/releases

import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { type ClusterStack, startClusterStack } from '../lab/cluster-stack.ts';
import { createOptionsWithStateDir, Exporter, seesAllPeers } from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';
import { buildRelease } from '../lab/releases.ts';
import { PREDICTION_TIMEOUT_MS } from '../lab/services.ts';
import { hasGitHistory, LATEST_RELEASE } from '../support/releases.ts';

// A Pacemaker cluster in the middle of an upgrade. node1 is upgraded, node2 has the new exporter
// beside the old helper, and node3 is not upgraded.

const NODE_IDS = [1, 2, 3];
const WAIT = { timeout: PREDICTION_TIMEOUT_MS, interval: 2_000 };

let lab: Lab;
let site: ClusterStack;

/** Runs a command of the node's own release. Returns the exit status and the output. */
function run(id: number, ...args: string[]) {
  const { exporter } = buildRelease(id === 3 ? LATEST_RELEASE : 'current');
  return lab.exec(id, 'env', [
    `STATE_DIRECTORY=${lab.node(id).stateDir}`,
    exporter,
    ...args,
  ]);
}

describe.runIf(hasGitHistory())(
  `beside the helpers of release ${LATEST_RELEASE}`,
  () => {
    beforeAll(async () => {
      buildRelease(LATEST_RELEASE);
      lab = await Lab.up({ nodes: 3 });
      const releases = ['current', LATEST_RELEASE, LATEST_RELEASE] as const;
      site = await startClusterStack(lab, { pacemaker: true, releases });
      await site.exporters[1].stop('SIGTERM');
      site.exporters[1] = new Exporter(lab, 2, createOptionsWithStateDir(lab, 2));
      await site.exporters[1].scrapeUntil(seesAllPeers(lab));
    }, 600_000);
    afterAll(() => lab?.down());

    test.each(NODE_IDS)(
      'every exporter shows the prediction that node%i has made',
      async (host) => {
        await site.run(
          1,
          `crm_resource --move --resource web --node node${host}`,
          'crm_resource --wait',
        );
        for (const id of NODE_IDS) {
          const readStatus = async () =>
            JSON.parse((await run(id, 'status', '--json')).stdout);
          await expect.poll(readStatus, WAIT).toMatchObject({
            services: expect.arrayContaining([
              expect.objectContaining({
                name: 'web',
                nodes: [`node${host}`],
                failover: 'ready',
              }),
            ]),
          });
          expect(JSON.stringify(await readStatus())).not.toContain(
            'CorosyncExporterHelper',
          );
        }
      },
      600_000,
    );

    test.each(NODE_IDS)(
      'node%i gets the lock, and keeps it from the others',
      async (holder) => {
        await expect
          .poll(() => run(holder, 'may-reboot'), WAIT)
          .toMatchObject({ code: 0 });
        for (const other of NODE_IDS.filter((id) => id !== holder))
          expect(await run(other, 'may-reboot')).toMatchObject({
            code: 1,
            stdout: expect.stringContaining(`node${holder}`),
          });
        expect(await run(holder, 'may-reboot', '--release')).toMatchObject({ code: 0 });
      },
      600_000,
    );
  },
);
