import { expect, test } from 'vitest';
import { expectedStatus, formatIdentity } from './assess.ts';
import { type Attributes, clone, group, primitive, Scheduler } from './scheduler.ts';

// Runs configurations that users have described through Pacemaker's real scheduler, and
// checks the status that the exporter reports for them.

const avoid = (id: string, node: string) =>
  `<rsc_location id="not-${id}-${node}" rsc="${id}" node="${node}" score="-INFINITY"/>`;
const antiColocate = (one: string, other: string) =>
  `<rsc_colocation id="${one}-${other}" rsc="${one}" with-rsc="${other}" score="-INFINITY"/>`;
const standby = { 2: { standby: 'on' } };

test('a test database that yields its node to production is stopped intentionally', () => {
  const database = clone('PRD-clone', primitive('PRD', { type: 'Stateful' }), {
    promotable: 'true',
  });
  const cluster = new Scheduler({
    attributes: { 1: { 'master-PRD': 100 }, 2: { 'master-PRD': 150 } },
    resources: database + primitive('vip') + primitive('TST') + primitive('web'),
    constraints: `${avoid('TST', 'node1')}${antiColocate('TST', 'vip')}
      <rsc_colocation id="with" rsc="vip" with-rsc="PRD-clone" with-rsc-role="Promoted" score="INFINITY"/>
      <rsc_location id="taken-over" rsc="PRD-clone" role="Promoted" node="node1" score="-INFINITY"/>
      <rsc_order id="order" first="TST" then="web"/>`,
  });
  expect(cluster.getStatus('TST')).toMatchObject(
    expectedStatus('stoppedIntentionally', {
      kind: 'rival',
      name: 'TST',
      detail: 'vip',
    }),
  );
  expect(cluster.getStatus('web')).toMatchObject(
    expectedStatus('stoppedIntentionally', {
      kind: 'rival',
      name: 'TST',
      detail: 'vip',
      waitsFor: 'TST',
    }),
  );
});

test('an anti-colocated resource is stopped intentionally while the other node is in standby', () => {
  const resources = primitive('ASCS', { meta: { priority: 10 } }) + primitive('ERS');
  const constraints = antiColocate('ERS', 'ASCS');
  const cluster = new Scheduler({ attributes: standby, resources, constraints });
  expect(cluster.getStatus('ERS')).toMatchObject(
    expectedStatus('stoppedIntentionally', {
      kind: 'rival',
      name: 'ERS',
      detail: 'ASCS',
    }),
  );
});

test('an anti-colocated resource is down if it has failed on the other node, or is banned from it', () => {
  const resources = primitive('ASCS', { meta: { priority: 10 } }) + primitive('ERS');
  const constraints = avoid('ASCS', 'node2') + antiColocate('ERS', 'ASCS');
  const failed = new Scheduler({ resources, constraints });
  failed.exceedFailCount('ERS', 'node2');
  failed.settle();
  expect(failed.getStatus('ERS')).toMatchObject(
    expectedStatus('stopped', { kind: 'failed', name: 'ERS', nodes: ['node2'] }),
  );
  const banned = new Scheduler({ resources, constraints });
  banned.runCommand('crm_resource --ban --resource ERS --node node2');
  banned.settle();
  expect(banned.getStatus('ERS')).toMatchObject(
    expectedStatus('stopped', { kind: 'ban', name: 'ERS', nodes: ['node2'] }),
  );
});

test('a resource for which no node has capacity left is stopped intentionally', () => {
  const cluster = new Scheduler({
    options: { 'placement-strategy': 'utilization' },
    capacity: { memory: 64 },
    attributes: standby,
    resources:
      primitive('HANA', { utilization: { memory: 48 }, meta: { priority: 10 } }) +
      primitive('TST', { utilization: { memory: 32 } }),
  });
  expect(cluster.getStatus('TST')).toMatchObject(
    expectedStatus('stoppedIntentionally', { kind: 'full' }),
  );
  cluster.runCommand('crm_standby --node node2 --delete');
  cluster.settle();
  expect(cluster.getStatus('TST')).toMatchObject(
    expectedStatus('notReady', { kind: 'full' }),
  );
});

