import { readFileSync, writeFileSync } from 'node:fs';
import { assert, property, string } from 'fast-check';
import { expect, test, vi } from 'vitest';
import { parsePacemakerStatus } from '../../exporter/collectors/pacemaker/parse/crm-mon.ts';
import type { ClusterState } from '../../exporter/health/state.ts';
import { createMetricsScrapeFunction } from '../../exporter/metrics/exposition.ts';
import { createHaClusterMetrics } from '../../exporter/metrics/ha-cluster/metrics.ts';
import { MetricRegistry } from '../../exporter/metrics/registry.ts';
import { log } from '../../exporter/util/log.ts';
import {
  helperOutputFile,
  readClusterState,
  writeHelperOutput,
} from '../collectors/drbd/states.ts';
import { scaleRuns } from '../support/quick-run.ts';
import { buildCluster } from '../support/states.ts';
import { parseHaClusterSeries } from './ha-cluster-series.ts';

async function readSeries(
  state: ClusterState,
  metrics = createHaClusterMetrics(helperOutputFile),
): Promise<Record<string, number>> {
  const registry = new MetricRegistry();
  const texts = await Promise.all(
    metrics.map((metric) => registry.render(metric, metric.read(state))),
  );
  return parseHaClusterSeries(texts.join('\n'));
}

function buildPacemakerCluster(sections: string): ClusterState {
  const xml = `<pacemaker-result><nodes><node name="node1" id="1" online="true"/></nodes>${sections}</pacemaker-result>`;
  return buildCluster({ pacemaker: parsePacemakerStatus(xml) ?? 'silent' });
}

const buildClusterWithAttributes = (xml: string): ClusterState =>
  buildPacemakerCluster(
    `<node_attributes><node name="node1">${xml}</node></node_attributes>`,
  );

