import { expect, test } from 'vitest';
import { formatRebootAnswer } from '../../../exporter/cli/may-reboot/command.ts';
import { pacemakerMetrics } from '../../../exporter/collectors/pacemaker/metrics.ts';
import {
  parseDatabases,
  parseRebootSimulation,
} from '../../../exporter/collectors/pacemaker/parse/simulation.ts';
import { serializeStatusV1 } from '../../../exporter/http/api/status-v1.ts';
import type { ClusterEvent } from '../../../exporter/model/event.ts';
import type { FailoverBlocker } from '../../../exporter/model/service.ts';
import { evaluate } from '../../support/evaluate.ts';
import { decideReboot } from '../../support/reboot.ts';
import { buildCluster, buildPacemaker, buildResource } from '../../support/states.ts';

interface Situation {
  readonly instances?: readonly string[];
  readonly risks?: string;
  readonly blocker?: FailoverBlocker;
  readonly acceptsUnknown?: boolean;
  readonly checkedResources?: readonly string[];
}

const DATABASE = { clone: 'db-clone', promotable: true };

/** Asks whether node1 may reboot. By default, it has the primary of db, and node2 the replica. */
function ask(
  reasonsXml: string,
  {
    instances = ['node1*', 'node2'],
    risks = '',
    blocker,
    acceptsUnknown,
    checkedResources = ['db'],
  }: Situation = {},
) {
  const pacemaker = buildPacemaker([buildResource('db', instances, DATABASE)], {
    databases: parseDatabases(reasonsXml),
    reboot: parseRebootSimulation(
      `<proof node="node1" state="complete">${risks}</proof>`,
    ),
  });
  const cluster = buildCluster({ pacemaker });
  const report = {
    ...cluster.peerReports[1],
    blockedResources: ['db'],
    failoverBlockers: blocker && [blocker],
  };
  const state = blocker
    ? evaluate({ ...cluster, peerReports: { ...cluster.peerReports, 1: report } })
    : cluster;
  return decideReboot(state, 'node1', { acceptsUnknown, checkedResources });
}

const NOT_REJOINING =
  '<database resource="db" attribute="db-data-status" rejoins="false" reboot-evidence="true"/>';

test('an approval says that the former primary will not rejoin, and links the runbook', () => {
  const answer = ask(NOT_REJOINING);
  expect(answer).toMatchObject({ yes: true, notRejoining: ['db'] });
  expect(formatRebootAnswer(answer)).toMatch(
    /^Does not rejoin: db\. .*runbooks\.md#rebuild-a-former-primary$/m,
  );
});

test.each([
  ['a replica', ['node1', 'node2*']],
  ['the only instance', ['node1*']],
])('%s returns as it was', (_, instances) => {
  expect(ask(NOT_REJOINING, { instances }).notRejoining).toBeUndefined();
});

test('an approval says so if a database is judged only by its promotion scores', () => {
  const instances = ['node1*', 'node2', 'node3'];
  const unchecked = { instances, checkedResources: [], acceptsUnknown: true };
  expect(ask('', unchecked).assumptions).toEqual([
    expect.stringContaining('promotion scores of db'),
  ]);
  expect(ask('', { instances }).assumptions).toEqual([]);
  expect(ask(NOT_REJOINING, unchecked).assumptions).toEqual([]);
  expect(ask('', { instances: ['node2*', 'node3'] }).assumptions).toEqual([]);
});

test.each([
  ['primary', ['node1*', 'node2']],
  ['replica', ['node1', 'node2*']],
])(
  'the approval for the %s of two instances without a check says that synchronous commits would hang',
  (_, instances) => {
    expect(ask(NOT_REJOINING, { instances }).assumptions).toEqual([]);
    expect(ask(NOT_REJOINING, { instances, checkedResources: [] }).assumptions).toEqual(
      [
        'db accepts writes without a replica (if its commits are synchronous, they hang until node1 is back)',
      ],
    );
  },
);

test('the reboot of a node of a scale-out system is unknown, and that of another node is not', () => {
  const xml = '<database resource="db" scale-out="true"/>';
  const instances = ['node1', 'node2*'];
  expect(ask(xml, { instances })).toMatchObject({ yes: false, verdict: 'unknown' });
  expect(ask(xml, { instances, acceptsUnknown: true }).yes).toBe(true);
  expect(ask(xml, { instances: ['node2*', 'node3'] }).yes).toBe(true);
});

