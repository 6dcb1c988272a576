// Steps of the scenarios in which a node leaves a real cluster, or is fenced.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { bootNodes, type ClusterStack, cutPower } from '../lab/cluster-stack.ts';
import type { Exporter } from '../lab/exporter.ts';
import { pollUntil } from '../lab/processes.ts';
import { EXCHANGE_TIMEOUT_MS, hasHistoryFile, readHistoryFile } from './lab-history.ts';

export async function waitFor(what: string, isSo: () => boolean | Promise<boolean>) {
  if (!(await pollUntil(isSo, EXCHANGE_TIMEOUT_MS)))
    throw new Error(`Never happened: ${what}`);
}

export const getExporter = (site: ClusterStack, id: number) =>
  site.exporters[id - 1] as Exporter;

export const waitForMetric = (site: ClusterStack, id: number, pattern: RegExp) =>
  waitFor(`${pattern}`, async () =>
    pattern.test((await getExporter(site, id).scrape()).body),
  );

export const waitUntilStored = ({ lab }: ClusterStack, id: number, text: string) =>
  waitFor(
    text,
    () => hasHistoryFile(lab, id) && readHistoryFile(lab, id).includes(text),
  );

export const createResource = (xml: string) =>
  `cibadmin --create --scope resources --xml-text '${xml}'`;
export const pair = (name: string, value: string) =>
  `<instance_attributes id="${name}s"><nvpair id="${name}" name="${name}" value="${value}"/></instance_attributes>`;

export async function enableFencing(site: ClusterStack): Promise<void> {
  await site.run(
    2,
    createResource(
      `<primitive id="device" class="stonith" type="fence_legacy">${pair('pcmk_host_list', 'node3')}</primitive>`,
    ),
    'crm_attribute --name stonith-enabled --update true',
  );
  const isRunning = /^pacemaker_resource_running\{resource="device".* 1$/m;
  await waitForMetric(site, 1, isRunning).catch(async (cause) => {
    const { stdout, stderr } = await site.lab.exec(1, 'sh', [
      '-c',
      'timeout 30 crm_mon --one-shot --inactive',
    ]);
    throw new Error(`No fence device in the metrics:\n${stdout}${stderr}`, { cause });
  });
}

/** Cuts the power of node3 when the fence device is called. */
export async function fenceNode3(site: ClusterStack): Promise<void> {
  await waitFor('fencing', () => existsSync(join(site.lab.sharedMemory, 'fencing')));
  await sleep(1_000);
  await cutPower(site, 3);
}

export async function bootNode3AfterFencing(site: ClusterStack): Promise<void> {
  await waitUntilStored(site, 1, '"kind":"fenced"');
  await site.lab.waitForMembership(1, [1, 2]);
  site.lab.heal();
  await bootNodes(site, 3);
}
