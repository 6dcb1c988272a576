import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { tempDir } from '../../support/temp-dir.ts';
import { findStatus, formatIdentity } from './assess.ts';
import { type Attributes, clone, primitive, Scheduler } from './scheduler.ts';

// Runs the rows of helpers/pacemaker_status/agents.py through Pacemaker's real scheduler. No agent
// runs: each case has the node attributes that the agent would set.

interface Options {
  readonly parameters?: Attributes;
  readonly meta?: Attributes;
  readonly checkLevel?: number;
  readonly others?: string;
  readonly constraints?: string;
}

/** Builds a cluster with the database `db`. Each node has a promotion score, or its attributes. */
function buildDatabase(
  type: string,
  nodes: readonly (number | Attributes)[],
  {
    parameters = {},
    meta,
    checkLevel = 0,
    others = '',
    constraints = '',
  }: Options = {},
): Scheduler {
  const operations = `<op id="ID-promoted" name="monitor" interval="9s" role="Promoted"/>
    <op id="ID-monitor" name="monitor" interval="10s"><instance_attributes id="ID-depth">
    <nvpair id="ID-level" name="OCF_CHECK_LEVEL" value="${checkLevel}"/></instance_attributes></op>`;
  const attributes = nodes.map((each) =>
    typeof each === 'number' ? { 'master-db': each } : each,
  );
  const database = primitive('db', { type, parameters, operations });
  return new Scheduler({
    nodes: nodes.length,
    attributes: Object.fromEntries(attributes.map((each, index) => [index + 1, each])),
    resources:
      clone('db-clone', database, { promotable: 'true', notify: 'true', ...meta }) +
      others,
    constraints,
  });
}

/** Returns whether db can fail over, and the problems. */
function judge(cluster: Scheduler): (string | undefined)[] {
  const assessment = cluster.assess();
  return [
    findStatus(assessment, 'db')?.failover,
    ...assessment.problems.map(formatIdentity).sort(),
  ];
}

const NOT_READY = 'PacemakerFailoverNotReady db node1';
const NOT_REPLICATING = 'PacemakerCloneDegraded/notReplicating db node2';
const NO_REPLICA = ['notReady', NOT_REPLICATING, NOT_READY];
const pgsqlReplica = (status: string) => ({
  'master-db': '-INFINITY',
  'db-data-status': status,
});
const mysqlReplica = (name = 'readable') => ({ 'master-db': 1, [name]: 0 });

test.each<[string, string, (number | Attributes)[], Options, string[]]>([
  ['streams', 'pgsqlms', [1001, 1000], {}, ['ready']],
  ['is not connected', 'pgsqlms', [1001, -1000], {}, NO_REPLICA],
  [
    'lags beside a working one',
    'pgsqlms',
    [1001, -990, 1000],
    {},
    ['unknown', NOT_REPLICATING],
  ],
  ['is asynchronous', 'pgsql', [1000, pgsqlReplica('STREAMING|ASYNC')], {}, ['ready']],
  [
    'is asynchronous beside a synchronous one',
    'pgsql',
    [
      1000,
      pgsqlReplica('STREAMING|POTENTIAL'),
      { 'master-db': 100, 'db-data-status': 'STREAMING|SYNC' },
    ],
    { parameters: { rep_mode: 'sync' } },
    ['ready'],
  ],
  ['is not connected', 'pgsql', [1000, pgsqlReplica('DISCONNECT')], {}, NO_REPLICA],
  ['has an error', 'mysql', [3601, mysqlReplica()], { checkLevel: 10 }, NO_REPLICA],
  [
    'has an error, and an attribute of its own',
    'mysql',
    [3601, mysqlReplica('ok')],
    { checkLevel: 10, parameters: { reader_attribute: 'ok' } },
    NO_REPLICA,
  ],
  ['is never checked', 'mysql', [3601, mysqlReplica()], {}, ['ready']],
  ['has no score yet', 'mariadb', [100, { readable: 0 }], {}, ['ready']],
  ['gets notifications', 'redis', [1000, 1], {}, ['ready']],
  [
    'gets no notifications',
    'redis',
    [1000, 1],
    { meta: { notify: 'false' } },
    ['notReady', NOT_READY],
  ],
  [
    'gets no notifications',
    'valkey',
    [1000, 1],
    { meta: { notify: 'false' } },
    ['notReady', NOT_READY],
  ],
  ['is in sync', 'SAPHanaController', [150, 100], {}, ['ready']],
  ['is out of sync', 'SAPHana', [150, { 'master-db': '-INFINITY' }], {}, NO_REPLICA],
  [
    'has its score withheld',
    'drbd',
    [10000, {}],
    { parameters: { remove_master_score_if_peer_primary: 'true' } },
    ['ready'],
  ],
  ['has no score', 'drbd', [10000, {}], {}, ['notReady', NOT_READY]],
  ['has a negative score beside a working one', 'Stateful', [10, -5, 5], {}, ['ready']],
])(
  'a replica that %s is judged as its agent %s demands',
  (_, type, nodes, options, expected) => {
    expect(judge(buildDatabase(type, nodes, options))).toEqual(expected);
  },
);

