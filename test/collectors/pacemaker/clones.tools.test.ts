import { expect, test } from 'vitest';
import { explainObstacleWithNextStep } from '../../../exporter/collectors/pacemaker/causes.ts';
import { expectedStatus, formatIdentity } from './assess.ts';
import { clone, primitive, Scheduler } from './scheduler.ts';

// Checks the causes for clones and bundles, and some rare causes, with the real scheduler.

const ban = (id: string, node: string, role = 'Started') =>
  `<rsc_location id="cli-ban-${id}-on-${node}" rsc="${id}" role="${role}" node="${node}" score="-INFINITY"/>`;
const bundle = (options: string, content = '') =>
  `<bundle id="box"><podman image="box" ${options}/><network control-port="3121"/>${content}</bundle>`;
const database = primitive('db', { type: 'Stateful' });

test('a bundle can fail over unless it is banned from the other node', () => {
  const resources = bundle('replicas="1"', primitive('web'));
  expect(new Scheduler({ resources }).getStatus('box')).toMatchObject(
    expectedStatus('ready'),
  );
  const cluster = new Scheduler({ resources, constraints: ban('box', 'node2') });
  expect(cluster.getStatus('box')).toMatchObject({
    ...expectedStatus('notReady', { kind: 'ban', name: 'box', nodes: ['node2'] }),
    command: 'crm_resource --clear --resource box',
  });
});

test('a stopped bundle without a primitive also has a cause', () => {
  const constraints = ban('box', 'node1') + ban('box', 'node2');
  const cluster = new Scheduler({ resources: bundle('replicas="1"'), constraints });
  expect(cluster.getStatus('box')).toMatchObject({
    ...expectedStatus('stopped', {
      kind: 'ban',
      name: 'box',
      nodes: ['node1', 'node2'],
    }),
    command: 'crm_resource --clear --resource box   # starts box on node1',
  });
});

test('a database in a bundle can fail over only if its replica may be promoted', () => {
  const meta = { 'container-attribute-target': 'host' };
  const content = primitive('db', { type: 'Stateful', meta });
  const withScore = (score: number) =>
    new Scheduler({
      resources: bundle('replicas="2" promoted-max="1"', content),
      attributes: { 1: { 'master-db': 10 }, 2: { 'master-db': score } },
    });
  expect(withScore(5).getStatus('box')).toMatchObject(expectedStatus('ready'));
  expect(withScore(-1).getStatus('box')).toMatchObject(
    expectedStatus('notReady', { kind: 'unfit', name: 'db', nodes: ['node2'] }),
  );
});

test('a clone cannot fail over if a resource that it depends on cannot', () => {
  const cluster = new Scheduler({
    resources: primitive('nfs') + clone('web-clone', primitive('web')),
    constraints: `${ban('nfs', 'node2')}<rsc_order id="order" first="nfs" then="web-clone"/>`,
  });
  expect(cluster.listNextActions('--node-fail=node1')).toContainEqual(
    expect.stringMatching(/^Stop web:\d \( node2 \)/),
  );
  expect(cluster.getStatus('web')).toMatchObject(
    expectedStatus('notReady', {
      kind: 'ban',
      name: 'nfs',
      nodes: ['node2'],
      waitsFor: 'nfs',
    }),
  );
});

test('each instance of a globally unique clone has its own promotion score', () => {
  // No other instance can stand in for db:0, so node2 needs room for it.
  const meta = {
    promotable: 'true',
    'globally-unique': 'true',
    'clone-node-max': '2',
    'promoted-max': '2',
    'promoted-node-max': '2',
  };
  const withScore = (score: number) =>
    new Scheduler({
      resources: clone('db-clone', database, meta),
      attributes: { 1: { 'master-db:0': 10 }, 2: { 'master-db:0': score } },
    });
  expect(withScore(5).getStatus('db')).toMatchObject(expectedStatus('ready'));
  expect(withScore(-1).getStatus('db')).toMatchObject(
    expectedStatus('notReady', { kind: 'unfit', name: 'db', nodes: ['node2'] }),
  );
});

/** Lets a monitor and the following stop fail on node2, and lists what could not fail over from node1. */
function listNotReadyAfterFailedStop(
  cluster: Scheduler,
  id: string,
  intervalMs: number,
): string[] {
  cluster.settle(
    `--op-inject=${id}_monitor_${intervalMs}@node2=1`,
    `--op-fail=${id}_stop_0@node2=1`,
  );
  return cluster.findFailoverBlockers('node1').flatMap(({ resources }) => resources);
}