test("a rule on Azure's health attribute makes a node unhealthy", () => {
  const cluster = new Scheduler({
    options: { 'node-health-strategy': 'custom' },
    attributes: { 1: { '#health-azure': 0 }, 2: { '#health-azure': -1_000_000 } },
    resources: group('web', primitive('vip'), primitive('nginx')),
    constraints: `<rsc_location id="health" rsc-pattern="!health-.*"><rule id="health-rule" score-attribute="#health-azure">
      <expression id="e" attribute="#uname" operation="defined"/></rule></rsc_location>`,
  });
  expect(cluster.getStatus('web')).toMatchObject(
    expectedStatus('notReady', { kind: 'unhealthy', nodes: ['node2'] }),
  );
});

test('a rule pins a resource only if the operator, and not an agent, sets the attribute', () => {
  const cluster = new Scheduler({
    attributes: { 1: { site: 'one' }, 2: { site: 'two' } },
    resources: primitive('vip') + primitive('backup'),
    constraints: `<rsc_location id="connected" rsc="vip"><rule id="ping-rule" score="-INFINITY" boolean-op="or">
        <expression id="less" attribute="pingd" operation="lt" value="1" type="number"/>
        <expression id="none" attribute="pingd" operation="not_defined"/></rule></rsc_location>
      <rsc_location id="local" rsc="backup"><rule id="site-rule" score="-INFINITY">
        <expression id="site" attribute="site" operation="ne" value="one"/></rule></rsc_location>`,
  });
  cluster.runCommand(
    'crm_attribute --lifetime reboot --node node1 --name pingd --update 1',
  );
  cluster.settle();
  expect(cluster.getStatus('vip')).toMatchObject(
    expectedStatus('notReady', { kind: 'attribute', name: 'vip', detail: 'pingd' }),
  );
  expect(cluster.getStatus('backup')).toMatchObject({
    ...expectedStatus('pinned'),
    cause: expect.stringMatching(/local/),
  });
});

test('a resource on a guest node waits for the virtual machine', () => {
  const cluster = (meta = {}) =>
    new Scheduler({
      resources:
        primitive('vm', { meta: { 'remote-node': 'guest', ...meta } }) +
        primitive('app'),
      constraints: avoid('app', 'node1') + avoid('app', 'node2') + avoid('vm', 'node2'),
    });
  expect(cluster({ 'target-role': 'Stopped' }).getStatus('app')).toMatchObject(
    expectedStatus('stoppedIntentionally', {
      kind: 'disabled',
      name: 'vm',
      waitsFor: 'vm',
    }),
  );
  const lost = cluster();
  lost.settle('--node-down=node1');
  expect(lost.getStatus('vm')).toMatchObject(
    expectedStatus('stopped', { kind: 'offline', nodes: ['node1'] }),
  );
  expect(lost.getStatus('app')).toMatchObject(
    expectedStatus('stopped', { kind: 'offline', nodes: ['node1'] }),
  );
});

test('an opt-in cluster also needs location constraints for its fence device', () => {
  const wanted = (id: string, node: string) =>
    `<rsc_location id="${id}-${node}" rsc="${id}" node="${node}" score="0"/>`;
  const getBackupStatus = (...more: string[]) => {
    const constraints = [wanted('backup', 'node1'), ...more].join('');
    const parameters = { pcmk_host_list: 'node1 node2' };
    const cluster = new Scheduler({
      options: { 'stonith-enabled': 'true', 'symmetric-cluster': 'false' },
      resources:
        primitive('fence', { type: 'fence_ipmilan', parameters }) + primitive('backup'),
      constraints,
    });
    return cluster.getStatus('backup');
  };
  expect(getBackupStatus(wanted('backup', 'node2'))).toMatchObject(
    expectedStatus('notReady', { kind: 'optIn', device: 'fence' }),
  );
  const fence = wanted('fence', 'node1') + wanted('fence', 'node2');
  expect(getBackupStatus(fence, wanted('backup', 'node2'))).toMatchObject(
    expectedStatus('ready'),
  );
  expect(getBackupStatus(fence)).toMatchObject(
    expectedStatus('pinned', { kind: 'optIn' }),
  );
});

test('an unpromoted instance is reported while fewer than promoted-max are promoted', () => {
  const operations =
    '<op id="replica" name="monitor" interval="10s"/><op id="primary" name="monitor" interval="11s" role="Promoted"/>';
  const listProblems = (promotedMax: number) =>
    new Scheduler({
      nodes: 3,
      attributes: { 1: { 'master-galera': 100 }, 2: { 'master-galera': 100 } },
      resources: clone(
        'galera-clone',
        primitive('galera', { type: 'Stateful', operations }),
        {
          promotable: 'true',
          'promoted-max': promotedMax,
        },
      ),
    })
      .assess()
      .problems.map(formatIdentity);
  expect(listProblems(3)).toEqual(['PacemakerCloneDegraded/unpromoted galera node3']);
  expect(listProblems(2)).toEqual([]);
});

