import { expect, test } from 'vitest';
import { groupIntoMessages } from '../../../exporter/health/messages.ts';
import type { Service } from '../../../exporter/model/service.ts';
import { clone, group, primitive, Scheduler, type Values } from './scheduler.ts';

// What people have described, as Pacemaker's scheduler leaves it, and what the page
// says.
const location = (id: string, node: string) =>
  `<rsc_location id="not-${id}-${node}" rsc="${id}" node="${node}" score="-INFINITY"/>`;
const apart = (one: string, other: string) =>
  `<rsc_colocation id="${one}-${other}" rsc="${one}" with-rsc="${other}" score="-INFINITY"/>`;
const standby = { 2: { standby: 'on' } };

const fateOf = (cluster: Scheduler, service: string) => {
  const found = cluster.manager().services.find(({ names }) => names.includes(service));
  return `${found?.status.text}: ${found?.status.reason}`;
};

test('a test database that gives way to production is stopped on purpose', () => {
  const database = clone('PRD-clone', primitive('PRD', { type: 'Stateful' }), {
    promotable: 'true',
  });
  const cluster = new Scheduler({
    attributes: { 1: { 'master-PRD': 100 }, 2: { 'master-PRD': 150 } },
    resources: database + primitive('vip') + primitive('TST') + primitive('web'),
    constraints: `${location('TST', 'node1')}${apart('TST', 'vip')}
      <rsc_colocation id="with" rsc="vip" with-rsc="PRD-clone" with-rsc-role="Promoted" score="INFINITY"/>
      <rsc_location id="taken-over" rsc="PRD-clone" role="Promoted" node="node1" score="-INFINITY"/>
      <rsc_order id="order" first="TST" then="web"/>`,
  });
  expect(fateOf(cluster, 'TST')).toBe('stopped on purpose: TST may not run beside vip');
  expect(fateOf(cluster, 'web')).toBe(
    'stopped on purpose: waiting for TST (TST may not run beside vip)',
  );
});

test('a service that may not run beside another is stopped on purpose while the other node is in standby', () => {
  const resources = primitive('ASCS', { meta: { priority: 10 } }) + primitive('ERS');
  const constraints = apart('ERS', 'ASCS');
  const cluster = new Scheduler({ attributes: standby, resources, constraints });
  expect(fateOf(cluster, 'ERS')).toBe(
    'stopped on purpose: ERS may not run beside ASCS',
  );
});

test('it is down if it has failed on the other node, or was moved away from there', () => {
  const resources = primitive('ASCS', { meta: { priority: 10 } }) + primitive('ERS');
  const constraints = location('ASCS', 'node2') + apart('ERS', 'ASCS');
  const failed = new Scheduler({ resources, constraints });
  failed.fail('ERS', 'node2');
  failed.settle();
  expect(fateOf(failed, 'ERS')).toBe('down: ERS has failed on node2');
  const banned = new Scheduler({ resources, constraints });
  banned.type('crm_resource --ban --resource ERS --node node2');
  banned.settle();
  expect(fateOf(banned, 'ERS')).toBe('down: a ban keeps ERS away from node2');
});

test('a service for which no node has capacity left is stopped on purpose', () => {
  const cluster = new Scheduler({
    options: { 'placement-strategy': 'utilization' },
    capacity: { memory: 64 },
    attributes: standby,
    resources:
      primitive('HANA', { needs: { memory: 48 }, meta: { priority: 10 } }) +
      primitive('TST', { needs: { memory: 32 } }),
  });
  expect(fateOf(cluster, 'TST')).toBe(
    'stopped on purpose: no node has enough capacity left',
  );
  cluster.type('crm_standby --node node2 --delete');
  cluster.settle();
  expect(fateOf(cluster, 'TST')).toBe(
    'would not run again: no node has enough capacity left',
  );
});

