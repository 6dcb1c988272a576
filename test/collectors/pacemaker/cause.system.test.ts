import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import {
  explainCause,
  explanations,
} from '../../../exporter/collectors/pacemaker/causes.ts';
import { race } from '../../../exporter/collectors/pacemaker/fencing.ts';
import { buildCluster } from '../../support/states.ts';
import { clone, group, primitive, Scheduler } from './scheduler.ts';

// Every command that the exporter prints for Pacemaker is typed on a copy of a
// configuration, and Pacemaker's scheduler says what follows. That is what the comment
// behind the command has to say.

const web = group('web', primitive('vip'), primitive('nginx'));
/** Of node1, which is where it runs if nothing keeps it away. */
const prefer = '<rsc_location id="prefer" rsc="web" node="node1" score="100"/>';
const goesBack = ['Move vip ( node2 -> node1 )', 'Move nginx ( node2 -> node1 )'];
const onlyOn1 = (id: string) =>
  `<rsc_location id="only-${id}" rsc="${id}" node="node2" score="-INFINITY"/>`;

/** What has happened, the command that the exporter prints then, and what follows. */
const cases: readonly [
  title: string,
  cluster: () => Scheduler,
  command: string,
  next: readonly string[],
][] = [
  [
    'a node in standby that the service prefers',
    () =>
      new Scheduler({
        resources: web,
        constraints: prefer,
        attributes: { 1: { standby: 'on' } },
      }),
    'crm_standby --node node1 --delete   # moves vip and nginx to node1',
    goesBack,
  ],
  [
    'a failure that has put such a node in standby',
    () => {
      const operations = '<op id="m" name="monitor" interval="10s" on-fail="standby"/>';
      const vip = primitive('vip', { operations });
      const resources = group('web', vip, primitive('nginx'));
      const cluster = new Scheduler({ resources, constraints: prefer });
      cluster.settle('--op-inject=vip_monitor_10000@node1=1');
      return cluster;
    },
    'crm_resource --cleanup --resource vip   # moves vip and nginx to node1',
    goesBack,
  ],
  [
    'a ban that somebody has left behind',
    () => {
      const cluster = new Scheduler({ resources: web, constraints: prefer });
      cluster.type('crm_resource --ban --resource web --node node1');
      cluster.settle();
      return cluster;
    },
    'crm_resource --clear --resource web   # moves vip and nginx to node1',
    goesBack,
  ],
  [
    'a service that has failed on the node that it prefers',
    () => {
      const cluster = new Scheduler({ resources: web, constraints: prefer });
      cluster.fail('vip', 'node1');
      cluster.settle();
      return cluster;
    },
    'crm_resource --cleanup --resource vip   # moves vip and nginx to node1',
    goesBack,
  ],
  [
    'a service that is not installed on the node that it prefers',
    () => {
      const cluster = new Scheduler({ resources: web, constraints: prefer });
      cluster.settle('--op-inject=vip_monitor_0@node1=5');
      return cluster;
    },
    'crm_resource --refresh --resource vip   # moves vip and nginx to node1',
    goesBack,
  ],
  [
    'a database that is disabled, for which a test system gives way',
    () =>
      new Scheduler({
        resources:
          primitive('db', { meta: { 'target-role': 'Stopped' } }) +
          primitive('app') +
          primitive('test'),
        constraints: `${onlyOn1('db')}${onlyOn1('test')}
          <rsc_order id="order" first="db" then="app"/>
          <rsc_colocation id="apart" rsc="test" with-rsc="db" score="-INFINITY"/>`,
      }),
    'crm_resource --resource db --meta --delete-parameter target-role   # starts db on node1, starts app on node2, stops test',
    [
      'Start db ( node1 )',
      'Start app ( node2 )',
      'Stop test ( node1 ) due to node availability',
    ],
  ],
  [
    'maintenance mode',
    () => inMaintenance('crm_attribute --name maintenance-mode --update true'),
    'crm_resource --refresh   # before the maintenance ends',
    [],
  ],
  [
    'maintenance of the node',
    () => inMaintenance('crm_attribute --node node2 --name maintenance --update true'),
    'crm_resource --refresh --node node2   # before the maintenance ends',
    [],
  ],
  [
    'maintenance of the service',
    () =>
      inMaintenance(
        'crm_resource --resource web --meta --set-parameter is-managed --parameter-value false',
      ),
    'crm_resource --refresh --resource web   # before Pacemaker manages it again',
    [],
  ],
];

function inMaintenance(command: string): Scheduler {
  const cluster = new Scheduler({ resources: web });
  cluster.type(command);
  return cluster;
}

