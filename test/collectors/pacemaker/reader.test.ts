import { expect, test } from 'vitest';
import { PacemakerStatusReader } from '../../../exporter/collectors/pacemaker/reading/reader.ts';
import { createDemoCorosync } from '../../../exporter/demo/scenario.ts';
import { createReading, NOT_INSTALLED } from '../../../exporter/model/component.ts';
import { describeEvent } from '../../../exporter/model/event-text.ts';
import { ClusterMonitor } from '../../../exporter/monitor/cluster-monitor.ts';
import { VotequorumFlag } from '../../../src/index.ts';
import { buildCluster } from '../../support/states.ts';
import { assess } from './assess.ts';
import { createHelperOutput, readRecordedXml } from './situation.ts';

test('a failover prediction is used only with the status that it was made for', async () => {
  const reasons = ['vip', 'nginx'].map((id) => `<reason resource="${id}" kind="ban"/>`);
  const read = (status: string, failover: string) => {
    const texts = {
      status: `${readRecordedXml('banned-status')}<!-- ${status} -->\n`,
      losses: `${reasons.join('\n')}<!-- ${failover} -->\n`,
    };
    return new PacemakerStatusReader(
      createHelperOutput((name) => texts[name as 'status']),
    ).report(buildCluster());
  };
  expect((await read('1', '1')).blockedResources).toEqual(['vip', 'nginx']);
  expect((await read('2', '1')).state?.pacemaker?.status).toBeTypeOf('object');
  expect((await read('2', '1')).blockedResources).toBeUndefined();
});

test.each([
  ['raises no alert', '', 'would keep quorum', Infinity],
  ['hides no other doubt', '<reason resource="nginx" kind="timeout"/>', 'time', 3600],
])('an unknown quorum without the node %s', async (_, reasons, cause, forSeconds) => {
  const base = buildCluster({
    nodes: 2,
    flags: VotequorumFlag.VOTEQUORUM_INFO_AUTO_TIE_BREAKER,
  });
  const configuration = {
    ...base.configuration,
    autoTieBreakerNode: 'highest',
    isTieBreakerUnconfirmed: true,
  };
  const texts = {
    status: `${readRecordedXml('healthy-status')}<!-- 1 -->\n`,
    losses: `${reasons}<!-- 1 -->\n`,
  };
  const reader = new PacemakerStatusReader(createHelperOutput((name) => texts[name]));
  const { state, blockedResources, failoverBlockers } = await reader.report({
    ...base,
    configuration,
  });
  const { problems } = assess(state.pacemaker.status, () => ({
    blockedResources,
    failoverBlockers,
  }));
  expect(
    problems.find(({ check }) => check.id === 'PacemakerFailoverUnknown'),
  ).toMatchObject({
    cause: expect.stringContaining(cause),
    forSeconds,
  });
});

test.each([
  ['the same controllers counts at once', 3, ['duplicate']],
  ['a new controller waits for a fresh status', 4, []],
])('an unmanaged overlap of nodes with %s', async (_, pid, kinds) => {
  const healthy = readRecordedXml('healthy-status').replace(
    /(<resource id="vip"[^>]*)managed="true"/,
    '$1managed="false"',
  );
  const both = '<node name="node1" cached="true"/><node name="node3" cached="true"/>';
  let text = healthy;
  const reader = new PacemakerStatusReader(createHelperOutput(() => text));
  const read = (pids) =>
    reader.report(
      buildCluster({ groups: [{ name: 'crmd', members: { 1: 1, 2: 1, 3: 1 }, pids }] }),
    );
  await read({ 1: 1, 2: 2, 3: 3 });
  text = healthy.replace(/<node name="node1" id="1" cached="true".>/, both);
  const { events } = await read({ 1: 1, 2: 2, 3: pid });
  expect(events.map(({ kind }) => kind).filter((kind) => kind === 'duplicate')).toEqual(
    kinds,
  );
});

