import { expect, test } from 'vitest';
import { PacemakerReader } from '../../../exporter/collectors/pacemaker/reader.ts';
import { createDemo } from '../../../exporter/demo/scenario.ts';
import { describeEvent } from '../../../exporter/model/event.ts';
import { ClusterMonitor } from '../../../exporter/monitor/cluster-monitor.ts';
import { buildCluster } from '../../support/states.ts';
import { answer, source } from './situation.ts';

test('a prediction counts only together with the status that it was made from', async () => {
  const reasons = ['vip', 'nginx'].map((id) => `<reason resource="${id}" kind="ban"/>`);
  const read = (status: string, failover: string) => {
    const texts = {
      status: `${answer('banned-status')}<!-- ${status} -->\n`,
      losses: `${reasons.join('\n')}<!-- ${failover} -->\n`,
    };
    return new PacemakerReader(source((name) => texts[name as 'status'])).report(
      buildCluster(),
    );
  };
  expect((await read('1', '1')).notReady).toEqual(['vip', 'nginx']);
  expect((await read('2', '1')).state?.pacemaker).toBeTypeOf('object');
  expect((await read('2', '1')).notReady).toBeUndefined();
});

test('a service that ran twice for a moment stays in the story, once', async () => {
  const healthy = answer('healthy-status');
  const both = '<node name="node1" cached="true"/><node name="node3" cached="true"/>';
  const twice = healthy.replace(/<node name="node1" id="1" cached="true".>/, both);
  const texts = [healthy, twice, `${twice}\n`, healthy];
  const pacemaker = new PacemakerReader(source(() => texts[0] ?? healthy));
  const cluster = new ClusterMonitor({
    corosync: createDemo(),
    join: false,
    sources: [pacemaker],
  });
  for (; texts.length > 0; texts.shift()) await cluster.read();
  const stories = (await cluster.read()).changes.map(
    (change) => describeEvent(change)[0],
  );
  expect(stories.filter((text) => text.startsWith('vip '))).toEqual([
    'vip ran on node1 and node3 at the same time',
  ]);
});

test('a Pacemaker that runs, and that nobody asks, is not absent', async () => {
  const pacemaker = new PacemakerReader(() => undefined);
  const groups = [{ name: 'crmd', members: { 2: 1 } }];
  expect((await pacemaker.report(buildCluster({ groups }))).state?.pacemaker).toBe(
    'unwatched',
  );
  expect((await pacemaker.report(buildCluster())).state?.pacemaker).toBe('absent');
});

test('until Pacemaker has joined the others, it does not count as up', async () => {
  const text = answer('healthy-status').replaceAll('online="true"', 'online="false"');
  const { state } = await new PacemakerReader(source(() => text)).report(
    buildCluster(),
  );
  expect(state?.pacemaker).toBe('silent');
});

const crmd = (pid: number) => [{ name: 'crmd', members: { 2: 1 }, pid }];

test.each([
  ['runs', crmd(7), 'object'],
  ['Corosync says nothing about', undefined, 'outdated'],
  ['has ended', crmd(0), 'silent'],
  ['has a successor', crmd(8), 'silent'],
  ['has ended, and was the last one', [], 'silent'],
])('an answer of a controller that %s', async (_, groups, expected) => {
  const answers = source(() => answer('healthy-status'));
  const pacemaker = new PacemakerReader((name) => ({
    ...answers(name),
    controller: 7,
  }));
  const known = (await pacemaker.report(buildCluster({ groups }))).state?.pacemaker;
  expect(typeof known === 'string' ? known : typeof known).toBe(expected);
});
