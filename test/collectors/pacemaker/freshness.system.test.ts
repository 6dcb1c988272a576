// @module-tag soak/timing

import type { ChildProcess } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { Exporter, type Scrape } from '../../lab/exporter.ts';
import { Lab } from '../../lab/lab.ts';
import { Pacemaker } from '../../lab/pacemaker.ts';
import { isPacemaker20 } from '../../lab/pacemaker-release.ts';
import {
  listPacemakerHelperPids,
  PREDICTION_TIMEOUT_MS,
  startPacemakerHelper,
  startPacemakerWithResources,
  stopPacemakerHelper,
} from '../../lab/services.ts';

// Checks on a real cluster that the exporter reports Pacemaker's changes promptly, and
// never reports stale data.
let lab: Lab;
let pacemakers: Pacemaker[];
let exporters: Exporter[];
let helpers: ChildProcess[];
beforeAll(async () => {
  lab = await Lab.up({ nodes: 3 });
  pacemakers = await startPacemakerWithResources(lab);
  helpers = await Promise.all(
    lab.nodes.map(({ nodeid }) => startPacemakerHelper(lab, nodeid)),
  );
  exporters = lab.nodes.map(({ nodeid }) => new Exporter(lab, nodeid));
});
afterAll(() => lab?.down());

/** The crm_mon of Pacemaker 2.0 cannot stream changes, so the helper polls at this interval. */
const pollIntervalMs = isPacemaker20 ? 30_000 : 0;

const isUp = ({ value }: Scrape) => value('pacemaker_up') === 1;
const isDown = ({ value, durationMs }: Scrape) =>
  value('pacemaker_up') === 0 && durationMs < 500;
const runsOn = (node: string) =>
  `pacemaker_resource_running{resource="vip",node="${node}",role="started"}`;
const run = async (nodeid: number, command: string) =>
  (await lab.exec(nodeid, 'bash', ['-c', command])).stdout;
const read = (name: string) => {
  const file = join(lab.node(1).runDir, 'corosync-exporter', `${name}.xml`);
  return existsSync(file) ? readFileSync(file, 'utf8') : '';
};

/**
 * Whether the simulation has caught up with the status. It starts only after a few seconds
 * without changes.
 */
const isSimulationCurrent = () => {
  const [status, failover] = ['status', 'losses'].map(
    (name) => read(name).match(/<!-- .* -->/)?.[0],
  );
  return status !== undefined && status === failover;
};

test('each configuration change is published within seconds', async () => {
  for (const tag of ['one', 'two', 'three', 'four']) {
    await expect
      .poll(isSimulationCurrent, { timeout: PREDICTION_TIMEOUT_MS })
      .toBe(true);
    const xml = `<tags><tag id="${tag}"><obj_ref id="vip"/></tag></tags>`;
    await run(2, `cibadmin --modify --allow-create --scope tags --xml-text '${xml}'`);
    await expect
      .poll(() => read('configuration'), { timeout: pollIntervalMs + 5_000 })
      .toContain(`<tag id="${tag}">`);
  }
});

test('the prediction follows health attributes, which the crm_mon of Pacemaker 2.0 hides', async () => {
  const ready = 'pacemaker_failover_ready{resource="vip",node="node1"}';
  const role = 'crm_resource --resource everywhere --meta';
  const setHealth = async (color: string) => {
    for (const nodeid of [2, 3])
      await run(nodeid, `attrd_updater --name '#health-disk' --update ${color}`);
  };
  onTestFinished(async () => {
    await setHealth('green');
    await run(2, `${role} --delete-parameter target-role`);
  });
  // Otherwise, the stop of this clone on the other nodes would also start a simulation.
  await run(2, `${role} --set-parameter target-role --parameter-value Stopped`);
  await run(2, 'crm_resource --wait --timeout 60');
  await run(2, 'crm_attribute --name node-health-strategy --update migrate-on-red');
  await expect.poll(() => read('configuration')).toContain('migrate-on-red');
  await expect.poll(isSimulationCurrent, { timeout: PREDICTION_TIMEOUT_MS }).toBe(true);
  await exporters[0]?.scrapeUntil(({ value }) => value(ready) === 1);
  await setHealth('red');
  await exporters[0]?.scrapeUntil(
    ({ value }) => value(ready) === 0,
    PREDICTION_TIMEOUT_MS,
  );
});

test('after a node crashes, the other exporters show its resources on their new node as soon as crm_mon does', async () => {
  const [first, ...others] = exporters as [Exporter, Exporter, Exporter];
  await Promise.all(
    exporters.map((each) =>
      each.scrapeUntil(({ value }) => value(runsOn('node1')) === 1),
    ),
  );
  await first.stop('SIGKILL');
  await pacemakers[0]?.killNode();
  const timed = async (seen: Promise<unknown>) => {
    await seen;
    return performance.now();
  };
  const [known = 0, ...shown] = await Promise.all([
    timed(
      expect.poll(() => run(2, 'crm_mon --one-shot')).toMatch(/vip.*Started node2/),
    ),
    ...others.map((each) =>
      timed(each.scrapeUntil(({ value }) => value(runsOn('node2')) === 1)),
    ),
  ]);
  expect(Math.max(...shown) - known).toBeLessThan(pollIntervalMs + 3_000);
  await lab.node(1).start();
  pacemakers[0] = new Pacemaker(lab, 1);
  exporters[0] = new Exporter(lab, 1);
  await exporters[0].scrapeUntil(isUp);
});

