// @module-tag soak/pacemaker

import { resolve } from 'node:path';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import type { HistoryJsonV1 } from '../../exporter/http/api/history-v1.ts';
import {
  type ClusterStack,
  cutPower,
  startClusterStack,
} from '../lab/cluster-stack.ts';
import { EXPORTER_PATH } from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';
import { PREDICTION_TIMEOUT_MS } from '../lab/services.ts';
import { findSchemaViolations } from '../support/documented-json.ts';

// The tests run in order on one cluster, and ask node2. The group web starts on node1.

const WAIT = { timeout: PREDICTION_TIMEOUT_MS, interval: 1_000 };

let lab: Lab;
let site: ClusterStack;
beforeAll(async () => {
  lab = await Lab.up({ nodes: 3, links: 2 });
  site = await startClusterStack(lab, { pacemaker: true });
});
afterAll(() => lab.down());

const run = (...args: string[]) =>
  lab.exec(2, 'env', [
    `STATE_DIRECTORY=${lab.node(2).stateDir}`,
    EXPORTER_PATH,
    ...args,
  ]);
const readJson = async (...args: string[]) =>
  JSON.parse((await run(...args, '--json')).stdout);
const fetchJson = async (path: string) =>
  JSON.parse((await site.exporters[1]?.scrape(`/api/v1/${path}`))?.body ?? '');

/** Waits until `status --json` has these values and follows its documentation, and returns it. */
const waitForStatus = (expected: object) =>
  vi.waitFor(async () => {
    const status = await readJson('status');
    expect(status).toMatchObject(expected);
    expect(findSchemaViolations('Status', status)).toEqual([]);
    return status;
  }, WAIT);

async function expectText(args: readonly string[], ...patterns: RegExp[]) {
  await vi.waitFor(async () => {
    const { code, stdout } = await run(...args);
    for (const pattern of patterns) expect(stdout).toMatch(pattern);
    expect(code).toBe(0);
  }, WAIT);
}

const including = (fields: object) =>
  expect.arrayContaining([expect.objectContaining(fields)]);

test('status shows a healthy cluster, and its route returns the same', async () => {
  const healthy = {
    node: 'node2',
    quorum: {
      quorate: true,
      votes: 3,
      expectedVotes: 3,
      neededVotes: 2,
      spareVotes: 1,
    },
    nodes: Array(3).fill({ state: 'online' }),
    links: [{ number: 0 }, { number: 1 }],
    services: including({ name: 'web', nodes: ['node1'], failover: 'ready' }),
    rebootLock: { state: 'free' },
  };
  await waitForStatus(healthy);
  await expect.poll(() => fetchJson('status'), WAIT).toMatchObject(healthy);
  await expectText(
    ['status'],
    /^Quorum: +quorate, 3 of 3 votes, 2 needed$/m,
    /^Nodes: +online: node1, node2, node3$/m,
    /^web +running +node1 +can fail over$/m,
  );
});

test('bash completes the node names in corosync.conf', async () => {
  const script = `source "$0"; COMP_WORDS=(corosync-exporter may-reboot '') COMP_CWORD=2
    _corosync_exporter; echo "\${COMPREPLY[@]}"`;
  const file = resolve('packaging/corosync-exporter.bash');
  expect((await lab.exec(2, 'bash', ['-c', script, file])).stdout).toBe(
    'node1 node2 node3\n',
  );
});

test('after a node has lost power, status names it, and history has the downtime', async () => {
  await cutPower(site, 1);
  await waitForStatus({
    quorum: { quorate: true, votes: 2 },
    nodes: [{ state: 'offline' }, { state: 'online' }, { state: 'online' }],
    links: Array(2).fill({ stateText: expect.stringContaining('node1') }),
    checks: including({ id: 'CorosyncNodeMissing' }),
    services: including({
      name: 'web',
      stateText: 'running',
      nodes: [expect.stringMatching(/^node[23]$/)],
    }),
  });
  await expectText(
    ['status'],
    /offline: node1$/m,
    /\[CorosyncNodeMissing.*Next step: /s,
  );

  await vi.waitFor(async () => {
    const history: HistoryJsonV1 = await readJson('history', '--since', '1h');
    expect(findSchemaViolations('History', history)).toEqual([]);
    expect(history.incidents).toEqual(
      including({
        offlineNodes: ['node1'],
        downtimes: including({ service: 'web', ongoing: false }),
        events: including({ text: expect.stringMatching(/nginx started on node[23]/) }),
      }),
    );
    expect((await fetchJson('history?since=1h')).incidents).toEqual(history.incidents);
  }, WAIT);
  await expectText(['history'], /Still offline: node1$/m, /^ +web +at most \d+ /m);
});

test('without quorum, status and check --json report that', async () => {
  await cutPower(site, 3);
  const noQuorum = including({ id: 'CorosyncNodeWithoutQuorum', severity: 'critical' });
  await waitForStatus({
    health: { level: 'critical' },
    quorum: { quorate: false, votes: 1, neededVotes: 2 },
    checks: noQuorum,
  });
  await vi.waitFor(async () => {
    const { code, stdout } = await run('check', '--now', '--json');
    const result = JSON.parse(stdout);
    expect([code, result]).toMatchObject([2, { status: 'CRITICAL', checks: noQuorum }]);
    expect(findSchemaViolations('Check result', result)).toEqual([]);
  }, WAIT);
});

test('without the exporter, status reads the cluster itself, and history fails', async () => {
  await site.exporters[1]?.stop('SIGTERM');
  await waitForStatus({
    quorum: { quorate: false },
    rebootLock: { state: 'unknown' },
    exporterUnreachable: { command: 'systemctl status corosync-exporter' },
  });
  await expectText(['status'], /^Incomplete: /m);
  expect(await run('history', '--json')).toMatchObject({
    code: 1,
    stdout: '',
    stderr: expect.stringContaining('systemctl status corosync-exporter'),
  });
});
