import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'vitest';
import type { StatusJsonV1 } from '../../exporter/http/api/status-v1.ts';
import {
  type ClusterStack,
  cutPower,
  startClusterStack,
} from '../lab/cluster-stack.ts';
import { Lab } from '../lab/lab.ts';
import {
  bootNode3AfterFencing,
  createResource,
  enableFencing,
  fenceNode3,
  getExporter,
  pair,
  waitFor,
  waitForMetric,
  waitUntilStored,
} from './lab-fencing.ts';
import {
  EXCHANGE_TIMEOUT_MS,
  hasHistoryFile,
  readHistoryFile,
  readIncidentTitles,
} from './lab-history.ts';

// Each test has node3 fenced for a reason that it knows. The agent confirms only after Corosync
// has missed the node, as most real ones do.

const WAIT = { interval: 2_000, timeout: EXCHANGE_TIMEOUT_MS };

interface Scenario {
  run(site: ClusterStack): Promise<void>;
  /** The title of the incident, and part of the alert's cause. */
  readonly text: string;
  readonly command: RegExp;
  /** Whether `npm run test:all` plays the scenario, instead of the soak group. */
  readonly isInGate?: true;
}

/** Starts the resource fs on node3, and then lets its monitor fail. */
async function failMonitor(site: ClusterStack, fencedTask: string, settings = '') {
  const stopped =
    '<meta_attributes id="meta"><nvpair id="role" name="target-role" value="Stopped"/></meta_attributes>';
  const operations = Object.entries({ start: '0', monitor: '2s' }).map(
    ([name, interval]) =>
      `<op id="fs-${name}" name="${name}" interval="${interval}" timeout="60s" on-fail="${name === fencedTask ? 'fence' : 'restart'}"/>`,
  );
  await site.run(
    2,
    createResource(
      `<primitive id="fs" class="ocf" provider="pacemaker" type="Dummy">${settings}${stopped}<operations>${operations.join('')}</operations></primitive>`,
    ),
    'crm_resource --resource fs --ban --node node1',
    'crm_resource --resource fs --ban --node node2',
    'crm_resource --resource fs --meta --set-parameter target-role --parameter-value Started',
  );
  await waitUntilStored(site, 1, '"kind":"started","resource":"fs"');
  await site.run(2, 'crm_resource --wait');
  rmSync(join(site.lab.node(3).runDir, 'Dummy-fs.state'));
}

/** On a busy machine, a fencing can be over before any status has shown its reason. */
const waitUntilUnclean = (site: ClusterStack) =>
  waitForMetric(
    site,
    1,
    /^pacemaker_node_condition\{node="node3",condition="unclean"\} 1$/m,
  );

const scenarios: Record<string, Scenario> = {
  'a failed monitor with on-fail=fence': {
    async run(site) {
      await failMonitor(site, 'monitor');
      await waitUntilUnclean(site);
      await fenceNode3(site);
    },
    text: 'node3 was fenced by node[12] after fs failed there',
    command: /journalctl/,
    isInGate: true,
  },
  'a request': {
    async run(site) {
      site.lab.spawn(2, 'stonith_admin', ['--reboot', 'node3'], { stdio: 'ignore' });
      await fenceNode3(site);
    },
    text: 'node3 was fenced by node[12] after a request from node2',
    command: /^stonith_admin --history node3/,
  },
  'the attribute terminate, which crm node fence sets': {
    async run(site) {
      await site.run(
        2,
        'crm_attribute --type status --node node3 --name terminate --update true',
      );
      const published = join(
        site.lab.node(1).runDir,
        'corosync-exporter/configuration.xml',
      );
      await waitFor('the attribute', () =>
        readFileSync(published, 'utf8').includes('terminate'),
      );
      await waitUntilUnclean(site);
      await fenceNode3(site);
    },
    text: 'node3 was fenced by node[12] on request',
    command: /will be fenced/,
  },
  'a clean exit of Corosync under Pacemaker': {
    async run(site) {
      process.kill(site.lab.node(3).pid as number, 'SIGTERM');
      await waitUntilStored(site, 3, '"stopped":true');
      await fenceNode3(site);
    },
    text: 'Corosync stopped on node3, which was fenced by node[12]',
    command: /journalctl -u corosync/,
  },
  'a loss of power during an ordinary recovery': {
    async run(site) {
      // The stop takes this long too.
      await failMonitor(site, 'start', pair('op_sleep', '6'));
      await waitUntilStored(site, 1, '"kind":"failed","resource":"fs"');
      await cutPower(site, 3);
    },
    text: 'node3 was fenced by node[12]',
    command: /^stonith_admin --history node3 .*will be fenced/,
  },
};

async function readAlert(site: ClusterStack, id: number) {
  const { body } = await getExporter(site, id).scrape('/api/v1/status');
  const { pastChecks }: StatusJsonV1 = JSON.parse(body);
  return pastChecks.find((check) => check.id === 'CorosyncNodeVanished');
}

describe.concurrent('the alert and the history of every node explain the fencing after', () => {
  for (const [name, { run, text, command, isInGate }] of Object.entries(scenarios))
    test(name, { tags: isInGate ? [] : 'soak/history' }, async ({ expect }) => {
      const lab = await Lab.up({ nodes: 3 });
      try {
        const site = await startClusterStack(lab, { pacemaker: true });
        const hold = join(lab.sharedMemory, 'fencing-held');
        writeFileSync(hold, '');
        await waitForMetric(site, 3, /^pacemaker_up 1$/m);
        await enableFencing(site);
        await site.run(2, 'crm_attribute --name stonith-timeout --update 300s');
        await run(site);
        await lab.waitForMembership(1, [1, 2]);
        rmSync(hold);
        await bootNode3AfterFencing(site);
        for (const id of [1, 2, 3]) {
          await expect
            .poll(
              async () => (await readIncidentTitles(getExporter(site, id)))[0],
              WAIT,
            )
            .toMatch(new RegExp(`^${text}$`));
          await expect
            .poll(() => readAlert(site, id), WAIT)
            .toMatchObject({
              // node3 first waits for the history of its peers.
              ...(id !== 3 && { alert: 'firing' }),
              cause: expect.stringMatching(
                `^node3 is back.* UTC, ${text.replace(/^node3 /, '')}( \\(|$)`,
              ),
              command: expect.stringMatching(command),
            });
        }
      } catch (error) {
        console.log(hasHistoryFile(lab, 1) && readHistoryFile(lab, 1));
        throw error;
      } finally {
        await lab.down();
      }
    });
});