test('a brief duplicate is recorded in the history exactly once', async () => {
  const healthy = readRecordedXml('healthy-status');
  const both = '<node name="node1" cached="true"/><node name="node3" cached="true"/>';
  const twice = healthy.replace(/<node name="node1" id="1" cached="true".>/, both);
  const texts = [healthy, twice, `${twice}\n`, healthy];
  const pacemaker = new PacemakerStatusReader(
    createHelperOutput(() => texts[0] ?? healthy),
  );
  const cluster = new ClusterMonitor({
    corosync: createDemoCorosync(),
    joinsGroups: false,
    readers: [pacemaker],
  });
  for (; texts.length > 0; texts.shift()) await cluster.read();
  const titles = (await cluster.read()).events.map(
    (change) => describeEvent(change)[0],
  );
  expect(titles.filter((text) => text.startsWith('vip '))).toEqual([
    'vip was found on node1 and node3 at the same time',
  ]);
});

test('a running Pacemaker without a helper is unmonitored, not absent', async () => {
  const pacemaker = new PacemakerStatusReader(() => undefined);
  const groups = [{ name: 'crmd', members: { 2: 1 } }];
  expect((await pacemaker.report(buildCluster({ groups }))).state?.pacemaker).toEqual(
    createReading('unwatched'),
  );
  expect((await pacemaker.report(buildCluster())).state?.pacemaker).toEqual(
    NOT_INSTALLED,
  );
});

test('Pacemaker does not count as up until it has joined the cluster', async () => {
  const text = readRecordedXml('healthy-status').replaceAll(
    'online="true"',
    'online="false"',
  );
  const { state } = await new PacemakerStatusReader(
    createHelperOutput(() => text),
  ).report(buildCluster());
  expect(state?.pacemaker?.noStatusReason).toBe('silent');
});

test.each([
  [0, [{ device: '/dev/sdb', up: true }]],
  [60_000, undefined],
])('the SBD devices of a status that is %i ms old are %j', async (ageMs, expected) => {
  const readFile = createHelperOutput(() => readRecordedXml('healthy-status'));
  const sbd = [{ device: '/dev/sdb', up: true }];
  const pacemaker = new PacemakerStatusReader((name) => ({
    ...readFile(name),
    ageMs,
    sbd,
  }));
  expect((await pacemaker.report(buildCluster())).state?.sbd).toEqual(expected);
});

const crmd = (pid: number) => [{ name: 'crmd', members: { 2: 1 }, pid }];

test.each([
  ['is current if that process still runs', crmd(7), 'object'],
  ['is stale if Corosync cannot confirm the process', undefined, 'outdated'],
  ['is rejected if the process has exited', crmd(0), 'silent'],
  ['is rejected if the process was restarted', crmd(8), 'silent'],
  ['is rejected if no controller is left in the cluster', [], 'silent'],
])('the status of a controller %s', async (_, groups, expected) => {
  const readFile = createHelperOutput(() => readRecordedXml('healthy-status'));
  const pacemaker = new PacemakerStatusReader((name) => ({
    ...readFile(name),
    controllerPid: 7,
  }));
  const reading = (await pacemaker.report(buildCluster({ groups }))).state?.pacemaker;
  expect(reading?.noStatusReason ?? typeof reading?.status).toBe(expected);
});

test.each([
  ['is current', ''],
  ['is still running', '<!-- 2 -->'],
])(
  'unchanged files yield the same snapshot while the simulation %s',
  async (_, comment) => {
    const reader = new PacemakerStatusReader(
      createHelperOutput(() => readRecordedXml('healthy-status') + comment),
    );
    const read = async () =>
      (await reader.report(buildCluster())).state?.pacemaker?.status;
    const first = await read();
    expect(first).toBeTypeOf('object');
    expect(await read()).toBe(first);
  },
);

test('without Corosync, the files of the helper show that Pacemaker is installed', async () => {
  const corosync = { ...buildCluster(), up: false };
  const withHelper = new PacemakerStatusReader(createHelperOutput(() => ''));
  expect((await withHelper.report(corosync)).state?.pacemaker).toEqual(
    createReading('outdated'),
  );
  const without = new PacemakerStatusReader(() => undefined);
  expect(
    (await without.report(corosync)).state?.pacemaker?.isInstalled,
  ).toBeUndefined();
});
