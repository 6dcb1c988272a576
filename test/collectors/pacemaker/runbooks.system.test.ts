import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { group, primitive, Scheduler } from './scheduler.ts';

// What the runbooks tell people to type, on a copy of a configuration. The text beside
// each command says what Pacemaker does at once.

const web = group('web', primitive('vip'), primitive('nginx'));
const prefer = '<rsc_location id="prefer" rsc="web" node="node1" score="100"/>';
const goesBack = ['Move vip ( node2 -> node1 )', 'Move nginx ( node2 -> node1 )'];

function prepare(...commands: readonly string[]): Scheduler {
  const cluster = new Scheduler({ resources: web, constraints: prefer });
  for (const command of commands) cluster.type(command);
  cluster.settle();
  return cluster;
}

/** Somebody moves the service to node2 by hand, and Pacemaker looks again. */
function moveInMaintenance(command: string): Scheduler {
  const cluster = prepare(command);
  const results = ['vip', 'nginx'].flatMap((id) => [
    `--op-inject=${id}_monitor_0@node1=7`,
    `--op-inject=${id}_monitor_0@node2=0`,
  ]);
  cluster.settle(...results);
  return cluster;
}

const unmanage =
  'crm_resource --resource web --meta --set-parameter is-managed --parameter-value false';

const cases: readonly [
  command: string,
  cluster: () => Scheduler,
  next: readonly string[],
][] = [
  [
    'crm_resource --cleanup --resource NAME',
    () => {
      const cluster = prepare();
      cluster.fail('vip', 'node1');
      cluster.settle();
      return cluster;
    },
    goesBack,
  ],
  [
    'crm_resource --clear --resource NAME',
    () => prepare('crm_resource --ban --resource web --node node1'),
    goesBack,
  ],
  [
    'crm_standby --node NODE --delete',
    () => prepare('crm_standby --node node1 --update on'),
    goesBack,
  ],
  [
    'crm_resource --resource NAME --meta --delete-parameter target-role',
    () =>
      prepare(
        'crm_resource --resource web --meta --set-parameter target-role --parameter-value Stopped',
      ),
    ['Start vip ( node1 )', 'Start nginx ( node1 )'],
  ],
  [
    'crm_attribute --name maintenance-mode --delete',
    () => moveInMaintenance('crm_attribute --name maintenance-mode --update true'),
    goesBack,
  ],
  [
    'crm_attribute --node NODE --name maintenance --delete',
    () =>
      moveInMaintenance('crm_attribute --node node1 --name maintenance --update true'),
    goesBack,
  ],
  [
    'crm_resource --resource NAME --meta --delete-parameter is-managed',
    () => moveInMaintenance(unmanage),
    goesBack,
  ],
];

test.each(cases)('%s', (command, create, next) => {
  const cluster = create();
  expect(cluster.next()).toEqual([]);
  cluster.type(command.replace('NAME', 'web').replace('NODE', 'node1'));
  expect(cluster.next()).toEqual(next);
});

test('a node on which Pacemaker stops or starts', () => {
  const cluster = prepare();
  expect(cluster.next('--node-down=node1')).toEqual([
    'Start vip ( node2 )',
    'Start nginx ( node2 )',
  ]);
  cluster.settle('--node-down=node1');
  expect(cluster.next('--node-up=node1')).toEqual(goesBack);
});

test('fencing that is enabled after a node was lost', () => {
  const fence = primitive('fence', { type: 'fence_ipmilan' });
  const cluster = new Scheduler({ resources: web + fence });
  cluster.settle('--node-fail=node2');
  cluster.type('crm_attribute --name stonith-enabled --update true');
  expect(cluster.next()).toEqual([
    "Fence (reboot) node2 'peer is no longer part of the cluster'",
  ]);
});

/** These say beside them what they stop, or come with a warning. */
const explained = [
  /^crm_resource --force-(stop|demote)/,
  /^crm_resource --refresh/,
  /^stonith_admin --(reboot|confirm)/,
  /^crm_attribute --name (stonith|fencing)-enabled --update true$/,
  /^systemctl ((start|stop|restart) pacemaker|restart$)/,
  /^pkill/,
  // Of a node that was removed.
  /^crm_node --force --remove NODE$/,
  /^systemctl (enable sbd|restart corosync-exporter-pacemaker)$/,
  /^sbd -d NAME (list|create)$/,
];
const harmless =
  /^(crm_mon|crm_simulate|crm_resource --(why|locate)|crm_attribute .*--query|stonith_admin --(history|list)|cibadmin --query|systemctl (status|is-enabled))/;

test('no other command of the runbooks for Pacemaker changes anything', () => {
  const chapters = ['docs/runbooks.md', 'docs/problems.md']
    .flatMap((file) => readFileSync(file, 'utf8').split(/^## /m))
    .filter((chapter) => /^(Services|Pacemaker|End a maintenance)/.test(chapter));
  const commands = chapters
    .join('')
    .matchAll(/(?:`|^ {4})((?:crm_|stonith_|cibadmin|systemctl|pkill|sbd )[^`#\n]*)/gm);
  const changing = Array.from(commands, ([, command = '']) =>
    command.trim().replace('DEVICE', 'NAME'),
  )
    .filter((command) => !harmless.test(command))
    .filter((command) => !explained.some((pattern) => pattern.test(command)));
  expect([...new Set(changing)].sort()).toEqual(
    cases.map(([command]) => command).sort(),
  );
});
