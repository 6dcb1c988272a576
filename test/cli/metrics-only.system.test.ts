// @module-tag soak/corosync

import { readdirSync, writeFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import {
  createOptionsWithStateDir,
  EXPORTER_PATH,
  Exporter,
  getConfigFilePath,
  isUp,
} from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';
import {
  startPacemakerHelper,
  startPacemakerWithResources,
  waitForResources,
} from '../lab/services.ts';

// The tests run in order on one cluster. The group web runs on node1.

const WAIT = { timeout: 120_000, interval: 1_000 };
const NODE_IDS = [1, 2, 3];
/** The check that fails because the lab has no fencing. */
const EXPECTED_CHECK_IDS = ['PacemakerFencingDisabled'];

let lab: Lab;
const exporters = new Map<number, Exporter>();
beforeAll(async () => {
  lab = await Lab.up({ nodes: 3, links: 2 });
  await startPacemakerWithResources(lab);
  await waitForResources(lab);
  for (const nodeid of NODE_IDS) {
    await startPacemakerHelper(lab, nodeid);
    await restartExporter(nodeid, 'metrics-only: true');
  }
});
afterAll(() => lab.down());

async function restartExporter(nodeid: number, settings: string): Promise<void> {
  await exporters.get(nodeid)?.stop('SIGTERM');
  writeFileSync(getConfigFilePath(lab, nodeid), settings);
  const exporter = new Exporter(lab, nodeid, createOptionsWithStateDir(lab, nodeid));
  exporters.set(nodeid, exporter);
  await exporter.scrapeUntil(isUp);
}

const fetchBody = async (nodeid: number, path?: string): Promise<string> =>
  (await exporters.get(nodeid)?.scrape(path))?.body ?? '';

const run = (nodeid: number, ...args: string[]) =>
  lab.exec(nodeid, 'env', [
    `STATE_DIRECTORY=${lab.node(nodeid).stateDir}`,
    EXPORTER_PATH,
    `--config.file=${getConfigFilePath(lab, nodeid)}`,
    ...args,
  ]);

/** Waits until the metrics of a node match, and have no unexpected pending or firing alert. */
const waitForNoAlerts = (nodeid: number, pattern: RegExp) =>
  vi.waitFor(async () => {
    const body = await fetchBody(nodeid);
    expect(body).toMatch(pattern);
    const checkIds = Array.from(
      body.matchAll(/^corosync_health_check\{check="(\w+)"/gm),
      ([, id]) => id ?? '',
    );
    expect(checkIds.filter((id) => !EXPECTED_CHECK_IDS.includes(id))).toEqual([]);
  }, WAIT);

test('with metrics-only on all nodes, metrics and discovery work, and nothing alerts', async () => {
  for (const nodeid of NODE_IDS) {
    await waitForNoAlerts(nodeid, /^pacemaker_/m);
    expect(JSON.parse(await fetchBody(nodeid, '/http_sd'))).toHaveLength(3);
  }
  await waitForNoAlerts(1, /^pacemaker_failover_ready\{resource="nginx".* 1$/m);
});

test('the exporter serves no page, API or lock, joins no group and writes no file', async () => {
  for (const path of ['/', '/api/v1/status', '/api/v1/may-reboot?node=node1'])
    expect(await fetchBody(1, path)).toMatch(/^Not found/);
  const { stdout: groups } = await lab.exec(1, 'corosync-cpgtool');
  expect(groups).toContain('crmd');
  expect(groups).not.toContain('corosync-exporter');
  await restartExporter(1, 'metrics-only: true');
  for (const { stateDir } of lab.nodes) expect(readdirSync(stateDir)).toEqual([]);
});

test('the commands name the setting, instead of suspecting the service', async () => {
  const statuses = { status: 0, history: 1, 'may-reboot': 1, doctor: 0 };
  for (const [command, status] of Object.entries(statuses)) {
    const { code, stdout, stderr } = await run(2, command);
    expect(stdout + stderr).toContain('metrics-only is set');
    expect(code, command).toBe(status);
  }
  expect((await run(2, 'check')).stdout).toContain('metrics-only is set');
});

test('in a mixed cluster, nothing alerts, and reboots are refused', async () => {
  await restartExporter(2, '');
  for (const nodeid of NODE_IDS) await waitForNoAlerts(nodeid, /^pacemaker_/m);
  const { code, stdout } = await run(2, 'may-reboot', 'node1', '--dry-run');
  expect(stdout).toContain('no exporter reports from node1');
  expect(code).toBe(1);
});

test('a disabled collector raises no alert, but refuses reboots while Pacemaker runs', async () => {
  await restartExporter(2, 'collector.pacemaker: false');
  await waitForNoAlerts(2, /^corosync_cpg_group_members\{group="crmd/m);
  expect(await fetchBody(2)).not.toMatch(/^pacemaker_/m);
  expect(JSON.parse((await run(2, 'may-reboot', '--json')).stdout)).toMatchObject({
    yes: false,
    permanent: true,
    reason: expect.stringContaining('collector.pacemaker is false on node2'),
  });
});
