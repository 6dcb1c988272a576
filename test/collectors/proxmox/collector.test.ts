import { writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { proxmoxCollector } from '../../../exporter/collectors/proxmox/collector.ts';
import { ProxmoxHaStatusReader } from '../../../exporter/collectors/proxmox/reader.ts';
import type { CorosyncStateWithProxmox } from '../../../exporter/collectors/proxmox/state.ts';
import { runChecks } from '../../../exporter/health/run-checks.ts';
import { createReading, NOT_INSTALLED } from '../../../exporter/model/component.ts';
import { buildCluster } from '../../support/states.ts';
import { runCollectorChecks } from '../run-collector-checks.ts';
import {
  type Files,
  file,
  formatHelperOutput,
  identifyProblem,
  started,
  status,
} from './pve.ts';

/** Takes node1's snapshot of a cluster in which these nodes are in the CPG group of pmxcfs. */
function takeSnapshot(
  pmxcfsNodes: readonly number[],
  files: Files,
  views = {},
): CorosyncStateWithProxmox {
  writeFileSync(file, formatHelperOutput(files));
  const members = Object.fromEntries(pmxcfsNodes.map((id) => [id, 1]));
  const cluster = buildCluster({ groups: [{ name: 'pve_dcdb_v1', members }] });
  const { state } = new ProxmoxHaStatusReader(file).report(cluster);
  return { ...cluster, ...state, peerReports: { ...cluster.peerReports, ...views } };
}

const listServices = (cluster: CorosyncStateWithProxmox) =>
  proxmoxCollector.describeServices?.(cluster)?.services;
const listProblemIds = (cluster: CorosyncStateWithProxmox): readonly string[] =>
  Array.from(
    runChecks([proxmoxCollector], cluster, { services: [], nodes: [] }).failing,
    identifyProblem,
  );
const listUnknownIds = (cluster: CorosyncStateWithProxmox) =>
  runCollectorChecks(proxmoxCollector, cluster).unknownIds;

const oneGuest = status({ 'vm:100': started('node2') });

test('a stale copy of /etc/pve is reported, and its content is ignored', () => {
  const current = takeSnapshot([1, 2, 3], oneGuest);
  expect(listServices(current)).toMatchObject([{ names: ['vm:100'] }]);
  expect(listProblemIds(current)).toEqual([]);
  const stale = takeSnapshot([2, 3], oneGuest);
  expect(listServices(stale)).toEqual([]);
  expect(listProblemIds(stale)).toEqual(['ProxmoxClusterFilesystemStale node1']);
});

test('an unresponsive or missing helper is reported', () => {
  const cluster = takeSnapshot([1, 2, 3], oneGuest);
  expect(listProblemIds({ ...cluster, proxmox: createReading('silent') })).toEqual([
    'ProxmoxHaDown/unresponsive node1',
  ]);
  expect(listProblemIds({ ...cluster, proxmox: createReading('unwatched') })).toEqual([
    'CorosyncExporterHelperMissing Proxmox VE node1',
  ]);
});

test('a check without the data that it needs is unknown, not passing', () => {
  const cluster = takeSnapshot([1, 2, 3], oneGuest);
  expect(listUnknownIds(cluster)).toEqual([]);
  expect(listUnknownIds({ ...cluster, proxmox: NOT_INSTALLED })).toEqual([]);
  for (const reason of ['silent', 'unwatched', 'outdated'] as const)
    expect(listUnknownIds({ ...cluster, proxmox: createReading(reason) })).toContain(
      'ProxmoxGuestDown',
    );
  expect(listUnknownIds({ ...cluster, votes: undefined })).toContain(
    'ProxmoxNoQuorumMargin',
  );
});

test("the exporter on a guest's own node decides whether its replication works", () => {
  const files = {
    ...oneGuest,
    'storage.cfg': 'zfspool: tank\n',
    'replication.cfg': 'local: 100-0\n\ttarget node1\n\nlocal: 100-1\n\ttarget node3\n',
    '100.conf': 'scsi0: tank:',
  };
  const evaluate = (notReady: readonly string[] | undefined) => {
    const cluster = takeSnapshot([1, 2, 3], files, {
      2: { quorate: true, blockedResources: notReady },
    });
    return { ...listServices(cluster)?.[0]?.status, problems: listProblemIds(cluster) };
  };
  const command = { host: 'node2', command: 'pvesr status' };
  expect(evaluate([])).toMatchObject({ level: 'good', problems: [] });
  expect(evaluate(['vm:100'])).toMatchObject({
    level: 'warning',
    cause: 'node2 reports a missing or outdated replica',
    command,
    problems: ['ProxmoxFailoverNotReady vm:100 node2'],
  });
  expect(evaluate(undefined)).toMatchObject({
    level: 'unknown',
    command,
    problems: ['ProxmoxFailoverUnknown vm:100'],
  });
  // node2 may run with metrics-only, so its missing report only blocks its reboot.
  const withoutReport = takeSnapshot([1, 2, 3], files, { 2: { quorate: true } });
  expect([
    ...runChecks([proxmoxCollector], withoutReport, { services: [], nodes: [] })
      .failing,
  ]).toContainEqual(
    expect.objectContaining({
      labels: { guest: 'vm:100' },
      forSeconds: Infinity,
      blocksRebootOf: ['node2'],
    }),
  );
});

test('the report for the peers lists the local guests that cannot fail over', () => {
  const findNotReady = (files: Files) => {
    writeFileSync(file, formatHelperOutput(files));
    return new ProxmoxHaStatusReader(file).report(buildCluster()).blockedResources;
  };
  expect(findNotReady(status({}))).toBeUndefined();
  const withLocalDisk = {
    ...status({ 'vm:100': started('node1'), 'vm:101': started('node1') }),
    'storage.cfg': 'zfspool: tank\n',
    '100.conf': 'scsi0: tank:',
  };
  expect(findNotReady(withLocalDisk)).toEqual(['vm:100']);
});

test('an unchanged scrape reuses the services, problems and samples of 1,000 guests', () => {
  const guests = Array.from({ length: 1000 }, (_, i) => [
    `vm:${100 + i}`,
    started(`node${1 + (i % 3)}`),
  ]);
  const files = { ...status(Object.fromEntries(guests)), '100.conf': 'scsi0: local:a' };
  writeFileSync(file, formatHelperOutput(files));
  const reader = new ProxmoxHaStatusReader(file);
  const scrape = (): readonly unknown[] => {
    const corosync = buildCluster();
    const cluster = { ...corosync, ...reader.report(corosync).state };
    const perGuest = proxmoxCollector.metrics.filter(({ labelNames }) =>
      labelNames?.includes('guest'),
    );
    return [
      listServices(cluster),
      ...runChecks([proxmoxCollector], cluster, { services: [], nodes: [] }).failing,
      ...perGuest.map((metric) => metric.read(cluster)),
    ];
  };
  const first = scrape();
  expect(scrape().map((result, i) => result === first[i])).toEqual([
    true,
    true,
    true,
    true,
  ]);
});

test.each([
  ['the HA manager', status({ 'vm:100': started('node2') }, { timestamp: 0 }), 'node1'],
  [
    'an LRM',
    status({ 'vm:100': started('node2') }, {}, { node3: { timestamp: 0 } }),
    'node3',
  ],
])(
  'an alert about %s is raised by an exporter that can read the HA status',
  (_, files, usualNode) => {
    const findAlertingNode = (views: object) => {
      const cluster = { ...takeSnapshot([1, 2, 3], files, views), localId: 2 };
      const problems = runChecks([proxmoxCollector], cluster, {
        services: [],
        nodes: [],
      }).failing;
      return [...problems].find(({ check }) => check.id === 'ProxmoxHaDown')
        ?.alertingNode;
    };
    const [reading, blind] = [
      { blockedResources: [] },
      { blockedResources: undefined },
    ];
    expect(findAlertingNode({ 1: reading, 3: reading })).toBe(usualNode);
    expect(findAlertingNode({ 1: blind, 3: blind })).toBe('node2');
  },
);

test('a stopped pve-cluster is not mistaken for a stale copy of /etc/pve', () => {
  expect(listProblemIds(takeSnapshot([2, 3], { '.members': '' }))).toEqual([
    'ProxmoxHaDown/unresponsive node1',
  ]);
});