test('nothing fails over to an instance, a replica or a container whose stop has failed', () => {
  const web = new Scheduler({ resources: clone('web-clone', primitive('web')) });
  expect(listNotReadyAfterFailedStop(web, 'web', 10_000)).toEqual(['web']);
  const db = new Scheduler({
    resources: clone('db-clone', database, { promotable: 'true' }),
    attributes: { 1: { 'master-db': 10 }, 2: { 'master-db': 5 } },
  });
  expect(listNotReadyAfterFailedStop(db, 'db', 10_000)).toEqual(['db']);
  const box = new Scheduler({
    resources: bundle('replicas="2"').replace(
      'control-port="3121"',
      'ip-range-start="192.0.2.1"',
    ),
  });
  expect(listNotReadyAfterFailedStop(box, 'box-podman-1', 60_000)).toEqual(['box']);
});

test('two fixes that are both needed are combined into one command', () => {
  const cluster = new Scheduler({
    nodes: 1,
    resources: primitive('web'),
    constraints: ban('web', 'node1'),
    attributes: { 1: { standby: 'on' } },
  });
  const command =
    'crm_standby --node node1 --delete && crm_resource --clear --resource web   # starts web on node1';
  expect(cluster.getStatus('web')).toMatchObject({
    text: 'on no online node',
    cause: 'node1 is in standby, and web is banned from node1',
    command,
  });
  cluster.runCommand(command);
  expect(cluster.listNextActions()).toEqual(['Start web ( node1 )']);
});