test('a node that returns in isolation does not report its earlier Pacemaker status', async () => {
  const exporter = exporters[2] as Exporter;
  await exporter.scrapeUntil(isUp);
  // The helper can take ten seconds to notice that Pacemaker has exited.
  helpers[2]?.kill('SIGSTOP');
  await pacemakers[2]?.killNode();
  lab.partition([1, 2], [3]);
  await lab.node(3).start();
  const { body } = await exporter.scrapeUntil(
    ({ value }) =>
      value('corosync_membership_members') === 1 && value('pacemaker_up') !== undefined,
  );
  helpers[2]?.kill('SIGCONT');
  lab.heal();
  pacemakers[2] = new Pacemaker(lab, 3);
  await exporter.scrapeUntil(isUp);
  expect(body.match(/^pacemaker_.*/gm)).toEqual(['pacemaker_up 0']);
});

test('no stale data is reported while Pacemaker is stopped or starting, or Corosync is frozen', async () => {
  const exporter = exporters[0] as Exporter;
  const maintenance = async (on: boolean) => {
    await run(2, `crm_attribute --name maintenance-mode --update ${on}`);
    await exporters[1]?.scrapeUntil(
      ({ value }) => value('pacemaker_maintenance_mode') === Number(on),
    );
  };
  for (const on of [true, false]) {
    await pacemakers[0]?.stop();
    const { body } = await exporter.scrapeUntil(isDown, 2_000);
    expect(body.match(/^pacemaker_\w+/gm)).toEqual(['pacemaker_up']);
    await maintenance(on);
    pacemakers[0] = new Pacemaker(lab, 1);
    const { value } = await exporter.scrapeUntil(isUp);
    expect(value('pacemaker_maintenance_mode')).toBe(Number(on));
  }
  lab.node(1).freeze();
  const { body } = await exporter.scrapeUntil(
    ({ value }) => value('corosync_up') === 0,
  );
  expect(body).not.toMatch(/^pacemaker_/m);
  lab.node(1).thaw();
  await exporter.scrapeUntil(isUp);
});

test('a frozen Pacemaker is detected within a minute, even if only its main daemon is frozen', async () => {
  const [, second, third] = pacemakers as [Pacemaker, Pacemaker, Pacemaker];
  second.freeze();
  third.freeze(false);
  await Promise.all(exporters.slice(1).map((each) => each.scrapeUntil(isDown, 60_000)));
  for (const each of [second, third]) each.thaw();
  await Promise.all(exporters.map((each) => each.scrapeUntil(isUp)));
});

test('the exporter keeps up with a status that crashes crm_mon 2.1', async () => {
  const history =
    '<lrm_resource id="gone" class="ocf" provider="pacemaker" type="Dummy"/>';
  const state = `<node_state id="1"><lrm id="1"><lrm_resources>${history}</lrm_resources></lrm></node_state>`;
  await run(
    2,
    `cibadmin --modify --allow-create --xml-text '<cib><status>${state}</status></cib>'`,
  );
  await run(2, 'crm_standby --node node1 --update on');
  await Promise.all(
    exporters.map((each) =>
      each.scrapeUntil(({ value }) => value(runsOn('node2')) === 1),
    ),
  );
  await run(
    2,
    `cibadmin --delete --xpath '//lrm_resource[@id="gone"]'; crm_standby --node node1 --delete`,
  );
});

test('no file that the exporter can read contains a password', async () => {
  const parameters = ['passwd', 'hostname'].map(
    (name) => `<nvpair id="${name}" name="${name}" value="secret&#10;&gt;"/>`,
  );
  const device = `<primitive id="ipmi" class="stonith" type="fence_legacy" description="secret">
    <instance_attributes id="ipmi-parameters">${parameters.join('')}</instance_attributes></primitive>`;
  await run(1, `cibadmin --create --scope resources --xml-text '${device}'`);
  expect(await run(1, 'cibadmin --query')).toMatch(/hostname.*secret/);
  await expect.poll(() => read('configuration')).toMatch(/id="ipmi"/);
  await expect.poll(isSimulationCurrent, { timeout: PREDICTION_TIMEOUT_MS }).toBe(true);
  const files = await run(
    1,
    'find /run/corosync-exporter/ -maxdepth 1 -type f -exec cat {} +',
  );
  expect(files).toContain('id="ipmi"');
  expect(files).not.toContain('secret');
});

test('the helper leaves no process behind when it exits', async () => {
  // The helper keeps a crm_mon running, except with Pacemaker 2.0.
  expect(listPacemakerHelperPids(lab, 1).length).toBeGreaterThan(isPacemaker20 ? 0 : 1);
  await stopPacemakerHelper(helpers[0] as ChildProcess);
  await expect
    .poll(() => listPacemakerHelperPids(lab, 1), { timeout: 2_000 })
    .toEqual([]);
});
