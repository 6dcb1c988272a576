import { expect, test } from 'vitest';
import { expectedStatus } from './assess.ts';
import { clone, group, primitive, Scheduler } from './scheduler.ts';

const locate = (id: string, node: string, score: string) =>
  `<rsc_location id="${id}-${node}" rsc="${id}" node="${node}" score="${score}"/>`;
const db = clone('db-clone', primitive('db', { type: 'Stateful' }), {
  promotable: 'true',
});
const attributes = { 1: { 'master-db': 100 }, 2: { 'master-db': 50 } };

test('with shutdown-lock, a shutdown stops the resources of the node', () => {
  const web = {
    resources: primitive('web') + primitive('fence', { type: 'fence_xvm' }),
    constraints: locate('web', 'node1', '100'),
  };
  const locked = new Scheduler({
    ...web,
    options: { 'shutdown-lock': 'true', 'stonith-enabled': 'true' },
  });
  expect(locked.listStoppedByShutdown('node1')).toEqual(['web']);
  expect(locked.listStoppedByShutdown('node2')).toEqual([]);
  expect(new Scheduler(web).listStoppedByShutdown('node1')).toEqual([]);
});

test('a shutdown of the primary stops the IP address of the only replica', () => {
  const constraints =
    '<rsc_colocation id="with" rsc="reader" with-rsc="db-clone" with-rsc-role="Unpromoted" score="INFINITY"/>';
  const cluster = new Scheduler({
    attributes,
    resources: db + primitive('reader'),
    constraints,
  });
  expect(cluster.listStoppedByShutdown('node1')).toEqual(['reader']);
});

test('a shutdown stops a resource that must yield to production, and pinned resources are not listed', () => {
  const constraints = `${locate('local', 'node2', '-INFINITY')}${locate('test', 'node1', '-INFINITY')}
    <rsc_colocation id="apart" rsc="test" with-rsc="db-clone" with-rsc-role="Promoted" score="-INFINITY"/>`;
  const resources = db + primitive('test') + primitive('local');
  const cluster = new Scheduler({ attributes, resources, constraints });
  expect(cluster.listStoppedByShutdown('node1')).toEqual(['test']);
});

test('a shutdown stops a resource on another node that depends on a pinned one', () => {
  const constraints = `${locate('nfs', 'node2', '-INFINITY')}${locate('app', 'node2', '100')}
    <rsc_order id="first" first="nfs" then="app"/>`;
  const resources = primitive('nfs') + primitive('app');
  expect(
    new Scheduler({ resources, constraints }).listStoppedByShutdown('node1'),
  ).toEqual(['app']);
});

test('a resource cannot fail over if an unmanaged resource would have to stop first', () => {
  const cluster = new Scheduler({
    // Pacemaker writes this name into its graph, although XML does not allow it there.
    resources:
      primitive('prod', { parameters: { 'a:b c': '1' } }) +
      group('tests', primitive('disk'), primitive('test')),
    constraints: `${locate('prod', 'node1', '1000')}
      <rsc_colocation id="apart" rsc="tests" with-rsc="prod" score="-INFINITY"/>`,
  });

  expect(cluster.getStatus('prod')?.level).toBe('good');
  cluster.runCommand(
    'crm_resource --resource test --meta --set-parameter is-managed -v false',
  );
  expect(cluster.getStatus('prod')).toMatchObject(
    expectedStatus('notReady', { kind: 'rival', name: 'tests', detail: 'prod' }),
  );
});