test('the effects of a fix distinguish unfencing from fencing', () => {
  const fence = primitive('fence', {
    type: 'fence_scsi',
    meta: { provides: 'unfencing' },
    parameters: { pcmk_host_list: 'node1 node2' },
  });
  const options = { 'stonith-enabled': 'true' };
  const cluster = new Scheduler({ options, resources: primitive('fs') + fence });
  for (const node of ['node1', 'node2']) cluster.exceedFailCount('fence', node);
  cluster.settle();
  expect(cluster.getStatus('fs')?.command).toMatch(
    /--resource fence" only retries, and unfences /,
  );
});

test('a resource outside its time-based rule is stopped intentionally', () => {
  const cluster = new Scheduler({
    resources: primitive('report'),
    constraints: `<rsc_location id="hours" rsc="report"><rule id="past" score="-INFINITY">
      <date_expression id="date" operation="gt" start="2001-01-01"/></rule></rsc_location>`,
  });
  expect(cluster.getStatus('report')).toMatchObject(
    expectedStatus('stoppedIntentionally', {
      kind: 'schedule',
      name: 'report',
      detail: 'hours',
    }),
  );
});

test('the status names a replica whose agent does not allow promotion', () => {
  const scores = (...values: (string | number)[]) =>
    Object.fromEntries(values.map((value, i) => [i + 1, { 'master-db': value }]));
  const getStatusWithScores = (...values: (string | number)[]) => {
    const resources = clone('db-clone', primitive('db', { type: 'Stateful' }), {
      promotable: 'true',
    });
    return new Scheduler({ attributes: scores(...values), resources }).getStatus('db');
  };
  expect(getStatusWithScores(150, '-INFINITY')).toMatchObject(
    expectedStatus('notReady', { kind: 'unfit', name: 'db', nodes: ['node2'] }),
  );
  expect(getStatusWithScores(-1000)).toMatchObject(
    expectedStatus('unpromoted', {
      kind: 'unfit',
      name: 'db',
      nodes: ['node1', 'node2'],
    }),
  );
  expect(getStatusWithScores(150, 100)).toMatchObject(expectedStatus('ready'));
});

test('a database with target-role=Unpromoted is unpromoted intentionally', () => {
  const meta = { promotable: 'true', 'target-role': 'Unpromoted' };
  const resources = clone('db-clone', primitive('db', { type: 'Stateful' }), meta);
  const attributes = { 1: { 'master-db': 100 }, 2: { 'master-db': 90 } };
  expect(new Scheduler({ attributes, resources }).getStatus('db')).toMatchObject(
    expectedStatus('unpromotedIntentionally', { kind: 'disabled', name: 'db-clone' }),
  );
});

test('a leftover ban is the cause when an IP address cannot follow its database', () => {
  const cluster = new Scheduler({
    resources: primitive('db') + primitive('vip'),
    constraints: '<rsc_colocation id="with" rsc="vip" with-rsc="db" score="INFINITY"/>',
  });
  cluster.runCommand('crm_resource --ban --resource vip --node node2');
  cluster.exceedFailCount('db', 'node1');
  cluster.settle();
  expect(cluster.getStatus('vip')).toMatchObject(
    expectedStatus('stopped', { kind: 'ban', name: 'vip', nodes: ['node2'] }),
  );
});

test('a constraint on a template applies to the resources that use it', () => {
  const cluster = new Scheduler({
    resources: `<template id="server" class="ocf" provider="pacemaker" type="Dummy"/>
      ${primitive('db', { meta: { 'target-role': 'Stopped' } })}<primitive id="web" template="server"/>`,
    constraints: '<rsc_order id="order" first="db" then="server"/>',
  });
  expect(cluster.getStatus('web')).toMatchObject(
    expectedStatus('stoppedIntentionally', {
      kind: 'disabled',
      name: 'db',
      waitsFor: 'db',
    }),
  );
});

test('a resource that is colocated with a pinned resource is pinned too', () => {
  const cluster = new Scheduler({
    resources: primitive('db') + primitive('app'),
    constraints: `${avoid('db', 'node2')}
      <rsc_colocation id="with" rsc="app" with-rsc="db" score="INFINITY"/>`,
  });
  expect(cluster.getStatus('app')).toMatchObject({
    ...expectedStatus('pinned'),
    cause: expect.stringMatching(/^waiting for db/),
  });
});

