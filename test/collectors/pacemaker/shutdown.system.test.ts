import { expect, test } from 'vitest';
import { clone, group, primitive, Scheduler } from './scheduler.ts';

const on = (id: string, node: string, score: string) =>
  `<rsc_location id="${id}-${node}" rsc="${id}" node="${node}" score="${score}"/>`;
const db = clone('db-clone', primitive('db', { type: 'Stateful' }), {
  promotable: 'true',
});
const attributes = { 1: { 'master-db': 100 }, 2: { 'master-db': 50 } };

test('with shutdown-lock, a service waits for its node', () => {
  const web = {
    resources: primitive('web') + primitive('fence', { type: 'fence_xvm' }),
    constraints: on('web', 'node1', '100'),
  };
  const locked = new Scheduler({
    ...web,
    options: { 'shutdown-lock': 'true', 'stonith-enabled': 'true' },
  });
  expect(locked.stoppedWith('node1')).toEqual(['web']);
  expect(locked.stoppedWith('node2')).toEqual([]);
  expect(new Scheduler(web).stoppedWith('node1')).toEqual([]);
});

test('the address of the only replica stops when that is promoted', () => {
  const constraints =
    '<rsc_colocation id="with" rsc="reader" with-rsc="db-clone" with-rsc-role="Unpromoted" score="INFINITY"/>';
  const cluster = new Scheduler({
    attributes,
    resources: db + primitive('reader'),
    constraints,
  });
  expect(cluster.stoppedWith('node1')).toEqual(['reader']);
});

test('a service on another node gives way to production. One that may run on that node only is meant to stop', () => {
  const constraints = `${on('local', 'node2', '-INFINITY')}${on('test', 'node1', '-INFINITY')}
    <rsc_colocation id="apart" rsc="test" with-rsc="db-clone" with-rsc-role="Promoted" score="-INFINITY"/>`;
  const resources = db + primitive('test') + primitive('local');
  const cluster = new Scheduler({ attributes, resources, constraints });
  expect(cluster.stoppedWith('node1')).toEqual(['test']);
});

test('a service on another node stops with one that it needs', () => {
  const constraints = `${on('nfs', 'node2', '-INFINITY')}${on('app', 'node2', '100')}
    <rsc_order id="first" first="nfs" then="app"/>`;
  const resources = primitive('nfs') + primitive('app');
  expect(new Scheduler({ resources, constraints }).stoppedWith('node1')).toEqual([
    'app',
  ]);
});

test('a start that waits for the stop of a service which nobody manages does not count', () => {
  const cluster = new Scheduler({
    // Pacemaker writes this name into its graph, although XML does not allow it there.
    resources:
      primitive('prod', { parameters: { 'a:b c': '1' } }) +
      group('tests', primitive('disk'), primitive('test')),
    constraints: `${on('prod', 'node1', '1000')}
      <rsc_colocation id="apart" rsc="tests" with-rsc="prod" score="-INFINITY"/>`,
  });
  const failover = () =>
    cluster.manager().services.find(({ names }) => names.includes('prod'))?.status;
  expect(failover()?.level).toBe('good');
  cluster.type(
    'crm_resource --resource test --meta --set-parameter is-managed -v false',
  );
  expect(failover()).toMatchObject({
    level: 'warning',
    why: 'tests may not run beside prod',
  });
});

test('a service on another node gives way, and then waits for such a stop', () => {
  const apart = (id: string, other: string) =>
    `<rsc_colocation id="${id}-apart" rsc="${id}" with-rsc="${other}" score="-INFINITY"/>`;
  const cluster = new Scheduler({
    nodes: 3,
    resources:
      primitive('prod') +
      primitive('shop') +
      group('tests', primitive('disk'), primitive('test')),
    constraints: `${on('prod', 'node1', '1000')}${on('prod', 'node3', '-INFINITY')}
      ${on('shop', 'node2', '100')}${on('tests', 'node3', '10')}
      ${apart('shop', 'prod')}${apart('tests', 'shop')}`,
  });
  expect(cluster.stoppedWith('node1')).toEqual([]);
  cluster.type(
    'crm_resource --resource test --meta --set-parameter is-managed -v false',
  );
  expect(cluster.stoppedWith('node1')).toEqual(['shop']);
});