test('a shutdown stops a displaced resource whose new node is held by an unmanaged one', () => {
  const antiColocate = (id: string, other: string) =>
    `<rsc_colocation id="${id}-apart" rsc="${id}" with-rsc="${other}" score="-INFINITY"/>`;
  const cluster = new Scheduler({
    nodes: 3,
    resources:
      primitive('prod') +
      primitive('shop') +
      group('tests', primitive('disk'), primitive('test')),
    constraints: `${locate('prod', 'node1', '1000')}${locate('prod', 'node3', '-INFINITY')}
      ${locate('shop', 'node2', '100')}${locate('tests', 'node3', '10')}
      ${antiColocate('shop', 'prod')}${antiColocate('tests', 'shop')}`,
  });
  expect(cluster.listStoppedByShutdown('node1')).toEqual([]);
  cluster.runCommand(
    'crm_resource --resource test --meta --set-parameter is-managed -v false',
  );
  expect(cluster.listStoppedByShutdown('node1')).toEqual(['shop']);
});

test('a hanging shutdown names the unmanaged resource that blocks it', () => {
  const cluster = new Scheduler({
    resources: group('web', primitive('vip'), primitive('nginx')),
    constraints: locate('web', 'node1', '100'),
  });
  cluster.runCommand(
    'crm_resource --resource nginx --meta --set-parameter is-managed -v false',
  );
  cluster.runCommand(
    'crm_attribute --lifetime reboot --node node1 --name shutdown --update 1',
  );
  expect(cluster.listNextActions()).toEqual([]);
  const problem = cluster
    .assess()
    .problems.find(({ check }) => check.id === 'PacemakerNodeShuttingDown');
  expect(problem?.cause).toBe('vip cannot stop before nginx, which is unmanaged');
  expect(problem?.command).toMatch(/--resource nginx .*End maintenance/);
  cluster.runCommand(
    'crm_resource --resource nginx --meta --set-parameter is-managed -v true',
  );
  expect(cluster.listNextActions()).toEqual([
    'Move vip ( node1 -> node2 )',
    'Move nginx ( node1 -> node2 )',
  ]);
});

test('a resource that a failed stop has blocked is not called unmanaged', () => {
  const cluster = new Scheduler({
    resources: group('web', primitive('vip'), primitive('nginx')),
    constraints: locate('web', 'node1', '100'),
  });
  cluster.runCommand('crm_attribute --node node1 --name standby --update on');
  cluster.settle('--op-fail=nginx_stop_0@node1=1');
  expect(cluster.assess().problems.map(({ check }) => check.id)).toEqual([
    'PacemakerUnattended',
    'PacemakerResourceDown',
  ]);
});

test('a deleted resource that cannot stop is blocked, and a hanging shutdown names it', () => {
  const cluster = new Scheduler({ resources: primitive('job') });
  cluster.runCommand(
    'crm_attribute --lifetime reboot --node node1 --name shutdown --update 1',
  );
  cluster.settle('--op-inject=job_stop_0@node1=1');
  cluster.runCommand('crm_resource --delete --resource job --resource-type primitive');
  expect(cluster.assess().problems).toMatchObject([
    {
      check: { id: 'PacemakerNodeShuttingDown' },
      cause: expect.stringContaining('cannot stop job'),
    },
    { check: { id: 'PacemakerResourceDown', variant: 'blocked' } },
  ]);
});

test('a fence device that moves to the primary is not taken for a takeover of the database', () => {
  const cluster = new Scheduler({
    nodes: 3,
    options: { 'stonith-enabled': 'true' },
    attributes: { 1: { 'master-db': 50 }, 2: { 'master-db': 100 } },
    resources: db + primitive('writer') + primitive('fence', { type: 'fence_xvm' }),
    constraints: `${locate('fence', 'node1', '100')}${locate('fence', 'node2', '50')}
      <rsc_location id="on-primary" rsc="writer"><rule id="rule" score="100">
        <expression id="role" attribute="role" operation="eq" value="primary"/></rule></rsc_location>`,
  });
  for (const [node, role] of Object.entries({ node1: 'replica', node2: 'primary' }))
    cluster.runCommand(
      `crm_attribute --lifetime reboot --node ${node} --name role --update ${role}`,
    );
  cluster.settle();
  expect(cluster.simulateReboot('node1')?.interruptions).toMatchObject([
    { resource: 'writer', effect: 'mayMove' },
  ]);
});
