import { expect, test } from 'vitest';
import { parsePacemakerStatus } from '../../../exporter/collectors/pacemaker/parse/crm-mon.ts';
import { loadState, readRecordedXml } from './situation.ts';

test('each member of a group, clone or bundle is one resource, with one instance per node', () => {
  const places = (situation: string) =>
    loadState(situation).resources.map(({ id, active }) =>
      [id, ...active.map(({ node }) => node)].join(' '),
    );
  expect(places('cloned-group')).toEqual([
    'fence node1',
    'dlm node1 node2 node3',
    'fs node1 node2 node3',
  ]);
  expect(places('unique-clone')).toEqual(['fence node1', 'u node2 node3 node1']);
  expect(places('bundle')).toEqual([
    'fence node1',
    'web node2 node3 node1',
    'httpd node2 node3 node1',
  ]);
  expect(loadState('bundle').nodes.map(({ name }) => name)).toEqual([
    'node1',
    'node2',
    'node3',
  ]);
});

test('a resource that is listed on two nodes is a duplicate only if it has failed on neither', () => {
  const places = (...failedOn: string[]) => {
    const both = '<node name="node1" cached="true"/><node name="node3" cached="true"/>';
    const failures = failedOn.map(
      (node) =>
        `<failure op_key="vip_monitor_0" task="monitor" node="${node}" status="complete" exitstatus="error" last-rc-change="2026-12-21 18:35:39Z"/>`,
    );
    const xml = readRecordedXml('healthy-status')
      .replace(/(id="vip".*)failed="false"/, '$1failed="true"')
      .replace(/<node name="node1" id="1" cached="true".>/, both)
      .replace('</resources>', `$&<failures>${failures.join('')}</failures>`);
    const vip = parsePacemakerStatus(xml, '')?.resources.find(({ id }) => id === 'vip');
    return [vip?.active.map(({ node }) => node), vip?.duplicates];
  };
  expect(places('node1', 'node3')).toEqual([[], []]);
  expect(places('node3')).toEqual([['node1'], []]);
  expect(places()).toEqual([
    ['node1', 'node3'],
    ['node1', 'node3'],
  ]);
});

test('a failed instance that crm_mon shows as promoted is a duplicate only if it reached that role', () => {
  const listDuplicates = (...results: [task: string, rc: number][]) => {
    const operations = results.map(
      ([task, rc]) => `<operation_history task="${task}" rc="${rc}"/>`,
    );
    const histories = ['node1', 'node2'].map(
      (node) =>
        `<node name="${node}"><resource_history id="db">${operations.join('')}</resource_history></node>`,
    );
    const xml = readRecordedXml('healthy-status')
      .replace(
        /role="Unpromoted"(.*?) failed="false"/,
        'role="Promoted"$1 failed="true"',
      )
      .replace('</resources>', `$&<node_history>${histories.join('')}</node_history>`);
    return parsePacemakerStatus(xml)?.resources.find(({ id }) => id === 'db')
      ?.duplicates;
  };
  expect(listDuplicates(['start', 1])).toEqual([]);
  expect(listDuplicates(['promote', 0], ['start', 1])).toEqual([]);
  expect(listDuplicates()).toEqual([]);
  // A monitor finds a replica that the operator has promoted by hand.
  expect(listDuplicates(['start', 0], ['monitor', 8])).toHaveLength(2);
  expect(listDuplicates(['promote', 0], ['monitor', 1])).toHaveLength(2);
});

test.each(['orphaned', 'removed'])(
  'a resource that is %s is listed only while it is blocked',
  (flag) => {
    const isListed = (blocked: boolean) => {
      const job = `<resource id="job" ${flag}="true" blocked="${blocked}"/>`;
      const xml = readRecordedXml('healthy-status').replace('</resources>', `${job}$&`);
      return parsePacemakerStatus(xml)?.resources.some(({ id }) => id === 'job');
    };
    expect([true, false].map(isListed)).toEqual([true, false]);
  },
);