test('an event of Azure makes a node unhealthy, through a rule', () => {
  const cluster = new Scheduler({
    options: { 'node-health-strategy': 'custom' },
    attributes: { 1: { '#health-azure': 0 }, 2: { '#health-azure': -1_000_000 } },
    resources: group('web', primitive('vip'), primitive('nginx')),
    constraints: `<rsc_location id="health" rsc-pattern="!health-.*"><rule id="health-rule" score-attribute="#health-azure">
      <expression id="e" attribute="#uname" operation="defined"/></rule></rsc_location>`,
  });
  expect(fateOf(cluster, 'web')).toBe('would not run again: node2 is unhealthy');
});

test('a rule about an attribute is an intention only if somebody has set the attribute', () => {
  const cluster = new Scheduler({
    attributes: { 1: { site: 'one' }, 2: { site: 'two' } },
    resources: primitive('vip') + primitive('backup'),
    constraints: `<rsc_location id="connected" rsc="vip"><rule id="ping-rule" score="-INFINITY" boolean-op="or">
        <expression id="less" attribute="pingd" operation="lt" value="1" type="number"/>
        <expression id="none" attribute="pingd" operation="not_defined"/></rule></rsc_location>
      <rsc_location id="local" rsc="backup"><rule id="site-rule" score="-INFINITY">
        <expression id="site" attribute="site" operation="ne" value="one"/></rule></rsc_location>`,
  });
  cluster.type('crm_attribute --lifetime reboot --node node1 --name pingd --update 1');
  cluster.settle();
  expect(fateOf(cluster, 'vip')).toBe(
    'would not run again: the node attribute pingd keeps vip away',
  );
  expect(fateOf(cluster, 'backup')).toMatch(/^meant for one node: .*local/);
});

test('a service for a guest node waits for its virtual machine', () => {
  const cluster = (meta = {}) =>
    new Scheduler({
      resources:
        primitive('vm', { meta: { 'remote-node': 'guest', ...meta } }) +
        primitive('app'),
      constraints:
        location('app', 'node1') + location('app', 'node2') + location('vm', 'node2'),
    });
  expect(fateOf(cluster({ 'target-role': 'Stopped' }), 'app')).toBe(
    'stopped on purpose: waiting for vm (vm is disabled)',
  );
  const lost = cluster();
  lost.settle('--node-down=node1');
  expect(fateOf(lost, 'vm')).toBe('down: node1 is offline');
  expect(fateOf(lost, 'app')).toBe('down: node1 is offline');
});

test('an opt-in cluster also needs a constraint for its fence device', () => {
  const wanted = (id: string, node: string) =>
    `<rsc_location id="${id}-${node}" rsc="${id}" node="${node}" score="0"/>`;
  const fate = (...more: string[]) => {
    const constraints = [wanted('backup', 'node1'), ...more].join('');
    const parameters = { pcmk_host_list: 'node1 node2' };
    const cluster = new Scheduler({
      options: { 'stonith-enabled': 'true', 'symmetric-cluster': 'false' },
      resources:
        primitive('fence', { type: 'fence_ipmilan', parameters }) + primitive('backup'),
      constraints,
    });
    return fateOf(cluster, 'backup');
  };
  expect(fate(wanted('backup', 'node2'))).toBe(
    'would not run again: its fence device would not work, as no constraint allows another node (symmetric-cluster=false)',
  );
  const fence = wanted('fence', 'node1') + wanted('fence', 'node2');
  expect(fate(fence, wanted('backup', 'node2'))).toBe('would run again: undefined');
  expect(fate(fence)).toMatch(/^meant for one node/);
});

test('of several primaries, one that is not promoted is a problem', () => {
  const operations =
    '<op id="replica" name="monitor" interval="10s"/><op id="primary" name="monitor" interval="11s" role="Promoted"/>';
  const problemsWith = (most: number) =>
    new Scheduler({
      nodes: 3,
      attributes: { 1: { 'master-galera': 100 }, 2: { 'master-galera': 100 } },
      resources: clone(
        'galera-clone',
        primitive('galera', { type: 'Stateful', operations }),
        {
          promotable: 'true',
          'promoted-max': most,
        },
      ),
    })
      .manager()
      .problems.map(({ what, why }) => `${what}: ${why}`);
  expect(problemsWith(3)).toEqual([
    'is not promoted on a node: the agent of galera does not allow its promotion on node3',
  ]);
  expect(problemsWith(2)).toEqual([]);
});

