import { once } from 'node:events';
import type { Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import type { ComponentStatusReader } from '../../exporter/collectors/collector.ts';
import { collectors } from '../../exporter/collectors/index.ts';
import { pacemakerCheckInputs } from '../../exporter/collectors/pacemaker/checks/inputs.ts';
import { pacemakerCollector } from '../../exporter/collectors/pacemaker/collector.ts';
import { createDemoCorosync } from '../../exporter/demo/scenario.ts';
import { AlertTracker } from '../../exporter/health/alert-tracker.ts';
import { createExpressApp } from '../../exporter/http/app.ts';
import { NOT_INSTALLED, UNKNOWN_COMPONENT } from '../../exporter/model/component.ts';
import {
  ClusterMonitor,
  type MonitorOptions,
} from '../../exporter/monitor/cluster-monitor.ts';
import { log } from '../../exporter/util/log.ts';

const ALL_SUCCEED = {
  ...Object.fromEntries(collectors.map(({ name }) => [name, 1])),
  health: 1,
  history: 1,
};

let server: Server | undefined;

beforeEach(() => {
  vi.spyOn(log, 'error').mockImplementation(() => {});
  vi.spyOn(log, 'info').mockImplementation(() => {});
});
afterEach(() => {
  server?.close().closeAllConnections();
  server = undefined;
  vi.restoreAllMocks();
});

function throwBug(): never {
  throw new Error('test bug');
}

/** Serves a monitor of a simulated cluster on a free port of the loopback interface. */
async function serve(options: Partial<MonitorOptions> = {}) {
  const monitor = new ClusterMonitor({
    corosync: createDemoCorosync(),
    joinsGroups: true,
    ...options,
  });
  const app = createExpressApp(monitor, {
    port: 0,
  });
  server = app.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const get = async (path: string): Promise<string> => {
    const response = await fetch(`http://127.0.0.1:${port}${path}`);
    expect(response.status, path).toBe(200);
    return response.text();
  };
  return { monitor, get };
}

/** Returns the value of `corosync_exporter_collector_success` for each collector. */
const parseSuccess = (metrics: string): Record<string, number> =>
  Object.fromEntries(
    Array.from(
      metrics.matchAll(
        /^corosync_exporter_collector_success\{collector="(\w+)"\} (\d)$/gm,
      ),
      ([, collector, value]) => [collector, Number(value)],
    ),
  );

/** Lists the collectors for which CorosyncExporterCollectorFailed is firing. */
const listFiringFailures = (metrics: string): (string | undefined)[] =>
  metrics
    .split('\n')
    .filter(
      (line) =>
        line.startsWith('corosync_health_check{') &&
        line.includes('check="CorosyncExporterCollectorFailed"') &&
        line.includes('state="firing"'),
    )
    .map((line) => /collector="(\w+)"/.exec(line)?.[1]);

/** Each function breaks one part of the Pacemaker collector, and returns the spy. */
const faults: Record<
  string,
  (reader: ComponentStatusReader) => { mockRestore(): void }
> = {
  'reader throws': (reader) => vi.spyOn(reader, 'report').mockImplementation(throwBug),
  'reader rejects': (reader) =>
    vi.spyOn(reader, 'report').mockImplementation(async () => throwBug()),
  'check throws': () =>
    vi.spyOn(pacemakerCheckInputs, 'status').mockImplementation(throwBug),
  'describeServices throws': () =>
    vi.spyOn(pacemakerCollector, 'describeServices').mockImplementation(throwBug),
  'metric throws': () => {
    const broken = {
      name: 'broken',
      type: 'gauge',
      help: 'Throws.',
      read: throwBug,
    } as const;
    return vi.spyOn(pacemakerCollector, 'metrics', 'get').mockReturnValue([broken]);
  },
};

test.each(Object.entries(faults))(
  'a collector whose %s fails alone, raises an alert, is logged once, and recovers',
  async (_, breakCollector) => {
    const reader: ComponentStatusReader = { name: 'pacemaker', report: () => ({}) };
    const { get } = await serve({ readers: [reader] });
    expect(parseSuccess(await get('/metrics'))).toEqual(ALL_SUCCEED);

    const fault = breakCollector(reader);
    const onlyPacemakerFails = { ...ALL_SUCCEED, pacemaker: 0 };
    expect(parseSuccess(await get('/metrics'))).toEqual(onlyPacemakerFails);
    // The checks run before the metrics, so they see a metric's error one scrape later.
    const metrics = await get('/metrics');
    expect(parseSuccess(metrics)).toEqual(onlyPacemakerFails);
    expect(listFiringFailures(metrics)).toEqual(['pacemaker']);
    expect(metrics).toMatch(/^corosync_quorum_quorate 1$/m);
    await get('/');
    await get('/api/v1/history');
    expect(log.error).toHaveBeenCalledExactlyOnceWith('Collector failed', {
      collector: 'pacemaker',
      error: expect.stringContaining('test bug'),
    });

    fault.mockRestore();
    await get('/metrics');
    const recovered = await get('/metrics');
    expect(parseSuccess(recovered)).toEqual(ALL_SUCCEED);
    expect(listFiringFailures(recovered)).toEqual([]);
    expect(log.info).toHaveBeenCalledExactlyOnceWith('Collector recovered', {
      collector: 'pacemaker',
    });
  },
);

test('the component of a throwing reader is outdated, not absent, and blocks reboots', async () => {
  const { monitor } = await serve({
    readers: [{ name: 'pacemaker', report: throwBug }],
  });
  expect(await monitor.read()).toMatchObject({
    pacemaker: UNKNOWN_COMPONENT,
    proxmox: NOT_INSTALLED,
    collectorErrors: { pacemaker: 'Error: test bug' },
  });
  expect(await monitor.reboots.decide({})).toMatchObject({ yes: false });
});

test('an exception while reading a detail of Corosync loses only that detail', async () => {
  const corosync = createDemoCorosync();
  vi.spyOn(corosync, 'isStateDirWritable').mockImplementation(throwBug);
  const { get } = await serve({ corosync });
  const metrics = await get('/metrics');
  expect(parseSuccess(metrics)).toEqual({ ...ALL_SUCCEED, corosync: 0 });
  expect(listFiringFailures(metrics)).toEqual(['corosync']);
  expect(metrics).not.toMatch(/^corosync_state_dir_writable /m);
  expect(metrics).toMatch(/^corosync_link_connected\{/m);
});

test('each reader is timed without the time of the others', async () => {
  let now = performance.now();
  vi.spyOn(performance, 'now').mockImplementation(() => now);
  const createReader = (name: string, durationMs: number): ComponentStatusReader => ({
    name,
    report() {
      now += durationMs;
      return {};
    },
  });
  const readers = [createReader('pacemaker', 100), createReader('drbd', 300)];
  const { monitor } = await serve({ readers });
  expect((await monitor.read()).collectorSeconds).toEqual({
    corosync: 0,
    pacemaker: expect.closeTo(0.1),
    drbd: expect.closeTo(0.3),
  });
});

test.each([
  ['throws', throwBug],
  ['rejects', async () => throwBug()],
])('a refresh that %s refuses the reboot', async (_, refresh) => {
  const reader = { name: 'pacemaker', report: () => ({}), refresh };
  const { monitor } = await serve({ readers: [reader] });
  expect(await monitor.reboots.decide({})).toMatchObject({
    yes: false,
    reason: 'The pacemaker collector could not refresh its data (Error: test bug).',
  });
});

test('an exception in the alert tracker fires an alert and refuses reboots until it ends', async () => {
  const update = vi
    .spyOn(AlertTracker.prototype, 'update')
    .mockImplementation(throwBug);
  const { monitor, get } = await serve();
  const metrics = await get('/metrics');
  expect(listFiringFailures(metrics)).toEqual(['health']);
  expect(parseSuccess(metrics)).toEqual({ ...ALL_SUCCEED, health: 0 });
  expect(await monitor.reboots.decide({})).toMatchObject({ yes: false });
  expect(log.error).toHaveBeenCalledOnce();
  update.mockRestore();
  expect(listFiringFailures(await get('/metrics'))).toEqual([]);
});

test('an exception in the evaluation fires an alert, and /metrics is still served', async () => {
  const settings = {
    get overrides() {
      return throwBug();
    },
  };
  const { monitor, get } = await serve({ settings });
  const metrics = await get('/metrics');
  expect(listFiringFailures(metrics)).toEqual(['health']);
  expect(metrics).toMatch(/^corosync_quorum_quorate 1$/m);
  expect(await monitor.reboots.decide({})).toMatchObject({ yes: false });
});