test('a replica that does not replicate forbids the reboots of the working instances, for now', () => {
  const { problems } = buildDatabase('pgsqlms', [1001, -1000, 1000, -1000]).assess();
  const expected = {
    forSeconds: 300,
    blocksRebootOf: expect.toSatisfy(
      (nodes: string[]) => `${nodes.toSorted()}` === 'node1,node3',
    ),
    check: { rebootRefusal: { permanent: false } },
  };
  expect(problems).toMatchObject([expected, expected]);
});

test('waiting may help with a missing score, but not without notify=true', () => {
  const [lagging] = buildDatabase('Stateful', [10, -5]).findFailoverBlockers('node1');
  expect(lagging?.mayPass).toBe(true);
  const redis = buildDatabase('redis', [1000, 1], { meta: { notify: 'false' } });
  expect(redis.findFailoverBlockers('node1')).toMatchObject([
    { cause: expect.stringContaining('notify=true'), mayPass: undefined },
  ]);
  expect(redis.listRebootRisks('node1')).toEqual(['stops db']);
  expect(redis.listRebootRisks('node2')).toEqual([]);
});

test('the attribute of mysql counts without a deep monitor if the installed agent always checks', () => {
  const directory = join(tempDir, 'resource.d/pacemaker');
  mkdirSync(directory, { recursive: true });
  writeFileSync(
    join(directory, 'mysql'),
    'if ocf_is_ms; then\n  OCF_CHECK_LEVEL=10\nfi\n',
  );
  vi.stubEnv('OCF_ROOT', tempDir);
  onTestFinished(() => void vi.unstubAllEnvs());
  expect(judge(buildDatabase('mysql', [3601, mysqlReplica()]))).toEqual(NO_REPLICA);
});

test('MariaDB fails over only if all other instances can take part in the election', () => {
  const build = (third: Attributes, meta: Attributes = {}) =>
    buildDatabase('mariadb', [100, {}, third], { meta });
  expect(build({}).getStatus('db')?.failover).toBe('ready');
  expect(build({ standby: 'on' }, { 'clone-max': 2 }).getStatus('db')?.failover).toBe(
    'ready',
  );
  const cluster = build({ standby: 'on' });
  expect(cluster.getStatus('db')).toMatchObject({
    failover: 'notReady',
    cause: expect.stringContaining('needs 2 running replicas'),
  });
  expect(cluster.listRebootRisks('node1')).toContain('stops db');
});

test.each([
  ['drbd', true],
  ['pgsql', true],
  ['SAPHana', true],
  ['SAPHanaController', true],
  ['pgsqlms', false],
  ['mysql', false],
  ['Stateful', false],
])('whether the row of %s is evidence for a reboot is %s', (type, expected) => {
  const state = buildDatabase(type, [150, 100], { checkLevel: 10 }).readState();
  expect(state.databases?.get('db')?.hasRebootEvidence ?? false).toBe(expected);
});

const onNode3 = (id: string, score: string) =>
  `<rsc_location id="where-${id}" rsc="${id}" node="node3" score="${score}"/>`;
const WITHOUT_NODE3 = onNode3('db-clone', '-INFINITY');

