import { once } from 'node:events';
import type { Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterEach, expect, test } from 'vitest';
import { createDemoCorosync } from '../../exporter/demo/scenario.ts';
import { createExpressApp } from '../../exporter/http/app.ts';
import { ClusterMonitor } from '../../exporter/monitor/cluster-monitor.ts';

const MAY_REBOOT = '/api/v1/may-reboot?node=node2';
const POST = { method: 'POST' };
const REBOOT_CHECK = '/api/v1/reboot-check?node=node2';

let server: Server | undefined;
afterEach(() => void server?.close());

/** Serves the simulated cluster on a free port. */
async function serve(options: { allowsLocking?: boolean } = { allowsLocking: true }) {
  const monitor = new ClusterMonitor({
    corosync: createDemoCorosync(),
    joinsGroups: true,
  });
  server = createExpressApp(monitor, { port: 0, ...options }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  return {
    request: (path: string, options?: RequestInit) =>
      fetch(`http://127.0.0.1:${port}${path}`, options),
    readHolder: async () => (await monitor.read()).rebootLockHolder?.name,
  };
}

test('a POST takes the lock, and the answer, the page and the metric agree on its expiry', async () => {
  const { request, readHolder } = await serve();
  const response = await request(MAY_REBOOT, POST);
  expect(response.status).toBe(200);
  expect(response.headers.get('Cache-Control')).toBe('no-store');
  expect(await readHolder()).toBe('node2');
  const { lockExpiresAt } = (await response.json()) as { lockExpiresAt: string };
  const expiresAt = Date.parse(lockExpiresAt);
  expect((expiresAt - Date.now()) / 60_000).toBeCloseTo(10, 0);
  const page = await (await request('/')).text();
  expect(page).toContain('node2 holds the reboot lock');
  expect(page).toContain(`expires at ${lockExpiresAt.slice(11, 19)} UTC`);
  expect(await (await request('/metrics')).text()).toContain(
    `\ncorosync_exporter_reboot_lock_expiry_timestamp_seconds{node_id="2",node="node2"} ${Math.floor(expiresAt / 1000)}\n`,
  );
});

test('a POST can have a body, and no other route accepts one', async () => {
  const { request, readHolder } = await serve();
  const post = { method: 'POST', body: '{}' };
  expect((await request(REBOOT_CHECK, post)).status).toBe(405);
  expect((await request(MAY_REBOOT, post)).status).toBe(200);
  expect(await readHolder()).toBe('node2');
});

test.each<[RequestInit, number]>([
  [{ method: 'PUT' }, 405],
  [{ method: 'HEAD' }, 405],
  [{ method: 'GET' }, 405],
  [{ method: 'POST', headers: { 'Sec-Fetch-Site': 'cross-site' } }, 403],
  [{ method: 'POST', headers: { 'Sec-Fetch-Site': 'same-site' } }, 403],
  [{ method: 'POST', headers: { Origin: 'http://127.0.0.1:1' } }, 403],
  [{ method: 'POST', headers: { Origin: 'https://wiki.example.org' } }, 403],
  [{ method: 'POST', headers: { Origin: 'null' } }, 403],
])('a request with %j gets status %i, and no lock', async (options, status) => {
  const { request, readHolder } = await serve();
  expect((await request(MAY_REBOOT, options)).status).toBe(status);
  expect(await readHolder()).toBeUndefined();
});

test("a page of the exporter's own origin takes the lock", async () => {
  const { request } = await serve();
  const { origin } = new URL((await request('/-/healthy')).url);
  const headers = { 'Sec-Fetch-Site': 'same-origin', Origin: origin };
  expect((await request(MAY_REBOOT, { ...POST, headers })).status).toBe(200);
});

test('reboot-check takes no lock, and respects that of another node', async () => {
  const { request, readHolder } = await serve();
  const response = await request(REBOOT_CHECK);
  expect(response.status).toBe(200);
  expect(await response.json()).toMatchObject({ yes: true, dryRun: true });
  expect(await readHolder()).toBeUndefined();
  await request('/api/v1/may-reboot?node=node3', POST);
  expect((await request(REBOOT_CHECK)).status).toBe(503);
  expect((await request('/api/v1/reboot-check')).status).toBe(400);
});

test.each(['GET', 'POST'])(
  'by default, a %s gets the remedy, and only reboot-check answers',
  async (method) => {
    const { request, readHolder } = await serve({});
    const response = await request(MAY_REBOOT, { method });
    expect(response.status).toBe(403);
    expect(await response.json()).toMatchObject({
      yes: false,
      permanent: true,
      reason: expect.stringContaining('set web.reboot-lock: true'),
    });
    expect((await request(REBOOT_CHECK)).status).toBe(200);
    expect(await readHolder()).toBeUndefined();
  },
);