test('a missing ticket is intentional only if another site holds it', () => {
  const withOwner = (owner: string) =>
    new Scheduler({
      resources: primitive('web'),
      constraints: '<rsc_ticket id="needs" rsc="web" ticket="site"/>',
      tickets: `<ticket_state id="site" granted="false" owner="${owner}"/>`,
    });
  expect(withOwner('1234').getStatus('web')).toMatchObject(
    expectedStatus('stoppedIntentionally', { kind: 'ticket', name: 'site' }),
  );
  expect(withOwner('-1').getStatus('web')).toMatchObject(
    expectedStatus('stopped', { kind: 'ticketLost', name: 'site' }),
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
])(
  'the suggested command shows the shared setting if %s',
  (cause, resources, defaults) => {
    const cluster = new Scheduler({ nodes: 1, resources, defaults });
    const { disabledBy } = cluster.readState().resources[0] ?? {};
    const { text, command } = explainObstacleWithNextStep(
      disabledBy ?? { kind: 'noNode' },
    );
    expect(text).toBe(cause);
    expect(cluster.runCommand(command)).toMatch(/name="target-role" value="Stopped"/);
    expect(cluster.listNextActions()).toEqual([]);
  },
);

test('a resource is down while its only node shuts down', () => {
  const cluster = new Scheduler({
    options: { 'stonith-enabled': 'true' },
    resources: primitive('web') + primitive('sbd', { type: 'fence_sbd' }),
    constraints: '<rsc_location id="only" rsc="web" node="node2" score="-INFINITY"/>',
  });
  cluster.runCommand(
    'crm_attribute --lifetime reboot --node node1 --name shutdown --update 1',
  );
  const leaving = '<node_state id="1" expected="down"/>';
  cluster.runCommand(`cibadmin --modify --scope status --xml-text '${leaving}'`);
  cluster.settle();
  expect(cluster.getStatus('web')).toMatchObject(
    expectedStatus('stopped', { kind: 'shutdown', nodes: ['node1'] }),
  );
});

test('a resource that waits for a pending node is down, not starting', () => {
  const cluster = new Scheduler({
    options: { 'stonith-enabled': 'true' },
    resources: primitive('sbd', { type: 'fence_sbd' }),
  });
  const pending = '<node_state id="2" uname="node2" in_ccm="true" crmd="offline"/>';
  cluster.runCommand(`cibadmin --replace --scope status --xml-text '${pending}'`);
  cluster.runCommand(
    `cibadmin --create --scope resources --xml-text '${primitive('web')}'`,
  );
  cluster.settle();
  expect(cluster.getStatus('web')).toMatchObject(
    expectedStatus('stopped', {
      kind: 'offline',
      nodes: ['node2'],
      pendingNodes: ['node2'],
    }),
  );
});

test('a database is degraded if the node that it prefers as its primary cannot start it', () => {
  const cluster = new Scheduler({
    resources: clone('db-clone', database, { promotable: 'true' }),
    attributes: { 1: { 'master-db': 10 }, 2: { 'master-db': 5 } },
  });
  cluster.exceedFailCount('db', 'node1');
  cluster.settle();
  expect(cluster.assess().problems.map(formatIdentity)).toContain(
    'PacemakerCloneDegraded/stopped db node1',
  );
});

test('a database is degraded if Pacemaker would fill the gap by moving the instance of its primary', () => {
  const cluster = new Scheduler({
    nodes: 3,
    resources: clone('db-clone', database, { promotable: 'true' }),
    constraints:
      '<rsc_location id="move" rsc="db-clone" role="Promoted" node="node3" score="INFINITY"/>',
    attributes: {
      1: { 'master-db': 1000 },
      2: { 'master-db': 999 },
      3: { 'master-db': 998 },
    },
  });
  cluster.exceedFailCount('db', 'node1');
  cluster.settle();
  expect(cluster.assess().problems.map(formatIdentity)).toContain(
    'PacemakerCloneDegraded/stopped db node1',
  );
});

test('a lost instance stays reported while the only other one is about to stop', () => {
  const cluster = new Scheduler({ resources: clone('web-clone', primitive('web')) });
  cluster.exceedFailCount('web', 'node1');
  cluster.settle();
  cluster.runCommand('crm_standby --node node2 --update on');
  expect(cluster.assess().problems.map(formatIdentity)).toContain(
    'PacemakerCloneDegraded/stopped web node1',
  );
});

test('a lost instance stays reported while another one is about to be promoted', () => {
  const cluster = new Scheduler({
    nodes: 3,
    resources: clone('db-clone', database, { promotable: 'true' }),
    attributes: { 1: { 'master-db': 30 }, 2: { 'master-db': 20 } },
    constraints:
      ban('db-clone', 'node1', 'Promoted') + ban('db-clone', 'node2', 'Promoted'),
  });
  cluster.exceedFailCount('db', 'node3');
  cluster.settle();
  cluster.runCommand('crm_resource --clear --resource db-clone');
  expect(
    cluster
      .assess()
      .problems.map(formatIdentity)
      .filter((each) => each.includes(' db')),
  ).toEqual([
    'PacemakerCloneDegraded/stopped db node3',
    'PacemakerResourceStarting/starting db',
  ]);
});

test.each([
  ['demote', 2],
  ['demote', 3],
  ['stop', 3],
])(
  'a lost instance stays reported while a pending %s is all that is known of the primary, with %i nodes',
  (task, nodes) => {
    const cluster = new Scheduler({
      nodes,
      resources: clone('db-clone', database, { promotable: 'true' }),
      attributes: {
        1: { 'master-db': 30 },
        2: { 'master-db': 20 },
        3: { 'master-db': 10 },
      },
    });
    cluster.exceedFailCount('db', 'node1');
    cluster.settle();
    // The pending operation overwrites the last result, and the monitor has been cancelled.
    const key = '8:2:0:513901e5-c260-415c-8d0e-e136ca78f83b';
    const history = `<lrm id="2"><lrm_resources><lrm_resource id="db" class="ocf" provider="pacemaker" type="Stateful">
    <lrm_rsc_op id="db_last_0" operation_key="db_${task}_0" operation="${task}" transition-key="${key}" transition-magic="-1:193;${key}"
      on_node="node2" call-id="-1" rc-code="193" op-status="-1" interval="0"/></lrm_resource></lrm_resources></lrm>`;
    cluster.runCommand(
      `cibadmin --replace --xpath '//lrm[@id="2"]' --xml-text '${history}'`,
    );
    expect(
      cluster
        .assess()
        .problems.map(formatIdentity)
        .filter((each) => each.includes('Degraded')),
    ).toEqual(['PacemakerCloneDegraded/stopped db node1']);
  },
);

test('a clone is not degraded once a spare node has taken over its instance', () => {
  const cluster = new Scheduler({
    nodes: 3,
    resources: clone('web-clone', primitive('web'), { 'clone-max': 2 }),
    constraints: '<rsc_location id="prefer" rsc="web-clone" node="node1" score="100"/>',
  });
  cluster.exceedFailCount('web', 'node1');
  cluster.settle();
  expect(cluster.assess().problems.map(formatIdentity).join()).not.toContain(
    'Degraded',
  );
});