test.each<[string, number, Options, string]>([
  ['three nodes', 3, {}, 'ready'],
  ['two nodes, which can have an arbitrator elsewhere', 2, {}, 'unknown'],
  [
    'two nodes with two_node_mode',
    2,
    { parameters: { two_node_mode: 'true' } },
    'ready',
  ],
  [
    'two of three nodes, where two_node_mode has no effect',
    3,
    { parameters: { two_node_mode: 'true' }, constraints: WITHOUT_NODE3 },
    'unknown',
  ],
  [
    'two nodes, one of which runs the arbitrator',
    2,
    { others: primitive('garbd', { type: 'garbd' }) },
    'notReady',
  ],
  [
    'two nodes and an arbitrator',
    3,
    {
      others: primitive('garbd', { type: 'garbd' }),
      constraints: WITHOUT_NODE3 + onNode3('garbd', '100'),
    },
    'ready',
  ],
])(
  'Galera on %s survives a crash only with a majority',
  (_, nodes, options, expected) => {
    const meta = { 'promoted-max': nodes };
    const cluster = buildDatabase('galera', Array(nodes).fill(100), {
      ...options,
      meta,
    });
    expect(cluster.getStatus('db')?.failover).toBe(expected);
    // A member that leaves cleanly no longer counts.
    expect(cluster.listRebootRisks('node1')).toEqual([]);
  },
);

const hanaNode = (score: number, site: string, more: Attributes = {}) => ({
  'master-db': score,
  hana_ha1_site: site,
  ...more,
});

test.each<[string, (number | Attributes)[], string, boolean]>([
  ['four instances', [150, 101, 100, -12200], '', true],
  [
    'two nodes per site, one of them in standby',
    [hanaNode(150, 'A'), hanaNode(100, 'B'), hanaNode(101, 'A', { standby: 'on' })],
    '',
    true,
  ],
  [
    'a pair and a majority maker',
    [hanaNode(150, 'A'), hanaNode(100, 'B'), {}],
    WITHOUT_NODE3,
    false,
  ],
])(
  'SAP HANA with %s is judged only if it is no scale-out system',
  (_, nodes, constraints, isScaleOut) => {
    const parameters = { SID: 'HA1' };
    const cluster = buildDatabase('SAPHanaController', nodes, {
      parameters,
      constraints,
    });
    const assessment = cluster.assess();
    expect(findStatus(assessment, 'db')?.failover).toBe(
      isScaleOut ? 'unknown' : 'ready',
    );
    expect(
      assessment.problems.filter(
        ({ severity, check }) =>
          severity !== 'info' && check.id !== 'PacemakerUnattended',
      ),
    ).toEqual([]);
    expect(cluster.readState().databases?.get('db')?.isScaleOut).toBe(isScaleOut);
  },
);

test('a recovery site of SAP HANA is unpromoted on purpose', () => {
  const parameters = { PREFER_SITE_TAKEOVER: 'DR' };
  const cluster = buildDatabase('SAPHanaController', [-1234, -1234], { parameters });
  expect(cluster.assess()).toMatchObject({
    services: [{ status: { level: 'off' } }],
    problems: [],
  });
});

test.each<[string, Attributes, boolean]>([
  ['pgsql', {}, false],
  ['pgsqlms', {}, true],
  ['SAPHana', {}, false],
  ['SAPHana', { AUTOMATED_REGISTER: 'Yes' }, false],
  ['SAPHana', { AUTOMATED_REGISTER: 'YES' }, true],
  ['SAPHanaController', { AUTOMATED_REGISTER: 'true' }, true],
])(
  'whether a former primary of %s with %j rejoins is %s',
  (type, parameters, rejoins) => {
    const state = buildDatabase(type, [150, 100], { parameters }).readState();
    expect(state.databases?.get('db')?.rejoins).toBe(rejoins);
  },
);

const listDegraded = (cluster: Scheduler): string[] =>
  cluster
    .assess()
    .problems.map(formatIdentity)
    .filter((each) => each.includes('Degraded'));

