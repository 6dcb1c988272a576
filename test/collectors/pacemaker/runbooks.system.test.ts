import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { group, primitive, Scheduler } from './scheduler.ts';

// Runs the commands of the runbooks on a simulated cluster. The text beside each command
// must match what Pacemaker's scheduler then does.

const web = group('web', primitive('vip'), primitive('nginx'));
const prefer = '<rsc_location id="prefer" rsc="web" node="node1" score="100"/>';
const movesBack = ['Move vip ( node2 -> node1 )', 'Move nginx ( node2 -> node1 )'];

function prepare(...commands: readonly string[]): Scheduler {
  const cluster = new Scheduler({ resources: web, constraints: prefer });
  for (const command of commands) cluster.runCommand(command);
  cluster.settle();
  return cluster;
}

/** The operator moves the service to node2 by hand, and Pacemaker probes it again. */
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
      cluster.exceedFailCount('vip', 'node1');
      cluster.settle();
      return cluster;
    },
    movesBack,
  ],
  [
    'crm_resource --clear --resource NAME',
    () => prepare('crm_resource --ban --resource web --node node1'),
    movesBack,
  ],
  [
    'crm_standby --node NODE --delete',
    () => prepare('crm_standby --node node1 --update on'),
    movesBack,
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
    movesBack,
  ],
  [
    'crm_attribute --node NODE --name maintenance --delete',
    () =>
      moveInMaintenance('crm_attribute --node node1 --name maintenance --update true'),
    movesBack,
  ],
  [
    'crm_resource --resource NAME --meta --delete-parameter is-managed',
    () => moveInMaintenance(unmanage),
    movesBack,
  ],
];

test.each(cases)('%s has the documented effect', (command, create, next) => {
  const cluster = create();
  expect(cluster.listNextActions()).toEqual([]);
  cluster.runCommand(command.replace('NAME', 'web').replace('NODE', 'node1'));
  expect(cluster.listNextActions()).toEqual(next);
});

test('resources move when Pacemaker stops or starts on their preferred node', () => {
  const cluster = prepare();
  expect(cluster.listNextActions('--node-down=node1')).toEqual([
    'Start vip ( node2 )',
    'Start nginx ( node2 )',
  ]);
  cluster.settle('--node-down=node1');
  expect(cluster.listNextActions('--node-up=node1')).toEqual(movesBack);
});

test('enabling fencing fences a node that was lost earlier', () => {
  const fence = primitive('fence', { type: 'fence_ipmilan' });
  const cluster = new Scheduler({ resources: web + fence });
  cluster.settle('--node-fail=node2');
  cluster.runCommand('crm_attribute --name stonith-enabled --update true');
  expect(cluster.listNextActions()).toEqual([
    "Fence (reboot) node2 'peer is no longer part of the cluster'",
  ]);
});

/** The documentation states what these commands stop, or warns about them. */
const explained = [
  /^crm_resource --force-(stop|demote)/,
  /^crm_resource --refresh/,
  /^crm_resource .* --set-parameter (interleave|pcmk_delay_max) /,
  /^stonith_admin --(reboot|confirm)/,
  /^crm_attribute --name (stonith|fencing)-enabled --update true$/,
  /^systemctl ((start|stop|restart) pacemaker|restart$)/,
  /^pkill/,
  // It moves nothing. settings.system.test.ts runs it.
  /^crm_attribute --name stonith-timeout --update 120s$/,
  // The fencing history is no input of the scheduler.
  /^stonith_admin --cleanup --history NODE$/,
  // Only for a node that corosync.conf no longer lists.
  /^crm_node --force --remove NODE$/,
  /^systemctl (enable sbd|restart corosync-exporter-pacemaker)$/,
  /^sbd -d NAME (list|create)$/,
];
const readOnly =
  /^(crm_mon|crm_simulate|crm_verify|crm_resource --(why|locate|constraints|query-xml|resource NAME --get-parameter)|crm_attribute .*--query|stonith_admin --(history|list)|cibadmin --query|systemctl (status|is-enabled))/;

test('every other Pacemaker command in the documentation is read-only or has a warning', () => {
  const chapters = ['docs/runbooks.md', 'exporter/collectors/pacemaker/reference.md']
    .flatMap((file) => readFileSync(file, 'utf8').split(/^## /m))
    .filter((chapter) => /^(Pacemaker|End maintenance)/.test(chapter));
  const commands = chapters
    .join('')
    .matchAll(/(?:`|^ {4})((?:crm_|stonith_|cibadmin|systemctl|pkill|sbd )[^`#\n]*)/gm);
  const changing = Array.from(commands, ([, command = '']) =>
    command.trim().replace('DEVICE', 'NAME'),
  )
    .filter((command) => !readOnly.test(command))
    .filter((command) => !explained.some((pattern) => pattern.test(command)));
  expect([...new Set(changing)].sort()).toEqual(
    cases.map(([command]) => command).sort(),
  );
});