test('a node that is offline or in standby is named instead of a constraint on another node', () => {
  const constraints = avoid('app', 'node2');
  const pinned = new Scheduler({ resources: primitive('app'), constraints });
  pinned.settle('--node-down=node1');
  expect(pinned.getStatus('app')).toMatchObject(
    expectedStatus('stopped', { kind: 'offline', nodes: ['node1'] }),
  );
  const cluster = { nodes: 3, resources: primitive('app'), constraints };
  expect(
    new Scheduler({ ...cluster, attributes: { 3: { standby: 'on' } } }).getStatus(
      'app',
    ),
  ).toMatchObject(expectedStatus('notReady', { kind: 'standby', nodes: ['node3'] }));
  const witness = new Scheduler({ nodes: 3, resources: primitive('app') });
  witness.settle('--op-inject=app_monitor_0@node2=5', '--node-down=node3');
  expect(witness.getStatus('app')).toMatchObject(
    expectedStatus('notReady', { kind: 'offline', nodes: ['node3'] }),
  );
});

test('one blocked clone instance does not make the other instances count as failed', () => {
  const operations = '<op id="m" name="monitor" interval="10s" on-fail="block"/>';
  const resources = clone('all', primitive('fs', { operations }));
  const cluster = new Scheduler({ nodes: 3, resources });
  cluster.settle('--op-inject=fs_monitor_10000@node2=7');
  expect(cluster.getStatus('fs')).toMatchObject({
    ...expectedStatus('blocked'),
    cause: expect.stringMatching(
      /^on-fail=block forbids a recovery after fs failed on node2 \(/,
    ),
  });
});

test('an unmanaged resource is reported as failed or down, not as moving', () => {
  const cluster = new Scheduler({ resources: primitive('vip') });
  cluster.runCommand('crm_attribute --node node1 --name maintenance --update true');
  cluster.settle('--op-inject=vip_monitor_10000@node1=1');
  expect(cluster.getStatus('vip')).toMatchObject({
    ...expectedStatus('failed'),
    cause: expect.stringMatching(
      /^node1 is in maintenance, and vip failed on node1 \(/,
    ),
  });
  const defaults = { 'is-managed': 'false' };
  expect(
    new Scheduler({ resources: primitive('vip'), defaults }).getStatus('vip'),
  ).toMatchObject(expectedStatus('stopped', { kind: 'unmanaged' }));
});

test('a resource whose probes and stops fail on all nodes is not a duplicate', () => {
  const refusals = ['node1', 'node2'].flatMap((node) => [
    `--op-inject=odd_monitor_0@${node}=6`,
    `--op-fail=odd_stop_0@${node}=6`,
  ]);
  const cluster = new Scheduler({ resources: primitive('odd') });
  cluster.settle(...refusals);

  const { problems } = cluster.assess();
  expect(problems.map(formatIdentity)).toEqual(['PacemakerResourceDown/blocked odd']);
  expect(cluster.readState().resources[0]?.active).toEqual([]);
  expect(cluster.getStatus('odd')).toMatchObject({
    ...expectedStatus('blocked'),
    // Which failure is the latest depends on when the second changes. Pacemaker 3 capitalizes.
    cause: expect.stringMatching(
      /^odd failed on node[12] \((monitor|stop): [Nn]ot conf/,
    ),
  });
});

test('a dependent clone is reported unless it is interleaved, directly or by default', () => {
  const listProblems = (meta: Attributes, defaults?: Attributes) =>
    new Scheduler({
      resources:
        clone('dlm-clone', primitive('dlm'), { interleave: 'true' }) +
        clone('fs-clone', primitive('fs'), meta),
      constraints: '<rsc_order id="order" first="dlm-clone" then="fs-clone"/>',
      defaults,
    })
      .assess()
      .problems.map(formatIdentity);

  expect(listProblems({})).toEqual(['PacemakerCloneNotInterleaved fs']);
  expect(listProblems({ interleave: 'true' })).toEqual([]);
  expect(listProblems({}, { interleave: 'true' })).toEqual([]);
});

test('a resource that waits for a promotion in a bundle names the agent as the cause', () => {
  const cluster = new Scheduler({
    nodes: 1,
    resources: `<bundle id="box"><podman image="box" promoted-max="1"/><network control-port="3121"/>
      ${primitive('db', { type: 'Stateful' })}</bundle>${primitive('web')}`,
    constraints:
      '<rsc_order id="first" first="box" first-action="promote" then="web" then-action="start"/>',
  });
  expect(cluster.getStatus('web')).toMatchObject(
    expectedStatus('stopped', {
      kind: 'unfit',
      name: 'db',
      nodes: ['node1'],
      waitsFor: 'db',
    }),
  );
  const score = `<node_state id="box-0"><transient_attributes id="box-0"><instance_attributes id="scores">
    <nvpair id="score" name="master-db" value="5"/></instance_attributes></transient_attributes></node_state>`;
  cluster.runCommand(`cibadmin --modify --scope status --xml-text '${score}'`);
  expect(cluster.listNextActions()).toContain('Start web ( node1 )');
});

test('a database with promoted-max=0 is unpromoted intentionally', () => {
  const meta = { promotable: 'true', 'promoted-max': 0 };
  const cluster = new Scheduler({
    nodes: 1,
    attributes: { 1: { 'master-db': 10 } },
    resources: clone('db-clone', primitive('db', { type: 'Stateful' }), meta),
  });
  expect(cluster.getStatus('db')).toMatchObject(
    expectedStatus('unpromotedIntentionally', { kind: 'disabled', name: 'db-clone' }),
  );
  const command = cluster.assess().services[0]?.status.command ?? '';
  expect(command).toMatch(/^cibadmin --query /);
  // It fails unless it finds the element.
  cluster.runCommand(command);
});

test('a database whose replica is offline is not pinned', () => {
  const cluster = new Scheduler({
    nodes: 3,
    attributes: { 1: { 'master-db': 10 } },
    resources: clone('db-clone', primitive('db', { type: 'Stateful' }), {
      promotable: 'true',
    }),
    constraints: avoid('db-clone', 'node3'),
  });
  cluster.settle('--node-fail=node2');
  expect(cluster.getStatus('db')).toMatchObject(
    expectedStatus('notReady', { kind: 'offline', nodes: ['node2'] }),
  );
  cluster.runCommand(
    `cibadmin --delete --scope status --xml-text '<node_state id="2"/>'`,
  );
  expect(cluster.getStatus('db')).toMatchObject(
    expectedStatus('notReady', { kind: 'offline', nodes: ['node2'] }),
  );
});

test('the simulation handles constraints that share a rule, or that an ACL refers to', () => {
  const cluster = new Scheduler({
    resources: primitive('vip') + primitive('mail'),
    constraints: `<rsc_location id="first" rsc="vip"><rule id="ping" score="-INFINITY">
        <expression id="none" attribute="pingd" operation="not_defined"/></rule></rsc_location>
      <rsc_location id="second" rsc="mail"><rule id-ref="ping"/></rsc_location>`,
  });
  const acls =
    '<acls><acl_role id="role"><acl_permission id="may" kind="write" reference="second"/></acl_role></acls>';
  cluster.runCommand(`cibadmin --create --scope configuration --xml-text '${acls}'`);
  cluster.runCommand(
    'crm_attribute --lifetime reboot --node node1 --name pingd --update 1',
  );
  cluster.settle();
  for (const name of ['vip', 'mail'])
    expect(cluster.getStatus(name)).toMatchObject(
      expectedStatus('notReady', { kind: 'attribute', name, detail: 'pingd' }),
    );
});

test('the simulation handles constraints that share a resource set', () => {
  const cluster = new Scheduler({
    resources: primitive('vip'),
    constraints: `<rsc_location id="first" node="node1" score="-INFINITY">
        <resource_set id="all"><resource_ref id="vip"/></resource_set></rsc_location>
      <rsc_location id="second" node="node2" score="-INFINITY"><resource_set id-ref="all"/></rsc_location>`,
  });
  expect(cluster.getStatus('vip')).toMatchObject({
    ...expectedStatus('stopped'),
    cause: expect.stringMatching(/^constraint first keeps .*off node1/),
  });
});

test('a cluster without any options needs a fence device', () => {
  const cluster = new Scheduler({ resources: '' });
  cluster.runCommand(
    `cibadmin --replace --scope crm_config --xml-text '<crm_config/>'`,
  );
  cluster.runCommand(
    `cibadmin --create --scope resources --xml-text '${primitive('default')}'`,
  );
  expect(cluster.getStatus('default')).toMatchObject(
    expectedStatus('stopped', { kind: 'noDevice' }),
  );
});
