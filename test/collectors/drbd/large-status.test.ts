import { readFileSync, truncateSync, utimesSync, writeFileSync } from 'node:fs';
import * as fc from 'fast-check';
import { expect, test, vi } from 'vitest';
import { parseDrbdResource } from '../../../exporter/collectors/drbd/parse.ts';
import { DrbdStatusReader } from '../../../exporter/collectors/drbd/reader.ts';
import { createDemoCorosync } from '../../../exporter/demo/scenario.ts';
import { ClusterMonitor } from '../../../exporter/monitor/cluster-monitor.ts';
import {
  setDrbdsetupOutput,
  startDrbdHelper,
  stopDrbdHelper,
  waitForNextState,
} from '../../helpers/drbd-status.ts';
import { listProblems } from '../../support/evaluate.ts';
import { scaleRuns } from '../../support/quick-run.ts';
import { decideReboot } from '../../support/reboot.ts';
import { buildCluster } from '../../support/states.ts';
import {
  buildDrbdResource,
  helperOutputFile,
  procDrbdFile,
  readClusterState,
  writeHelperOutput,
} from './states.ts';

vi.mock('../../../exporter/collectors/drbd/parse.ts', { spy: true });

const behind = { connection: 'Connecting', outOfSync: 8 };

const buildResources = (
  count: number,
  peers: Parameters<typeof buildDrbdResource>[0] = { node2: {} },
): object[] =>
  Array.from({ length: count }, (_, i) => buildDrbdResource(peers, { name: `r${i}` }));

const readMonitoredState = () =>
  new ClusterMonitor({
    corosync: createDemoCorosync(),
    joinsGroups: true,
    readers: [new DrbdStatusReader(helperOutputFile, procDrbdFile)],
  }).read();

test('a file of many pieces yields every resource, whatever its names and layout', async () => {
  const name = fc.oneof(
    fc.string({ unit: 'grapheme' }),
    fc.constant('},{"name": "\n['),
  );
  const inputs = fc.tuple(fc.array(name, { minLength: 1 }), fc.nat(70_000), fc.nat(2));
  await fc.assert(
    fc.property(inputs, ([someNames, paddingLength, indent]) => {
      const names = Array.from(
        { length: 200 },
        (_, i) => `${i}${someNames[i % someNames.length]}`,
      );
      const resources = names.map((each) => {
        const resource = buildDrbdResource({ node2: {}, node3: {} }, { name: each });
        // A nested object that starts with the same key must not be taken for a resource.
        return { ...resource, other: [{ name: 'a' }, { name: 'b' }] };
      });
      const json = JSON.stringify(resources, undefined, indent);
      // The padding moves the boundaries of the pieces.
      writeHelperOutput(`[${' '.repeat(paddingLength)}${json.slice(1)}`);
      const { drbd } = readClusterState();
      expect(drbd.status?.resources.map((each) => each.name)).toEqual(names);
    }),
    { seed: 1, numRuns: scaleRuns(10) },
  );
}, 120_000);

test(
  "a large status is parsed again after a change of state, but not of DRBD's counters",
  { tags: 'slow' },
  async () => {
    const reader = new DrbdStatusReader(helperOutputFile, procDrbdFile);
    const publishAndCountParses = async (written: number, peer: object) => {
      const resources = buildResources(200, { node2: peer });
      const devices = [{ volume: 0, 'disk-state': 'UpToDate', written }];
      setDrbdsetupOutput(resources.map((each) => ({ ...each, devices })));
      startDrbdHelper();
      await waitForNextState();
      let text = '';
      const readText = () => (text = readFileSync(helperOutputFile, 'utf8'));
      await expect
        .poll(readText, { timeout: 20_000 })
        .toMatch(/^(\d+)\n.*==> \1\ndigest \w+\n$/s);
      await stopDrbdHelper();
      writeFileSync(helperOutputFile, text);
      vi.mocked(parseDrbdResource).mockClear();
      expect(reader.report(buildCluster()).state?.drbd?.status).toMatchObject({
        resources: { length: 200 },
      });
      return vi.mocked(parseDrbdResource).mock.calls.length;
    };
    expect(await publishAndCountParses(1, {})).toBe(200);
    expect(await publishAndCountParses(2, {})).toBe(0);
    expect(await publishAndCountParses(2, behind)).toBe(200);
  },
  120_000,
);

test('a large file is parsed when it is written, and the next read has its events', async () => {
  const onChange = vi.fn();
  const reader = new DrbdStatusReader(helperOutputFile, procDrbdFile, onChange);
  writeHelperOutput(buildResources(200, { node2: behind }));
  reader.report(buildCluster());
  writeHelperOutput(buildResources(200));
  await expect.poll(() => onChange.mock.calls.length, { timeout: 20_000 }).toBe(1);
  vi.mocked(parseDrbdResource).mockClear();
  expect(reader.report(buildCluster()).events).toMatchObject([
    { node: 'node2', importance: 0 },
  ]);
  expect(parseDrbdResource).not.toHaveBeenCalled();
});

test('a file that is being written does not make DRBD look unresponsive', () => {
  const reader = new DrbdStatusReader(helperOutputFile, procDrbdFile);
  const readDrbd = () => reader.report(buildCluster()).state?.drbd;
  const setAge = (seconds: number) =>
    utimesSync(helperOutputFile, 0, Date.now() / 1000 - seconds);
  writeHelperOutput(buildResources(1));
  const complete = readDrbd()?.status;
  writeFileSync(helperOutputFile, '2\n[{"na');
  // A time in the future keeps the file new, however slow this machine is.
  setAge(-20);
  expect(readDrbd()?.status).toBe(complete);
  setAge(3);
  expect(readDrbd()?.noStatusReason).toBe('silent');
});

test.each([
  ['too many resources', () => writeHelperOutput(buildResources(10_001, {}))],
  ['too many bytes', () => truncateSync(helperOutputFile, 100 * 2 ** 20)],
])(
  'a status with %s names the limit, is not blamed on DRBD, and blocks reboots',
  async (_, write) => {
    writeHelperOutput([]);
    write();
    const state = await readMonitoredState();
    expect(state.alerts).toMatchObject([
      {
        check: { id: 'CorosyncExporterLimitExceeded' },
        labels: { input: 'DRBD status' },
      },
    ]);
    expect(decideReboot(state)).toMatchObject({
      yes: false,
      reason: expect.stringContaining('DRBD status'),
    });
  },
);

test(
  'a mass failure has a limited number of alerts, says so, and loses no problem',
  { tags: 'slow' },
  async () => {
    writeHelperOutput(buildResources(3_001, { node2: behind, node3: behind }));
    const state = await readMonitoredState();
    const isStale = ({ check }: { check: { id: string } }) =>
      check.id === 'DrbdCopyOld';
    expect(state.alerts.filter(isStale)).toHaveLength(1_000);
    expect(state.alerts.filter((alert) => !isStale(alert))).toMatchObject([
      {
        labels: { input: 'number of alerts' },
        cause: expect.stringContaining('DrbdCopyOld'),
      },
    ]);
    expect(listProblems(state).filter(isStale)).toHaveLength(6_002);
  },
  120_000,
);
