import { expect, test } from 'vitest';
import { explainCause } from '../../../exporter/collectors/pacemaker/causes.ts';
import { clone, primitive, Scheduler } from './scheduler.ts';

// Reasons for what has several instances or parts, and reasons that are rare.

const ban = (id: string, node: string, role = 'Started') =>
  `<rsc_location id="cli-ban-${id}-on-${node}" rsc="${id}" role="${role}" node="${node}" score="-INFINITY"/>`;
const bundle = (options: string, content = '') =>
  `<bundle id="box"><podman image="box" ${options}/><network control-port="3121"/>${content}</bundle>`;
const database = primitive('db', { type: 'Stateful' });

function fateOf(cluster: Scheduler, service: string): string {
  const { status: fate } =
    cluster.manager().services.find(({ names }) => names.includes(service)) ?? {};
  return [fate?.text, fate?.reason, fate?.command].filter(Boolean).join(' | ');
}

test('a bundle would run again, unless it is banned from the other node', () => {
  const resources = bundle('replicas="1"', primitive('web'));
  expect(fateOf(new Scheduler({ resources }), 'box')).toBe('would run again');
  const cluster = new Scheduler({ resources, constraints: ban('box', 'node2') });
  expect(fateOf(cluster, 'box')).toBe(
    'would not run again | a ban keeps box away from node2 | crm_resource --clear --resource box',
  );
});

test('a bundle that has only a container has a reason, too', () => {
  const constraints = ban('box', 'node1') + ban('box', 'node2');
  const cluster = new Scheduler({ resources: bundle('replicas="1"'), constraints });
  expect(fateOf(cluster, 'box')).toBe(
    'down | a ban keeps box away from node1 and node2 | crm_resource --clear --resource box   # starts box on node1',
  );
});

test('a database in a bundle would run again only if its replica may be promoted', () => {
  const meta = { 'container-attribute-target': 'host' };
  const content = primitive('db', { type: 'Stateful', meta });
  const withScore = (score: number) =>
    new Scheduler({
      resources: bundle('replicas="2" promoted-max="1"', content),
      attributes: { 1: { 'master-db': 10 }, 2: { 'master-db': score } },
    });
  expect(fateOf(withScore(5), 'box')).toBe('would run again');
  expect(fateOf(withScore(-1), 'box')).toMatch(
    /^would not run again \| the agent of db does not allow its promotion on node2 /,
  );
});

test('a clone would stop on all nodes with a service that it needs', () => {
  const cluster = new Scheduler({
    resources: primitive('nfs') + clone('web-clone', primitive('web')),
    constraints: `${ban('nfs', 'node2')}<rsc_order id="order" first="nfs" then="web-clone"/>`,
  });
  expect(cluster.next('--node-fail=node1')).toContainEqual(
    expect.stringMatching(/^Stop web:\d \( node2 \)/),
  );
  expect(fateOf(cluster, 'web')).toMatch(
    /^would not run again \| waiting for nfs \(a ban keeps nfs away from node2\)/,
  );
});

test('the instances of a numbered clone have their own scores for promotion', () => {
  const meta = { promotable: 'true', 'globally-unique': 'true' };
  const withScore = (score: number) =>
    new Scheduler({
      resources: clone('db-clone', database, meta),
      attributes: { 1: { 'master-db:0': 10 }, 2: { 'master-db:1': score } },
    });
  expect(fateOf(withScore(5), 'db')).toBe('would run again');
  expect(fateOf(withScore(-1), 'db')).toMatch(
    /^would not run again \| the agent of db does not allow its promotion on node2 /,
  );
});

test('two changes that are needed at once are one command', () => {
  const cluster = new Scheduler({
    nodes: 1,
    resources: primitive('web'),
    constraints: ban('web', 'node1'),
    attributes: { 1: { standby: 'on' } },
  });
  const command =
    'crm_standby --node node1 --delete && crm_resource --clear --resource web   # starts web on node1';
  expect(fateOf(cluster, 'web')).toBe(
    `down | node1 is in standby, and a ban keeps web away from node1 | ${command}`,
  );
  cluster.type(command);
  expect(cluster.next()).toEqual(['Start web ( node1 )']);
});

test('a ticket is missing on purpose only if another site has it', () => {
  const withOwner = (owner: string) =>
    new Scheduler({
      resources: primitive('web'),
      constraints: '<rsc_ticket id="needs" rsc="web" ticket="site"/>',
      tickets: `<ticket_state id="site" granted="false" owner="${owner}"/>`,
    });
  expect(fateOf(withOwner('1234'), 'web')).toMatch(/^stopped on purpose/);
  expect(fateOf(withOwner('-1'), 'web')).toMatch(
    /^down \| no site has the ticket site/,
  );
});

const stopped = { 'target-role': 'Stopped' };
const template = primitive('all', { meta: stopped }).replaceAll(
  'primitive',
  'template',
);

test.each([
  ['resources are disabled by default', primitive('web'), stopped],
  ['all is disabled', `${template}<primitive id="web" template="all"/>`, undefined],
])('crm_resource cannot enable a service if %s', (why, resources, defaults) => {
  const cluster = new Scheduler({ nodes: 1, resources, defaults });
  const { disabledBy } = cluster.state().resources[0] ?? {};
  const { text, command } = explainCause(disabledBy ?? { kind: '' });
  expect(text).toBe(why);
  cluster.type(command);
  expect(cluster.next()).toEqual(['Start web ( node1 )']);
});

test('the only node for a service is shutting down', () => {
  const cluster = new Scheduler({
    options: { 'stonith-enabled': 'true' },
    resources: primitive('web') + primitive('sbd', { type: 'fence_sbd' }),
    constraints: '<rsc_location id="only" rsc="web" node="node2" score="-INFINITY"/>',
  });
  cluster.type(
    'crm_attribute --lifetime reboot --node node1 --name shutdown --update 1',
  );
  const leaving = '<node_state id="1" expected="down"/>';
  cluster.type(`cibadmin --modify --scope status --xml-text '${leaving}'`);
  cluster.settle();
  expect(fateOf(cluster, 'web')).toMatch(/^down \| node1 is shutting down/);
});

test('a service that has to wait for another node is not starting', () => {
  const cluster = new Scheduler({
    options: { 'stonith-enabled': 'true' },
    resources: primitive('sbd', { type: 'fence_sbd' }),
  });
  const pending = '<node_state id="2" uname="node2" in_ccm="true" crmd="offline"/>';
  cluster.type(`cibadmin --replace --scope status --xml-text '${pending}'`);
  cluster.type(`cibadmin --create --scope resources --xml-text '${primitive('web')}'`);
  cluster.settle();
  expect(fateOf(cluster, 'web')).toMatch(/^down \| node2 is offline/);
});