test('a replica that does not replicate refuses the reboot of the last working one', () => {
  const xml =
    '<database resource="db" attribute="master-db"><notReplicating node="node2"/></database>';
  expect(ask(xml, { instances: ['node1', 'node2', 'node3*'] })).toMatchObject({
    verdict: 'harmful',
    code: 'PacemakerCloneDegraded',
    permanent: false,
  });
  // The finding is older than the promotion.
  expect(ask(xml, { instances: ['node1', 'node2*', 'node3'] }).yes).toBe(true);
});

test.each([true, undefined])(
  'waiting is ruled out only if the obstacle to the failover cannot pass (mayPass: %s)',
  (mayPass) => {
    const blocker = {
      resources: ['db'],
      cause: 'no score',
      command: 'crm_mon',
      mayPass,
    };
    expect(ask('', { blocker, risks: '<stops resource="db"/>' })).toMatchObject({
      code: 'PacemakerFailoverNotReady',
      permanent: !mayPass,
    });
  },
);

test('waiting may help if a lost primary still runs, and only lacks its score', () => {
  const risks = '<degraded resource="db" other="node2"/>';
  expect(ask('', { risks })).toMatchObject({ yes: false, permanent: false });
  expect(ask('', { risks, instances: ['node1*', 'node3'] }).permanent).toBe(true);
});

test.each([
  ['<database resource="db" attribute="master-db"/>', true],
  ['<database resource="db"><notReplicating node="node2"/></database>', undefined],
  ['<database resource="db" scale-out="true"/>', undefined],
])('with %s, pacemaker_failover_ready of the primary is %s', (xml, expected) => {
  const db = buildResource('db', ['node1*', 'node2', 'node3'], DATABASE);
  const pacemaker = buildPacemaker([db], { databases: parseDatabases(xml) });
  const metric = pacemakerMetrics.find(
    ({ name }) => name === 'pacemaker_failover_ready',
  );
  expect(metric?.read(buildCluster({ pacemaker }))).toEqual([
    [{ resource: 'db', node: 'node1' }, expected],
  ]);
});

test.each(['promoted', 'demoted'] as const)(
  'a stopped database was last where it was %s, although a replica stopped later',
  (kind) => {
    const events: ClusterEvent[] = [
      { kind: 'stopped', resource: 'db', node: 'node2', time: 3_000 },
      { kind: 'stopped', resource: 'db', node: 'node1', time: 2_000 },
      { kind, resource: 'db', node: 'node1', time: 1_000 },
    ];
    const pacemaker = buildPacemaker([buildResource('db', [], DATABASE)]);
    const { services } = serializeStatusV1(buildCluster({ pacemaker, events }));
    expect(services[0]?.lastNode).toBe('node1');
  },
);

test.each([
  ['', 'can fail over (replication not monitored)'],
  ['<database resource="db" attribute="master-db"/>', 'can fail over'],
  ['<database resource="db" reboot-evidence="true"/>', 'can fail over'],
])('with "%s", the status of a database is "%s"', (xml, failoverText) => {
  const resources = [
    buildResource('db', ['node1*', 'node2'], DATABASE),
    buildResource('web', ['node1']),
  ];
  const pacemaker = buildPacemaker(resources, { databases: parseDatabases(xml) });
  expect(serializeStatusV1(buildCluster({ pacemaker })).services).toMatchObject([
    { failover: 'ready', failoverText },
    { name: 'web', failoverText: 'can fail over' },
  ]);
});

test('each of several primaries is marked as promoted', () => {
  const db = buildResource('db', ['node1*', 'node2*', 'node3'], {
    ...DATABASE,
    promotedMax: 2,
  });
  const { services } = serializeStatusV1(
    buildCluster({ pacemaker: buildPacemaker([db]) }),
  );
  expect(services[0]?.nodesText).toBe('node1 (promoted), node2 (promoted), node3');
});

test.each([
  ['is healthy', '', [], 'ready'],
  ['would have no majority', '', ['db'], 'unknown'],
  [
    'lacks a replica',
    '<database resource="db"><notReplicating node="node2"/></database>',
    [],
    'unknown',
  ],
])('an address follows a database that %s', (_, xml, blockedResources, failover) => {
  const dependencies = [{ resource: 'db', promoted: true, colocated: true }];
  const resources = [
    buildResource('db', ['node1*', 'node2', 'node3'], DATABASE),
    buildResource('vip', ['node1'], { dependencies }),
  ];
  const cluster = buildCluster({
    pacemaker: buildPacemaker(resources, { databases: parseDatabases(xml) }),
  });
  const report = { ...cluster.peerReports[1], blockedResources };
  const state = evaluate({
    ...cluster,
    peerReports: { ...cluster.peerReports, 1: report },
  });
  const { services } = serializeStatusV1(state);
  expect(services.find(({ name }) => name === 'vip')?.failover).toBe(failover);
});
