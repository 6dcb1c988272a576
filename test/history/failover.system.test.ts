import { statSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Exporter } from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';
import { Pacemaker } from '../lab/pacemaker.ts';
import { startPacemakerHelper, startPacemakerWithResources } from '../lab/services.ts';

// The event history on a real Pacemaker cluster, as the status page of node2 shows it. At
// the start, node1 runs the group `web`.
let lab: Lab;
let pacemakers: Pacemaker[];
let exporters: Exporter[];
beforeAll(async () => {
  lab = await Lab.up({ nodes: 3, links: 2 });
  exporters = await Exporter.startOnAllNodes(lab);
  pacemakers = await startPacemakerWithResources(lab);
  for (const { nodeid } of lab.nodes) await startPacemakerHelper(lab, nodeid);
  await exporters[1]?.scrapeUntil(({ value }) => value(runningSeries('node1')) === 1);
});
afterAll(() => lab?.down());

const runningSeries = (node: string) =>
  `pacemaker_resource_running{resource="nginx",node="${node}",role="started"}`;
const readHistory = async (exporter: Exporter | undefined) =>
  ((await exporter?.scrape('/'))?.body ?? '')
    .replace(/^.*<section id="history">/s, '')
    .replace(/<[^>]+>/g, ' ')
    .replace(/\s+/g, ' ');

test('a failover is listed in order, with the downtime of the service', async () => {
  const killedAt = Date.now();
  await pacemakers[0]?.killNode();
  exporters[0]?.process.kill('SIGKILL');
  await exporters[1]?.scrapeUntil(({ value }) =>
    [2, 3].some((id) => value(runningSeries(`node${id}`)) === 1),
  );
  const stateFiles = [2, 3].map((id) => join(lab.node(id).runDir, 'Dummy-nginx.state'));
  const recoveredAt = Math.max(
    ...stateFiles.map(
      (file) => statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? 0,
    ),
  );
  await lab.node(1).start();
  pacemakers[0] = new Pacemaker(lab, 1);
  await lab.waitForMembership(2, [1, 2, 3]);

  await expect
    .poll(() => readHistory(exporters[1]))
    .toMatch(
      /node1 left unexpectedly .* down .* nginx started on node[23] .* node1 joined/,
    );
  const history = await readHistory(exporters[1]);
  const [, seconds] =
    /node1 left unexpectedly web down for (\d+) s/.exec(history) ?? [];
  expect(
    Math.abs(Number(seconds) - (recoveredAt - killedAt) / 1000),
    history,
  ).toBeLessThan(2);
});

test('an exporter that starts later imports the failures that Pacemaker still lists', async () => {
  await lab.exec(2, 'crm_resource', ['--fail', '--resource', 'vip', '--node', 'node1']);
  await exporters[1]?.stop('SIGTERM');
  await sleep(1_000);
  exporters[1] = new Exporter(lab, 2);
  await expect.poll(() => readHistory(exporters[1])).toMatch(/vip failed on node/);
});

// Pacemaker deletes the failure as soon as the node is fenced, two seconds later.
test('fencing after a failed stop is listed with the failure and its reason', async () => {
  const pair = (name: string, value: string | number) =>
    `<instance_attributes id="${name}s"><nvpair id="${name}" name="${name}" value="${value}"/></instance_attributes>`;
  const device = `<primitive id="device" class="stonith" type="fence_legacy">${pair('pcmk_host_list', 'node3')}</primitive>`;
  const stop =
    '<operations><op id="stop" name="stop" interval="0" timeout="1s"/></operations>';
  const mail = `<primitive id="mail" class="ocf" provider="pacemaker" type="Dummy">${pair('op_sleep', 3)}${stop}</primitive>`;
  const place = '<rsc_location id="place" rsc="mail" node="node3" score="100"/>';
  const create = (scope: string, xml: string) =>
    `cibadmin --create --scope ${scope} --xml-text '${xml}'`;
  const commands = [
    create('resources', device),
    create('resources', mail),
    create('constraints', place),
  ];
  for (const command of [
    ...commands,
    'crm_attribute --name stonith-enabled --update true',
  ]) {
    expect(await lab.exec(2, 'sh', ['-c', command])).toMatchObject({ code: 0 });
  }
  const mailRuns =
    'pacemaker_resource_running{resource="mail",node="node3",role="started"}';
  await exporters[1]?.scrapeUntil(({ value }) => value(mailRuns) === 1);

  await lab.exec(1, 'crm_standby', ['--node', 'node3', '--update', 'on']);
  await expect
    .poll(() => readHistory(exporters[1]))
    .toMatch(
      /mail failed on node3 stop: Timed Out\. Resource agent .* complete .* node[12] fenced node3/,
    );
});