test.each(cases)('%s', (_, create, command, next) => {
  const cluster = create();
  expect(cluster.next()).toEqual([]);
  const commands = cluster.manager().services.map(({ status: fate }) => fate.command);
  expect(commands).toContain(command);
  cluster.type(command);
  expect(cluster.next()).toEqual(next);
  if (next.some((action) => !action.startsWith('Start')))
    expect(command).toMatch(/# .*(stop|move)s/);
});

test('a service that another node has taken over, and that still ran on the node that it prefers', () => {
  const meta = { 'multiple-active': 'block' };
  const cluster = new Scheduler({
    resources: primitive('vip', { meta }),
    constraints: prefer.replace('web', 'vip'),
    attributes: { 1: { standby: 'on' } },
  });
  cluster.type('crm_standby --node node1 --delete');
  cluster.settle('--op-inject=vip_monitor_0@node1=0');
  expect(cluster.next()).toEqual([]);
  expect(cluster.manager().problems[0]).toMatchObject({
    what: 'runs twice',
    command: expect.stringMatching(/^ssh node1 .* # Pacemaker can then move it$/),
  });
  // As if it had been stopped there.
  expect(cluster.next('--op-inject=vip_monitor_0@node1=7')).toEqual([
    'Move vip ( node2 -> node1 )',
  ]);
});

test('a clone that restarts on all nodes when a node comes back, until it is interleaved', () => {
  const cluster = (resources: string, more = '') => {
    const order = `<rsc_order id="order" first="dlm-clone" then="fs-clone" ${more}/>`;
    const created = new Scheduler({ nodes: 3, resources, constraints: order });
    created.type('crm_standby --node node3 --update on');
    created.settle();
    return created;
  };
  const restarts = (created: Scheduler) => {
    const [problem] = created
      .manager()
      .problems.filter(({ what }) => what.startsWith('restarts'));
    if (problem) created.type(problem.command);
    expect(created.next()).toEqual([]);
    return problem?.about;
  };
  const returns = (created: Scheduler) => {
    created.type('crm_standby --node node3 --delete');
    return created.next().filter((action) => action.startsWith('Restart'));
  };
  const clones =
    clone('dlm-clone', primitive('dlm')) + clone('fs-clone', primitive('fs'));
  expect(returns(cluster(clones))).toHaveLength(2);
  const repaired = cluster(clones);
  expect(restarts(repaired)).toBe('fs');
  expect(returns(repaired)).toEqual([]);

  const database = clone('fs-clone', primitive('fs', { type: 'Stateful' }), {
    promotable: 'true',
  });
  const harmless = [
    cluster(clones, 'symmetrical="false"'),
    cluster(clone('dlm-clone', primitive('dlm')) + database, 'then-action="promote"'),
  ];
  for (const each of harmless) {
    expect(restarts(each)).toBe(undefined);
    expect(returns(each)).toEqual([]);
  }
});

test('a delay for a fence device restarts only that', () => {
  const fence = (id: string) => primitive(id, { type: 'fence_ipmilan' });
  const resources = fence('ipmi1') + fence('ipmi2') + web;
  const options = { 'stonith-enabled': 'true' };
  const cluster = new Scheduler({ resources, options });
  const both = buildCluster({ nodes: 2 });
  const delay = () => [...race(cluster.state(), both)].map(({ command }) => command);
  const [command = ''] = delay();
  cluster.type(command);
  expect(cluster.next().filter((action) => !/ ipmi1 /.test(action))).toEqual([]);
  expect(delay()).toEqual([]);
});

/** Commands that only show something. */
const harmless =
  /^(crm_mon|crm_simulate --live-check|crm_ticket --info|crm_resource --(constraints|query-xml|refresh .*# before)|crm_attribute --name \S+ --query|cibadmin --query|stonith_admin --(history|list)|corosync-quorumtool -s|drbdadm status|journalctl|ping|ssh \S+ journalctl|systemctl cat) ?/;

test('every other command only shows something', () => {
  const subject = { name: 'x', detail: 'y', nodes: ['node1'] };
  const commands = Object.values(explanations)
    .map((explanation) => explanation(subject))
    .filter(([, , changesCluster]) => !changesCluster)
    .map(([, command]) => command);
  expect(commands.length).toBeGreaterThan(20);
  expect(commands.filter((command) => !harmless.test(command))).toEqual([]);
  expect(explainCause({ kind: 'failed', name: 'vip' }).command).toMatch(/# can stop/);
});

test('so do those of other problems, but for what is tried here', () => {
  const texts = ['checks', 'sbd'].map((name) =>
    readFileSync(`exporter/collectors/pacemaker/${name}.ts`, 'utf8'),
  );
  const commands = texts
    .join()
    .matchAll(/['`]((?:crm_|stonith_|systemctl|journalctl|ssh)[^'`]*)/g);
  const changing = Array.from(commands, ([, command = '']) => command).filter(
    (command) => !harmless.test(command),
  );
  expect(changing).toEqual([
    // A clone that restarts on all nodes.
    'crm_resource --resource ${clone} --meta --set-parameter interleave --parameter-value true',
    // A service that could not be stopped while its node shuts down.
    'crm_resource --cleanup --resource ${stuck} --node ${node}   # tries again to stop it',
    'crm_resource --cleanup --resource ${resource}   # after you have found out why. Can move it',
    // A service that ran twice.
    'crm_resource --resource ${id}',
    'crm_resource --resource ${name} --refresh --node ${old}',
    'ssh ${old} ${commands}   # Pacemaker can then move it',
    // It has no effect before the restart, which the page tells in the same sentence.
    'systemctl enable sbd',
  ]);
});
