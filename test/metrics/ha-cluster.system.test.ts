// @module-tag soak/pacemaker

import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { EXPORTER_PATH } from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';
import type { Pacemaker } from '../lab/pacemaker.ts';
import { SBD_CONFIG_WRAPPER, Sbd } from '../lab/sbd.ts';
import {
  startPacemakerHelper,
  startPacemakerWithResources,
  waitForResources,
} from '../lab/services.ts';
import { parseHaClusterSeries } from './ha-cluster-series.ts';

const OUR_PORT = 9664;
const THEIR_PORT = 9665;
/** Debian 12's ha_cluster_exporter lacks these metrics. */
const ONLY_OURS = /^(corosync_rings|pacemaker_maintenance_mode_enabled)/;

let lab: Lab;
let pacemakers: Pacemaker[];
beforeAll(async () => {
  // ha_cluster_exporter takes Pacemaker's local time for UTC.
  vi.stubEnv('TZ', 'UTC');
  lab = await Lab.up({ nodes: 3, links: 2 });
  pacemakers = await startPacemakerWithResources(lab);
  await waitForResources(lab);
  new Sbd(lab, 1);
  await startPacemakerHelper(lab, 1, SBD_CONFIG_WRAPPER);
  lab.spawn(
    1,
    EXPORTER_PATH,
    ['--ha-cluster-metrics', '--metrics-only', `--web.listen-address=:${OUR_PORT}`],
    { stdio: 'ignore' },
  );
  lab.spawn(
    1,
    'env',
    [
      ...SBD_CONFIG_WRAPPER,
      'ha_cluster_exporter',
      '--drbdsetup-path=/nonexistent',
      '--sbd-path=/bin/true',
      '--sbd-config-path=/etc/default/sbd',
      `--web.listen-address=:${THEIR_PORT}`,
    ],
    { stdio: 'ignore' },
  );
});
afterAll(() => lab?.down());

async function run(script: string): Promise<string> {
  const { code, stdout, stderr } = await lab.exec(1, 'sh', ['-ec', script]);
  expect(code, stderr).toBe(0);
  return stdout;
}

const scrape = (port: number): Promise<string> =>
  run(`curl -sS --compressed --max-time 30 localhost:${port}/metrics`);

const listSeries = (text: string): string[] =>
  Object.entries(parseHaClusterSeries(text))
    .map((entry) => entry.join(' '))
    .sort();

/** Waits until our series match all patterns, and both exporters agree. */
async function expectSameSeries(...patterns: RegExp[]): Promise<void> {
  const isShared = (series: string): boolean => !ONLY_OURS.test(series);
  await vi.waitFor(
    async () => {
      const ours = await scrape(OUR_PORT);
      for (const pattern of patterns)
        expect(listSeries(ours)).toContainEqual(expect.stringMatching(pattern));
      const theirs = await scrape(THEIR_PORT);
      expect(listSeries(ours).filter(isShared)).toEqual(
        listSeries(theirs).filter(isShared),
      );
      for (const [type] of theirs.matchAll(/^# TYPE ha_cluster.*/gm))
        expect(ours).toContain(type);
    },
    { timeout: 120_000, interval: 1_000 },
  );
}

test('a healthy cluster with a group and a clone has the same series', async () => {
  await expectSameSeries(/group="web".*status="active"} 1/, /clone="everywhere"/);
});

test('a promotable clone, a cloned group and attributes have the same series', async () => {
  await run(`
    cibadmin --create --scope resources --xml-text '<clone id="databases">
      <meta_attributes id="meta"><nvpair id="promotable" name="promotable" value="true"/></meta_attributes>
      <primitive id="db" class="ocf" provider="pacemaker" type="Stateful"/></clone>'
    cibadmin --create --scope resources --xml-text '<clone id="storages"><group id="storage">
      <primitive id="fs" class="ocf" provider="pacemaker" type="Dummy"/></group></clone>'
    crm_attribute --node node2 --name site --update 'Bonn "A" & <B> \\n'
    attrd_updater --name version --update 02.10`);
  await expectSameSeries(/role="(promoted|master)"/, /value="Bonn/, /value="02.10"/);
});

test('a node in standby has the same series', async () => {
  await run('crm_standby --node node2 --update on');
  await expectSameSeries(/status="standby".* 1/, /resource="db",role="stopped"/);
  await run('crm_standby --node node2 --delete');
});

test('bans with and without a lifetime have the same series', async () => {
  await run(`
    crm_resource --ban --resource web --node node2
    crm_resource --ban --resource web --node node3 --lifetime PT1H`);
  await expectSameSeries(/ban-web-on-node2.* -Infinity/, /ban-web-on-node3.* 0/);
});

test('failed resources have the same series', async () => {
  await run(`
    crm_resource --fail --resource nginx --node node1
    cibadmin --create --scope resources --xml-text '<primitive id="broken" class="ocf" provider="pacemaker" type="Dummy">
      <instance_attributes id="parameters"><nvpair id="state" name="state" value="/nonexistent/state"/></instance_attributes>
      <operations><op id="start" name="start" interval="0" on-fail="block"/></operations></primitive>'`);
  await expectSameSeries(
    /fail_count.*"nginx"} [1-9]/,
    /fail_count.*"broken"} Infinity/,
    /status="failed"} 1/,
  );
});

test('maintenance mode has the same series', async () => {
  await run('crm_attribute --name maintenance-mode --update true');
  await expectSameSeries(/maintenance_mode_enabled 1/, /managed="false".*"vip"/);
  await run('crm_attribute --name maintenance-mode --delete');
});

test('a dead node has the same series', async () => {
  await pacemakers[2]?.killNode();
  await expectSameSeries(/"node3",status="online".* 0/, /"total_votes"} 2/);
});

test('a failed knet link is a ring error, with the ring ID of corosync-quorumtool', async () => {
  lab.setLink(1, 1, 'down');
  await expect.poll(() => scrape(OUR_PORT)).toContain('corosync_ring_errors 1');
  const [, ringId] = /Ring ID: +(\S+)/.exec(await run('corosync-quorumtool')) ?? [];
  const text = listSeries(await scrape(OUR_PORT)).join('\n');
  expect(text).toContain(`number="0",ring_id="${ringId}"} 1`);
  expect(text).toContain(`number="1",ring_id="${ringId}"} 0`);
});

test('without Corosync, only failed scrapes remain', async () => {
  await pacemakers[0]?.killNode();
  await expect
    .poll(async () =>
      listSeries(await scrape(OUR_PORT)).filter((each) => !/duration/.test(each)),
    )
    .toEqual([
      'scrape_success{collector="corosync"} 0',
      'scrape_success{collector="pacemaker"} 0',
    ]);
});
