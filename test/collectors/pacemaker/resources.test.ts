import { expect, test } from 'vitest';
import { parseStatus } from '../../../exporter/collectors/pacemaker/parse/crm-mon.ts';
import { answer, stateIn } from './situation.ts';

test('the parts of groups, clones and bundles are resources, each one on a node once', () => {
  const places = (situation: string) =>
    stateIn(situation).resources.map(({ id, active }) =>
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
  expect(stateIn('bundle').nodes.map(({ name }) => name)).toEqual([
    'node1',
    'node2',
    'node3',
  ]);
});

test('a service that has failed on one of two nodes runs on the other, and one that has not runs twice', () => {
  const places = (...failedOn: string[]) => {
    const both = '<node name="node1" cached="true"/><node name="node3" cached="true"/>';
    const failures = failedOn.map(
      (node) =>
        `<failure op_key="vip_monitor_0" task="monitor" node="${node}" status="complete" exitstatus="error" last-rc-change="2026-12-21 18:35:39Z"/>`,
    );
    const xml = answer('healthy-status')
      .replace(/(id="vip".*)failed="false"/, '$1failed="true"')
      .replace(/<node name="node1" id="1" cached="true".>/, both)
      .replace('</resources>', `$&<failures>${failures.join('')}</failures>`);
    const vip = parseStatus(xml, '')?.resources.find(({ id }) => id === 'vip');
    return [vip?.active.map(({ node }) => node), vip?.duplicates];
  };
  expect(places('node1', 'node3')).toEqual([[], []]);
  expect(places('node3')).toEqual([['node1'], []]);
  expect(places()).toEqual([
    ['node1', 'node3'],
    ['node1', 'node3'],
  ]);
});