test('the setting adds the ha_cluster metrics, and changes no other metric or alert', async () => {
  const cluster = buildCluster({ absent: [3], pacemaker: 'silent' });
  const alerts = cluster.problems.map((problem) => ({
    ...problem,
    state: 'firing',
    activeSeconds: 0,
  }));
  const monitor = {
    read: async () => ({ ...cluster, alerts }),
    recordMetricErrors: vi.fn(),
  };
  const scrape = async (isOn?: boolean): Promise<string[]> =>
    (await createMetricsScrapeFunction(monitor as never, isOn)())
      .join('')
      .split('\n\n')
      .filter((text) => !/^# HELP (process|nodejs)_/.test(text));
  const [off, on] = [await scrape(), await scrape(true)];
  expect(on.join()).toMatch(/ha_cluster_corosync_quorate 1.*corosync_health_check\{/s);
  expect(off).toEqual(on.filter((text) => !text.includes('ha_cluster')));
  expect(monitor.recordMetricErrors).toHaveBeenLastCalledWith({});
});

test.each([
  ['all links are up', {}, 0],
  ['one link to a member is down', { broken: [[1, 2]] }, 1],
  ['a node is absent', { absent: [3] }, 0],
  ['no link reaches another node', { absent: [2, 3] }, 2],
  ['the links are unknown', { links: undefined }, undefined],
  ['Corosync 2 has marked a ring', { faultyRings: [false, true] }, 1],
] as const)('ring errors are counted if %s', async (_, options, expected) => {
  const series = await readSeries(buildCluster({ ringSequence: 26, ...options }));
  expect(series.corosync_ring_errors).toBe(expected);
});

test('an unresponsive component fails its scrape, and an absent or disabled one has none', async () => {
  const success = 'scrape_success{collector="pacemaker"}';
  const silent = buildCluster({ pacemaker: 'silent' });
  const settings = { overrides: [], disabledCollectors: ['pacemaker'] };
  expect((await readSeries(silent))[success]).toBe(0);
  expect((await readSeries(silent)).pacemaker_stonith_enabled).toBeUndefined();
  expect((await readSeries({ ...silent, settings }))[success]).toBeUndefined();
  expect((await readSeries(buildCluster()))[success]).toBeUndefined();
});

test.each([
  'time="Tue Dec  1 05:45:00 2026"',
  'time="Tue Dec  1 05:00:00 2026" cib-last-written="Tue Dec  1 05:45:00 2026"',
  'time="Tue Dec  1 05:45:00 2026" cib-last-written="Tue Dec  1 05:00:00 2026"',
])('the last change is the latest local time in %s', async (attributes) => {
  const series = await readSeries(
    buildPacemakerCluster(`<summary><last_change ${attributes}/></summary>`),
  );
  expect(series.pacemaker_config_last_change).toBe(Date.UTC(2026, 11, 1) / 1000);
});

test('a hanging SBD device is unhealthy', async () => {
  const series = await readSeries(
    buildCluster({ sbd: [{ device: '/dev/a', up: false }] }),
  );
  expect(series['sbd_devices{device="/dev/a",status="unhealthy"}']).toBe(1);
});

test('a stopped clone instance does not hide the failure of another', async () => {
  const instances = [false, true, false].map(
    (failed) => `<resource id="a" role="Stopped" failed="${failed}"/>`,
  );
  const series = await readSeries(
    buildPacemakerCluster(
      `<resources><clone id="c">${instances.join('')}</clone></resources>`,
    ),
  );
  expect(Object.entries(series)).toContainEqual([
    expect.stringContaining('"failed"'),
    1,
  ]);
});

test('the value of an attribute stays text', async () => {
  await assert(
    property(string(), async (value) => {
      const escaped = value.replace(/[&<>"\n]/g, (each) => `&#${each.charCodeAt(0)};`);
      const series = await readSeries(
        buildClusterWithAttributes(`<attribute name="a" value="${escaped}"/>`),
      );
      const labels = `name="a",node="node1",value=${JSON.stringify(value)}`;
      expect(series[`pacemaker_node_attributes{${labels}}`]).toBe(1);
    }),
    {
      seed: 1,
      numRuns: scaleRuns(100),
      examples: [[''], ['007'], ['Köln'], ['"} 1\nup 0']],
    },
  );
});

test('too many series fail the scrape of their component only', async () => {
  vi.spyOn(log, 'warn').mockReturnValue();
  const series = await readSeries(
    buildClusterWithAttributes('<attribute name="a" value="1"/>'.repeat(20_000)),
  );
  expect(series['scrape_success{collector="pacemaker"}']).toBe(0);
  expect(series['scrape_success{collector="corosync"}']).toBe(1);
});

test('the DRBD series follow the I/O counters, and outlast an incomplete file only briefly', async () => {
  const recording = readFileSync(
    'test/helpers/released-output/drbd-9/expected',
    'utf8',
  );
  const [json = ''] = /^\[.*/m.exec(recording) ?? [];
  const nowSeconds = Math.floor(Date.now() / 1000);
  const clock = vi.spyOn(Date, 'now').mockReturnValue(1000 * nowSeconds);
  const metrics = createHaClusterMetrics(helperOutputFile);
  const volume = 'resource="data",volume="0"';
  const written = `drbd_written{${volume}}`;
  writeHelperOutput(json, nowSeconds - 10);
  const state = readClusterState();
  expect(await readSeries(state, metrics)).toMatchObject({
    'drbd_resources{disk_state="uptodate",resource="data",role="Primary",volume="0"}': 1,
    [`drbd_connections{peer_disk_state="dunknown",peer_node_id="3",peer_role="Unknown",${volume}}`]: 1,
    [`drbd_connections_sent{peer_node_id="2",${volume}}`]: 24792,
    [written]: 256,
  });
  writeHelperOutput(json.replace('"written": 256', '"written": 512'), nowSeconds);
  expect((await readSeries({ ...state }, metrics))[written]).toBe(512);
  writeFileSync(helperOutputFile, `${nowSeconds + 10}\n[`);
  expect((await readSeries({ ...state }, metrics))[written]).toBe(512);
  clock.mockReturnValue(1000 * (nowSeconds + 31));
  expect((await readSeries({ ...state }, metrics))[written]).toBeUndefined();
  clock.mockRestore();
});
