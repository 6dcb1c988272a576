import { rmSync, utimesSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { getLinkLatencyLimit } from '../../../exporter/collectors/corosync/links/quality/limits.ts';
import { ProxmoxHaStatusReader } from '../../../exporter/collectors/proxmox/reader.ts';
import { listProblems } from '../../support/evaluate.ts';
import { buildCluster } from '../../support/states.ts';
import { file, formatHelperOutput, status, THREE_GUESTS } from './pve.ts';

const complete = formatHelperOutput(status(THREE_GUESTS));

test('a partially written file is ignored', () => {
  const reader = new ProxmoxHaStatusReader(file);
  writeFileSync(file, complete);
  const state = reader.read([1, 2, 3]);
  expect(state).toMatchObject({ guests: [{}, {}, {}] });
  writeFileSync(file, complete.slice(0, -5));
  expect(reader.read([1, 2, 3])).toBe(state);
});

test('an expired file means unresponsive, and a missing one means absent', () => {
  const reader = new ProxmoxHaStatusReader(file);
  writeFileSync(file, complete);
  const old = Date.now() / 1000 - 60;
  utimesSync(file, old, old);
  expect(reader.read()).toBe('silent');
  rmSync(file);
  expect(reader.read()).toBe('absent');
});

test.each([
  ['without Proxmox VE', {}, 'tokenTimeout'],
  ['with Proxmox VE', { 1: 1 }, 'proxmox'],
])(
  'a cluster %s keeps its latency limit when it loses quorum',
  (_, members, source) => {
    rmSync(file, { force: true });
    const reader = new ProxmoxHaStatusReader(file);
    const groups = [{ name: 'pve_dcdb_v1', members }];
    const sources = [{ groups }, { syncing: true }, { groups, absent: [2, 3] }]
      .map((options) => buildCluster(options))
      .map(
        (cluster) =>
          getLinkLatencyLimit({ ...cluster, ...reader.report(cluster).state })?.source,
      );
    expect(sources).toEqual([source, source, source]);
  },
);

test("without quorum and CPG groups, only the helper's file shows that Proxmox VE is installed", () => {
  const cluster = buildCluster({ absent: [2, 3] });
  const read = () => ({
    ...cluster,
    ...new ProxmoxHaStatusReader(file).report(cluster).state,
  });
  writeFileSync(file, complete);
  expect(read().proxmox).toEqual({ isInstalled: true, noStatusReason: 'outdated' });
  rmSync(file);
  expect(read().proxmox).toEqual({
    isInstalled: undefined,
    noStatusReason: 'outdated',
  });
  expect(getLinkLatencyLimit(read())).toBeUndefined();
});

test.each([
  ['quorum', { absent: [2, 3, 4, 5, 6, 7, 8, 9, 10] }],
  ['Corosync', { up: false, quorum: undefined }],
])('without %s, the coming reset is the first sentence of the cause', (_, fault) => {
  const options = { nodes: 16, name: (id: number) => `${'long'.repeat(15)}${id}` };
  const reader = new ProxmoxHaStatusReader(file);
  writeFileSync(file, complete);
  reader.report(buildCluster(options));
  const cluster = buildCluster({ ...options, ...fault });
  const [problem] = listProblems({ ...cluster, ...reader.report(cluster).state });
  expect(problem?.cause?.split('. ')[0]).toContain('its watchdog resets it');
});

test.each([
  ['has never been in a cluster', {}, {}, 'ProxmoxStandalone'],
  ['was a member', { wasMember: true }, {}, 'CorosyncDown'],
  ['runs pmxcfs in local mode', { lacksConfigFile: false }, {}, 'CorosyncDown'],
  ['has a cluster in /etc/pve', {}, { cluster: { quorate: 0 } }, 'CorosyncDown'],
])('a node without Corosync that %s has one problem', (_, evidence, members, id) => {
  writeFileSync(
    file,
    `1\n==> .members\n${JSON.stringify({ nodename: 'cluster', ...members })}\n==> 1`,
  );
  const offlineNode = { name: 'cluster', lacksConfigFile: true, ...evidence };
  const cluster = buildCluster({
    up: false,
    outage: 'stopped',
    quorum: undefined,
    localId: undefined,
    offlineNode,
  });
  const { state } = new ProxmoxHaStatusReader(file).report(cluster);
  expect(listProblems({ ...cluster, ...state }).map(({ check }) => check.id)).toEqual([
    id,
  ]);
});

test('new uids of the guests do not invalidate the prediction', () => {
  const reader = new ProxmoxHaStatusReader(file);
  const readGuests = (uid: string) => {
    const text = complete.replaceAll('"state":"started"', `"uid":"${uid}",$&`);
    expect(text).toContain(uid);
    writeFileSync(file, text);
    return reader.report(buildCluster()).state.proxmox?.status?.guests ?? [];
  };
  expect(readGuests('a/b+1')).toBe(readGuests('c/d+2'));
});

test("while Corosync's members are unknown, the online nodes are those of pmxcfs, or the status is unknown", () => {
  writeFileSync(file, complete);
  const listOnline = (groups) =>
    new ProxmoxHaStatusReader(file)
      .report({ ...buildCluster(), members: undefined, groups })
      .state?.proxmox?.status?.nodes.map(({ online }) => online);
  expect(listOnline([{ name: 'pve_dcdb_v1', members: { 1: 1, 2: 1, 3: 0 } }])).toEqual([
    true,
    true,
    false,
  ]);
  expect(listOnline(undefined)).toBeUndefined();
});