test('to let a node use a shared disk is not to fence it', () => {
  const fence = primitive('fence', {
    type: 'fence_scsi',
    meta: { provides: 'unfencing' },
    parameters: { pcmk_host_list: 'node1 node2' },
  });
  const options = { 'stonith-enabled': 'true' };
  const cluster = new Scheduler({ options, resources: primitive('fs') + fence });
  for (const node of ['node1', 'node2']) cluster.fail('fence', node);
  cluster.settle();
  const [{ status: fate }] = cluster.manager().services as [Service];
  expect(fate.command).toMatch(/--resource fence {3}# unfences /);
});

test('a service outside of its hours is stopped on purpose', () => {
  const cluster = new Scheduler({
    resources: primitive('report'),
    constraints: `<rsc_location id="hours" rsc="report"><rule id="past" score="-INFINITY">
      <date_expression id="date" operation="gt" start="2001-01-01"/></rule></rsc_location>`,
  });
  expect(fateOf(cluster, 'report')).toBe(
    'stopped on purpose: the constraint hours does not allow report at this time',
  );
});

test('a replica whose agent does not allow its promotion is named', () => {
  const scores = (...values: (string | number)[]) =>
    Object.fromEntries(values.map((value, i) => [i + 1, { 'master-db': value }]));
  const fateWith = (...values: (string | number)[]) => {
    const resources = clone('db-clone', primitive('db', { type: 'Stateful' }), {
      promotable: 'true',
    });
    return fateOf(new Scheduler({ attributes: scores(...values), resources }), 'db');
  };
  expect(fateWith(150, '-INFINITY')).toBe(
    'would not run again: the agent of db does not allow its promotion on node2',
  );
  expect(fateWith(-1000)).toBe(
    'not promoted: the agent of db does not allow its promotion on node1 and node2',
  );
  expect(fateWith(150, 100)).toBe('would run again: undefined');
});

test('a database that somebody has demoted is not promoted on purpose', () => {
  const meta = { promotable: 'true', 'target-role': 'Unpromoted' };
  const resources = clone('db-clone', primitive('db', { type: 'Stateful' }), meta);
  const attributes = { 1: { 'master-db': 100 }, 2: { 'master-db': 90 } };
  expect(fateOf(new Scheduler({ attributes, resources }), 'db')).toBe(
    'not promoted on purpose: db-clone is disabled',
  );
});

test('a forgotten ban keeps an address away from its database', () => {
  const cluster = new Scheduler({
    resources: primitive('db') + primitive('vip'),
    constraints: '<rsc_colocation id="with" rsc="vip" with-rsc="db" score="INFINITY"/>',
  });
  cluster.type('crm_resource --ban --resource vip --node node2');
  cluster.fail('db', 'node1');
  cluster.settle();
  expect(fateOf(cluster, 'vip')).toBe('down: a ban keeps vip away from node2');
});

test('a constraint for a template is one for its resources', () => {
  const cluster = new Scheduler({
    resources: `<template id="server" class="ocf" provider="pacemaker" type="Dummy"/>
      ${primitive('db', { meta: { 'target-role': 'Stopped' } })}<primitive id="web" template="server"/>`,
    constraints: '<rsc_order id="order" first="db" then="server"/>',
  });
  expect(fateOf(cluster, 'web')).toBe(
    'stopped on purpose: waiting for db (db is disabled)',
  );
});

test('what needs a service that is meant for one node is meant for it, too', () => {
  const cluster = new Scheduler({
    resources: primitive('db') + primitive('app'),
    constraints: `${location('db', 'node2')}
      <rsc_colocation id="with" rsc="app" with-rsc="db" score="INFINITY"/>`,
  });
  expect(fateOf(cluster, 'app')).toMatch(/^meant for one node: waiting for db/);
});

test('a node that is off or in standby is named, and not the constraint for another one', () => {
  const constraints = location('app', 'node2');
  const pinned = new Scheduler({ resources: primitive('app'), constraints });
  pinned.settle('--node-down=node1');
  expect(fateOf(pinned, 'app')).toBe('down: node1 is offline');
  const cluster = { nodes: 3, resources: primitive('app'), constraints };
  expect(
    fateOf(new Scheduler({ ...cluster, attributes: { 3: { standby: 'on' } } }), 'app'),
  ).toBe('would not run again: node3 is in standby');
  const witness = new Scheduler({ nodes: 3, resources: primitive('app') });
  witness.settle('--op-inject=app_monitor_0@node2=5', '--node-down=node3');
  expect(fateOf(witness, 'app')).toBe('would not run again: node3 is offline');
});

test('if one instance of a clone is blocked, the others have not failed', () => {
  const operations = '<op id="m" name="monitor" interval="10s" on-fail="block"/>';
  const resources = clone('all', primitive('fs', { operations }));
  const cluster = new Scheduler({ nodes: 3, resources });
  cluster.settle('--op-inject=fs_monitor_10000@node2=7');
  expect(fateOf(cluster, 'fs')).toMatch(/^blocked: fs has failed on node2 \(/);
});

test('what Pacemaker does not manage is not being stopped after a failure', () => {
  const cluster = new Scheduler({ resources: primitive('vip') });
  cluster.type('crm_attribute --node node1 --name maintenance --update true');
  cluster.settle('--op-inject=vip_monitor_10000@node1=1');
  expect(fateOf(cluster, 'vip')).toMatch(/^failing: vip has failed on node1 \(/);
  const defaults = { 'is-managed': 'false' };
  expect(fateOf(new Scheduler({ resources: primitive('vip'), defaults }), 'vip')).toBe(
    'down: Pacemaker does not manage any resource',
  );
});

test('where an agent refuses each action, also to look, nothing runs twice', () => {
  const refusals = ['node1', 'node2'].flatMap((node) => [
    `--op-inject=odd_monitor_0@${node}=6`,
    `--op-fail=odd_stop_0@${node}=6`,
  ]);
  const cluster = new Scheduler({ resources: primitive('odd') });
  cluster.settle(...refusals);
  // The crm_simulate of Pacemaker 2.1.5 counts a failed stop as 1, not as INFINITY.
  const { problems } = cluster.manager();
  expect(problems.filter(({ what }) => what !== 'keeps failing')).toEqual([]);
  expect(cluster.state().resources[0]?.active).toEqual([]);
  expect(fateOf(cluster, 'odd')).toMatch(/^blocked: odd has failed on node1 \(mon/);
});

test('clones restart with others unless they are interleaved, also by default', () => {
  const textsWith = (meta: Values, defaults?: Values) =>
    groupIntoMessages(
      new Scheduler({
        resources:
          clone('dlm-clone', primitive('dlm'), { interleave: 'true' }) +
          clone('fs-clone', primitive('fs'), meta),
        constraints: '<rsc_order id="order" first="dlm-clone" then="fs-clone"/>',
        defaults,
      }).manager().problems,
    ).map(({ text }) => text);
  const restart =
    'fs restarts on all nodes when a node comes back: its clone is not interleaved.';
  expect(textsWith({})).toEqual([restart]);
  expect(textsWith({ interleave: 'true' })).toEqual([]);
  expect(textsWith({}, { interleave: 'true' })).toEqual([]);
});

test('what waits for the promotion of a database in a bundle waits for its agent', () => {
  const cluster = new Scheduler({
    nodes: 1,
    resources: `<bundle id="box"><podman image="box" promoted-max="1"/><network control-port="3121"/>
      ${primitive('db', { type: 'Stateful' })}</bundle>${primitive('web')}`,
    constraints:
      '<rsc_order id="first" first="box" first-action="promote" then="web" then-action="start"/>',
  });
  expect(fateOf(cluster, 'web')).toBe(
    'down: waiting for db (the agent of db does not allow its promotion on node1)',
  );
  const score = `<node_state id="box-0"><transient_attributes id="box-0"><instance_attributes id="scores">
    <nvpair id="score" name="master-db" value="5"/></instance_attributes></transient_attributes></node_state>`;
  cluster.type(`cibadmin --modify --scope status --xml-text '${score}'`);
  expect(cluster.next()).toContain('Start web ( node1 )');
});

test('with promoted-max=0, a database is not promoted on purpose', () => {
  const meta = { promotable: 'true', 'promoted-max': 0 };
  const cluster = new Scheduler({
    nodes: 1,
    attributes: { 1: { 'master-db': 10 } },
    resources: clone('db-clone', primitive('db', { type: 'Stateful' }), meta),
  });
  expect(fateOf(cluster, 'db')).toBe('not promoted on purpose: db-clone is disabled');
  cluster.type(cluster.manager().services[0]?.status.command ?? '');
  expect(cluster.next()).toEqual([expect.stringMatching(/^Promote db/)]);
});

test('a database whose replica is offline is not meant for one node', () => {
  const cluster = new Scheduler({
    nodes: 3,
    attributes: { 1: { 'master-db': 10 } },
    resources: clone('db-clone', primitive('db', { type: 'Stateful' }), {
      promotable: 'true',
    }),
    constraints: location('db-clone', 'node3'),
  });
  cluster.settle('--node-fail=node2');
  expect(fateOf(cluster, 'db')).toBe('would not run again: node2 is offline');
  cluster.type(`cibadmin --delete --scope status --xml-text '<node_state id="2"/>'`);
  expect(fateOf(cluster, 'db')).toBe('would not run again: node2 is offline');
});

test('constraints can share a rule, and an ACL can name them', () => {
  const cluster = new Scheduler({
    resources: primitive('vip') + primitive('mail'),
    constraints: `<rsc_location id="first" rsc="vip"><rule id="ping" score="-INFINITY">
        <expression id="none" attribute="pingd" operation="not_defined"/></rule></rsc_location>
      <rsc_location id="second" rsc="mail"><rule id-ref="ping"/></rsc_location>`,
  });
  const acls =
    '<acls><acl_role id="role"><acl_permission id="may" kind="write" reference="second"/></acl_role></acls>';
  cluster.type(`cibadmin --create --scope configuration --xml-text '${acls}'`);
  cluster.type('crm_attribute --lifetime reboot --node node1 --name pingd --update 1');
  cluster.settle();
  for (const name of ['vip', 'mail'])
    expect(fateOf(cluster, name)).toBe(
      `would not run again: the node attribute pingd keeps ${name} away`,
    );
});

test('constraints can share a set of resources', () => {
  const cluster = new Scheduler({
    resources: primitive('vip'),
    constraints: `<rsc_location id="first" node="node1" score="-INFINITY">
        <resource_set id="all"><resource_ref id="vip"/></resource_set></rsc_location>
      <rsc_location id="second" node="node2" score="-INFINITY"><resource_set id-ref="all"/></rsc_location>`,
  });
  expect(fateOf(cluster, 'vip')).toMatch(
    /^down: the constraint first keeps .*from node1/,
  );
});

test('a cluster without any option needs a fence device', () => {
  const cluster = new Scheduler({ resources: '' });
  cluster.type(`cibadmin --replace --scope crm_config --xml-text '<crm_config/>'`);
  cluster.type(
    `cibadmin --create --scope resources --xml-text '${primitive('default')}'`,
  );
  expect(fateOf(cluster, 'default')).toBe('down: there is no fence device');
});

test('other programs get capacities, tickets and the reason why a resource is not managed', () => {
  const cluster = new Scheduler({
    options: { 'placement-strategy': 'utilization' },
    capacity: { memory: 64 },
    resources: primitive('db', { needs: { memory: 48 }, meta: { 'is-managed': 'no' } }),
    constraints: '<rsc_ticket id="needs" rsc="db" ticket="site"/>',
  });
  expect(cluster.state()).toMatchObject({
    nodes: [{ capacity: { memory: 64 } }, { capacity: { memory: 64 } }],
    resources: [
      {
        load: { memory: 48 },
        needs: [{ ticket: 'site' }],
        unmanagedBy: { name: 'db' },
      },
    ],
  });
});