test('a lost instance is reported, although another one runs in a guest on its node', () => {
  const cluster = new Scheduler({
    resources:
      primitive('vm', { meta: { 'remote-node': 'guest' } }) +
      clone('db-clone', primitive('db')),
    constraints: '<rsc_location id="host" rsc="vm" node="node2" score="50"/>',
  });
  cluster.exceedFailCount('db', 'node2');
  cluster.settle();
  expect(listDegraded(cluster)).toEqual(['PacemakerCloneDegraded/stopped db node2']);
});

test('a lost instance in a container is reported for the host', () => {
  const resources = `<bundle id="box"><podman image="db" replicas="2"/>
    <network control-port="3121"/>${primitive('db')}</bundle>`;
  const cluster = new Scheduler({ resources });
  // crm_attribute cannot address a container.
  const failCount = `<transient_attributes id="box-1"><instance_attributes id="failures"><nvpair id="count" name="fail-count-db#start_0" value="INFINITY"/></instance_attributes></transient_attributes>`;
  cluster.runCommand(
    `sed -i '/<node_state .*uname="box-1"/a ${failCount}' "$CIB_file"`,
  );
  cluster.settle();
  expect(listDegraded(cluster)).toEqual([expect.stringMatching(/stopped db node\d$/)]);
});

test('waiting may help with a ban that has a lifetime, or a failure that has a timeout', () => {
  const isPermanent = (cluster: Scheduler) => {
    const [problem] = cluster.assess().problems;
    expect(problem?.check.id).toBe('PacemakerFailoverNotReady');
    return problem?.rebootRefusal?.permanent ?? problem?.check.rebootRefusal?.permanent;
  };
  const ban = (options: string) => {
    const cluster = new Scheduler({ resources: primitive('web') });
    cluster.runCommand(`crm_resource --ban --resource web --node node2 ${options}`);
    return cluster;
  };
  const fail = (meta: Attributes) =>
    new Scheduler(
      { resources: primitive('web', { meta: { 'migration-threshold': 1, ...meta } }) },
      'web_start_0@node1=1',
    );
  expect(isPermanent(ban(''))).toBe(true);
  expect(isPermanent(ban('--lifetime PT1H'))).toBe(false);
  expect(isPermanent(fail({}))).toBe(true);
  expect(isPermanent(fail({ 'failure-timeout': '1h' }))).toBe(false);
});

test('notify=true counts if the clone has it by a reference', () => {
  const shared =
    '<meta_attributes id="shared"><nvpair id="n" name="notify" value="true"/></meta_attributes>';
  const own =
    '<meta_attributes id="own"><nvpair id="p" name="promotable" value="true"/><nvpair id-ref="n"/></meta_attributes>';
  const operations =
    '<op id="ID-p" name="monitor" interval="9s" role="Promoted"/><op id="ID-m" name="monitor" interval="10s"/>';
  const cluster = new Scheduler({
    attributes: { 1: { 'master-db': 100 }, 2: { 'master-db': 10 } },
    resources: `<clone id="other">${shared}${primitive('web')}</clone>
      <clone id="db-clone">${own}${primitive('db', { type: 'redis', operations })}</clone>`,
  });
  expect(judge(cluster)).toEqual(['ready']);
});

test.each([
  ['pgsqlms', [1001, 1000, 990], []],
  ['mariadb', [1001, 1000, 990], []],
  ['pgsqlms', [1001, 1000], ['node2']],
  ['redis', [1001, 1000, 990], ['node2']],
])(
  'the reboot of the primary of %s with the scores %j names the targets %j',
  (type, scores, nodes) => {
    const cluster = buildDatabase(type, scores, {
      others: primitive('vip') + primitive('web'),
      constraints: `<rsc_colocation id="with" rsc="vip" with-rsc="db-clone" with-rsc-role="Promoted" score="INFINITY"/>
      <rsc_location id="first" rsc="web" node="node1" score="100"/>
      <rsc_location id="second" rsc="web" node="node2" score="50"/>`,
    });
    const findFirstMove = (id: string) =>
      interruptions?.find(
        ({ resource, effect }) => resource === id && effect === 'moves',
      )?.nodes;
    const interruptions = cluster.simulateReboot('node1')?.interruptions;
    expect(['db', 'vip', 'web'].map(findFirstMove)).toEqual([nodes, nodes, ['node2']]);
  },
);
