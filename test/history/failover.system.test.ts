import { statSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Exporter } from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';
import { Pacemaker } from '../lab/pacemaker.ts';
import {
  startPacemakerHelper,
  startPacemakerWithResources,
  waitForResources,
} from '../lab/services.ts';
import { EXCHANGE_TIMEOUT_MS, readEvents } from './lab-history.ts';

// The event history on a real Pacemaker cluster, as the status page of node2 shows it. At
// the start, node1 runs the group `web`.
let lab: Lab;
let pacemakers: Pacemaker[];
let exporters: Exporter[];
beforeAll(async () => {
  lab = await Lab.up({ nodes: 3, links: 2 });
  exporters = await Exporter.startOnAllNodes(lab);
  pacemakers = await startPacemakerWithResources(lab);
  await waitForResources(lab);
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

const readEventTitles = async () =>
  (await readEvents(exporters[1] as Exporter))
    .map(({ text, detail = '' }) => `${text} ${detail}`.trim())
    .join('; ');
async function runOnNode2(...commands: readonly string[]): Promise<void> {
  for (const command of commands)
    expect(await lab.exec(2, 'sh', ['-c', command]), command).toMatchObject({
      code: 0,
    });
}

test('a failover is listed in order, with the downtime of the service', async () => {
  const exporter = exporters[1] as Exporter;
  const killedAt = Date.now();
  await pacemakers[0]?.killNode();
  exporters[0]?.process.kill('SIGKILL');
  const { value } = await exporter.scrapeUntil(({ value }) =>
    [2, 3].some((id) => value(runningSeries(`node${id}`)) === 1),
  );
  const stateFiles = [2, 3].map((id) => join(lab.node(id).runDir, 'Dummy-nginx.state'));
  const recoveredAt = Math.max(
    ...stateFiles.map(
      (file) => statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? 0,
    ),
  );
  const downtime = /node1 left unexpectedly web down for at most (\d+) (s|min)/;
  await expect
    .poll(readEventTitles)
    .toMatch(/node1 left unexpectedly.* nginx started on node[23]/);
  const [, amount, unit] = downtime.exec(await readHistory(exporter)) ?? [];

  // How soon Corosync and the exporter notice a failure depends on the load of the machine, so
  // the downtime is compared with the times of the events, and those with the test's own.
  const events = await readEvents(exporter);
  const failedAt =
    events.find(({ text }) => text === 'node1 left unexpectedly')?.time ?? Number.NaN;
  const webEvents = events.filter(({ text }) => /^(vip|nginx) \w+ on /.test(text));
  const startedAt = Math.max(...webEvents.map(({ time }) => time));
  expect(failedAt).toBeGreaterThan(killedAt);
  // Pacemaker truncates the beginning of an operation to whole seconds.
  expect(startedAt).toBeGreaterThan(recoveredAt - 2_000);
  const detectionSeconds =
    2.2 * (value('corosync_config_token_timeout_seconds') ?? Number.NaN);
  const seconds = (startedAt - failedAt) / 1000 + detectionSeconds;
  // The group may have moved to node1 when the test created its location constraint.
  const earlier = webEvents.filter(({ time }) => time < killedAt);
  const hasMoved = earlier.some(({ text }) => text.includes(' stopped on '));
  const moveSeconds = hasMoved
    ? ((earlier.at(-1)?.time ?? 0) - (earlier[0]?.time ?? 0)) / 1000
    : 0;
  const unitSeconds = unit === 's' ? 1 : 60;
  expect(Number(amount)).toBeGreaterThan(seconds / unitSeconds - 1);
  expect(Number(amount)).toBeLessThan((seconds + moveSeconds) / unitSeconds + 1);

  await lab.node(1).start();
  pacemakers[0] = new Pacemaker(lab, 1);
  await expect
    .poll(readEventTitles)
    .toMatch(/nginx started on node[23].* node1 joined/);
  await exporter.scrapeUntil(({ value }) => value(runningSeries('node1')) === 1);
});

test('an exporter that starts later imports the failures that Pacemaker still lists', async () => {
  // No peer may be left to send the event.
  for (const exporter of exporters.slice(1)) await exporter.stop('SIGTERM');
  await runOnNode2('crm_resource --fail --resource vip --node node1');
  await expect
    .poll(async () => (await lab.exec(2, 'crm_mon', ['-1'])).stdout)
    .toContain('Failed Resource Actions');
  exporters[1] = new Exporter(lab, 2);
  await expect
    .poll(() => readHistory(exporters[1]), { timeout: EXCHANGE_TIMEOUT_MS })
    .toMatch(/vip failed on node/);
});

// Pacemaker deletes the failure as soon as the node is fenced.
test('fencing after a failed stop is listed with the failure and its reason', async () => {
  const pair = (name: string, value: string | number) =>
    `<instance_attributes id="${name}s"><nvpair id="${name}" name="${name}" value="${value}"/></instance_attributes>`;
  const device = `<primitive id="device" class="stonith" type="fence_legacy">${pair('pcmk_host_list', 'node3')}</primitive>`;
  const stop =
    '<operations><op id="stop" name="stop" interval="0" timeout="1s"/></operations>';
  // Its stop fails, so it must not start on another node before it has its constraint.
  const stopped =
    '<meta_attributes id="meta"><nvpair id="role" name="target-role" value="Stopped"/></meta_attributes>';
  const mail = `<primitive id="mail" class="ocf" provider="pacemaker" type="Dummy">${pair('op_sleep', 3)}${stopped}${stop}</primitive>`;
  const place = '<rsc_location id="place" rsc="mail" node="node3" score="INFINITY"/>';
  const create = (scope: string, xml: string) =>
    `cibadmin --create --scope ${scope} --xml-text '${xml}'`;
  await runOnNode2(
    create('resources', device),
    create('resources', mail),
    create('constraints', place),
    'crm_resource --resource mail --meta --set-parameter target-role --parameter-value Started',
  );
  const mailRuns =
    'pacemaker_resource_running{resource="mail",node="node3",role="started"}';
  await exporters[1]?.scrapeUntil(({ value }) => value(mailRuns) === 1);

  await runOnNode2('crm_standby --node node3 --update on');
  // A starved exporter could miss a failure that is listed only for the two seconds of fencing.
  await expect.poll(readEventTitles).toContain('mail failed on node3');
  await runOnNode2('crm_attribute --name stonith-enabled --update true');
  await expect
    .poll(readEventTitles)
    .toMatch(/mail failed on node3 stop: Timed Out;.* node[12] fenced node3/);
  expect(await readHistory(exporters[1])).toContain('mail failed on node3');
});
