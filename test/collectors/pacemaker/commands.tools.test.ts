import { expect, test } from 'vitest';
import {
  findFenceRace,
  PacemakerFenceRace,
} from '../../../exporter/collectors/pacemaker/checks/fencing.ts';
import { buildCluster } from '../../support/states.ts';
import { extractFix } from './assess.ts';
import { clone, group, primitive, Scheduler } from './scheduler.ts';

// Runs each fix that the exporter suggests on a simulated cluster. The comment after the
// command must match what Pacemaker's scheduler then does.

const web = group('web', primitive('vip'), primitive('nginx'));
/** Makes web run on node1 whenever it can. */
const prefer = '<rsc_location id="prefer" rsc="web" node="node1" score="100"/>';
const movesBack = ['Move vip ( node2 -> node1 )', 'Move nginx ( node2 -> node1 )'];
const onlyOn1 = (id: string) =>
  `<rsc_location id="only-${id}" rsc="${id}" node="node2" score="-INFINITY"/>`;

/** A fault, the command that the exporter suggests for it, and the actions after the fix. */
const cases: readonly [
  title: string,
  cluster: () => Scheduler,
  command: string,
  next: readonly string[],
][] = [
  [
    'ending the standby of the preferred node moves the service back',
    () =>
      new Scheduler({
        resources: web,
        constraints: prefer,
        attributes: { 1: { standby: 'on' } },
      }),
    'crm_standby --node node1 --delete   # moves vip and nginx to node1',
    movesBack,
  ],
  [
    'a cleanup ends a standby that on-fail=standby has caused',
    () => {
      const operations = '<op id="m" name="monitor" interval="10s" on-fail="standby"/>';
      const vip = primitive('vip', { operations });
      const resources = group('web', vip, primitive('nginx'));
      const cluster = new Scheduler({ resources, constraints: prefer });
      cluster.settle('--op-inject=vip_monitor_10000@node1=1');
      return cluster;
    },
    'crm_mon --one-shot --exclude=all --include=failures   # fix the error first: "crm_resource --cleanup --resource vip" only retries, and moves vip and nginx to node1',
    movesBack,
  ],
  [
    'clearing a leftover ban moves the service back',
    () => {
      const cluster = new Scheduler({ resources: web, constraints: prefer });
      cluster.runCommand('crm_resource --ban --resource web --node node1');
      cluster.settle();
      return cluster;
    },
    'crm_resource --clear --resource web   # moves vip and nginx to node1',
    movesBack,
  ],
  [
    'a cleanup moves a failed service back to its preferred node',
    () => {
      const cluster = new Scheduler({ resources: web, constraints: prefer });
      cluster.exceedFailCount('vip', 'node1');
      cluster.settle();
      return cluster;
    },
    'crm_mon --one-shot --exclude=all --include=failures   # fix the error first: "crm_resource --cleanup --resource vip" only retries, and moves vip and nginx to node1',
    movesBack,
  ],
  [
    'a refresh moves a service back once it is installed on its preferred node',
    () => {
      const cluster = new Scheduler({ resources: web, constraints: prefer });
      cluster.settle('--op-inject=vip_monitor_0@node1=5');
      return cluster;
    },
    'cibadmin --query --xpath \'//lrm_rsc_op[@rc-code>1 and @rc-code<7]\'   # fix the error first: "crm_resource --refresh --resource vip" only retries, and moves vip and nginx to node1',
    movesBack,
  ],
  [
    'enabling a database stops the test system that is anti-colocated with it',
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
];

const SET_META = 'crm_resource --resource web --meta --set-parameter';

test.each([
  ['crm_attribute --name maintenance-mode --update', 'true', 'false', ''],
  [
    'crm_attribute --node node2 --name maintenance --update',
    'true',
    'false',
    ' --node node2',
  ],
  [`${SET_META} is-managed --parameter-value`, 'false', 'true', ' --resource web'],
  [`${SET_META} maintenance --parameter-value`, 'true', 'false', ' --resource web'],
])('after "%s %s", the next step only probes', (set, during, after, scope) => {
  const cluster = new Scheduler({ resources: web });
  const listCommands = () =>
    cluster.assess().services.map(({ status }) => status.command);
  const command = `crm_resource --refresh${scope}   # only probes. When the work is done, see the runbook "End maintenance"`;
  cluster.runCommand(`${set} ${during}`);
  expect(listCommands()).toContain(command);
  cluster.runCommand(`${set} ${after}`);
  expect(cluster.listNextActions()).toEqual([]);
  expect(listCommands()).not.toContain(command);
});

test.each([
  ['program', '0'],
  ['agent', '7'],
])(
  'the cause of a missing %s has the result and the exit reason of the probe',
  (_, opStatus) => {
    const cluster = new Scheduler({ resources: primitive('vip') });
    cluster.runCommand(`cibadmin --delete-all --force --xpath //lrm_resource`);
    cluster.settle(
      '--op-inject=vip_monitor_0@node1=5',
      '--op-inject=vip_monitor_0@node2=5',
    );
    cluster.runCommand(
      `sed -i '/rc-code="5"/{s/ exit-reason="[^"]*"//; s/op-status="0"/op-status="${opStatus}" exit-reason="no \\&lt;ip\\&gt;"/}' "$CIB_file"`,
    );
    expect(cluster.assess().services[0]?.status.cause).toMatch(
      /^vip cannot run on node1 and node2 \((probe|monitor): not installed\. no <ip>\)$/i,
    );
  },
);

test.each([
  ["couldn't find command: fuser", 'couldn\\&apos;t find command: fuser'],
  ['"a" <b> & &lt;', '\\&quot;a\\&quot; \\&lt;b\\&gt; \\&amp; \\&amp;lt;'],
])('the exit reason %s of a failed start arrives unchanged', (text, inCib) => {
  const cluster = new Scheduler({ resources: primitive('vip') });
  cluster.runCommand(`cibadmin --delete-all --force --xpath //lrm_resource`);
  cluster.settle('--op-inject=vip_start_0@node1=1');
  cluster.runCommand(
    `sed -i '/rc-code="1"/{s/ exit-reason="[^"]*"//; s/rc-code="1"/& exit-reason="${inCib}"/}' "$CIB_file"`,
  );
  expect(cluster.readState().events).toContainEqual(
    expect.objectContaining({ kind: 'failed', reason: expect.stringContaining(text) }),
  );
});

test.each(cases)('%s', (_, create, command, next) => {
  const cluster = create();
  expect(cluster.listNextActions()).toEqual([]);
  const commands = cluster.assess().services.map(({ status }) => status.command);
  expect(commands).toContain(command);
  cluster.runCommand(extractFix(command));
  expect(cluster.listNextActions()).toEqual(next);
  expect(cluster.assess().services.map(({ status }) => status.command)).not.toContain(
    command,
  );
  if (next.some((action) => !action.startsWith('Start')))
    expect(command).toMatch(/# .*(stop|move)s/);
});

test('the suggested interleave setting stops a clone from restarting when a node rejoins', () => {
  const cluster = (resources: string, more = '') => {
    const order = `<rsc_order id="order" first="dlm-clone" then="fs-clone" ${more}/>`;
    const created = new Scheduler({ nodes: 3, resources, constraints: order });
    created.runCommand('crm_standby --node node3 --update on');
    created.settle();
    return created;
  };
  const fixInterleaving = (created: Scheduler) => {
    const [problem] = created
      .assess()
      .problems.filter(({ check }) => check.id === 'PacemakerCloneNotInterleaved');
    if (problem) created.runCommand(problem.command);
    expect(created.listNextActions()).toEqual([]);
    return problem?.labels.resource;
  };
  const listRestartsOnRejoin = (created: Scheduler) => {
    created.runCommand('crm_standby --node node3 --delete');
    return created.listNextActions().filter((action) => action.startsWith('Restart'));
  };
  const clones =
    clone('dlm-clone', primitive('dlm')) + clone('fs-clone', primitive('fs'));
  expect(listRestartsOnRejoin(cluster(clones))).toHaveLength(2);
  const repaired = cluster(clones);
  expect(fixInterleaving(repaired)).toBe('fs');
  expect(listRestartsOnRejoin(repaired)).toEqual([]);

  const database = clone('fs-clone', primitive('fs', { type: 'Stateful' }), {
    promotable: 'true',
  });
  const harmless = [
    cluster(clones, 'symmetrical="false"'),
    cluster(clone('dlm-clone', primitive('dlm')) + database, 'then-action="promote"'),
  ];
  for (const each of harmless) {
    expect(fixInterleaving(each)).toBe(undefined);
    expect(listRestartsOnRejoin(each)).toEqual([]);
  }
});

test('the suggested fencing delay restarts only the fence device', () => {
  const fence = (id: string) => primitive(id, { type: 'fence_ipmilan' });
  const resources = fence('ipmi1') + fence('ipmi2') + web;
  const options = { 'stonith-enabled': 'true' };
  const cluster = new Scheduler({ resources, options });
  const both = buildCluster({ nodes: 2 });
  const delay = () =>
    [...findFenceRace(cluster.readState(), both, PacemakerFenceRace)].map(
      ({ command }) => command,
    );
  const [command = ''] = delay();
  cluster.runCommand(command);
  expect(cluster.listNextActions().filter((action) => !/ ipmi1 /.test(action))).toEqual(
    [],
  );
  expect(delay()).toEqual([]);
});
