// @module-tag soak/pacemaker

import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { Lab } from '../../lab/lab.ts';
import { startPacemakerWithResources, waitForResources } from '../../lab/services.ts';
import { listCommands, readManualSection } from '../../support/manual.ts';
import { group, primitive, Scheduler } from './scheduler.ts';

// Runs the commands of the runbooks on a simulated cluster. The text beside each command
// must match what Pacemaker's scheduler then does. Procedures with probes run on a real one.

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
    'crm_resource --resource NAME --meta --set-parameter is-managed --parameter-value true',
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
  // It needs a local node, so the real cluster below runs it.
  /^crm_attribute --type rsc_defaults --name is-managed --delete$/,
  // The fencing history is no input of the scheduler.
  /^stonith_admin --cleanup --history NODE$/,
  // Only for a node that corosync.conf no longer lists.
  /^crm_node --force --remove NODE$/,
  /^systemctl (enable sbd|restart corosync-exporter-pacemaker)$/,
  /^sbd -d NAME list$/,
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

describe('on a real cluster', () => {
  let lab: Lab;
  const run = async (nodeid: number, command: string): Promise<string> => {
    const script = `export HOME=/run; ${command}`;
    const { code, stdout, stderr } = await lab.exec(nodeid, 'sh', ['-ec', script]);
    expect(code, `${command}: ${stderr}`).toBe(0);
    return stdout;
  };
  /** Waits for Pacemaker's transition, and returns the nodes that a resource runs on. */
  const locate = async (resource: string): Promise<string[]> => {
    const command = `crm_resource --wait; crm_resource --locate --resource ${resource}`;
    return Array.from((await run(1, command)).match(/node\d/g) ?? []).sort();
  };

  beforeAll(async () => {
    lab = await Lab.up({ nodes: 2 });
    await startPacemakerWithResources(lab);
    await waitForResources(lab);
  });
  afterAll(() => lab?.down());

  test('the preview of ending maintenance shows the move, and moves nothing itself', async () => {
    // `other` prefers node2, and only a failure keeps it away from there.
    await run(
      1,
      `cibadmin --create --scope resources --xml-text '<primitive id="other" class="ocf" provider="pacemaker" type="Dummy"/>'
      cibadmin --create --scope constraints --xml-text '<rsc_location id="back" rsc="other" node="node2" score="100"/>'
      crm_resource --resource other --meta --set-parameter migration-threshold --parameter-value 1`,
    );
    await expect.poll(() => locate('other')).toEqual(['node2']);
    await run(1, 'crm_resource --fail --resource other --node node2');
    await expect.poll(() => locate('other')).toEqual(['node1']);

    await run(1, `${unmanage}; crm_resource --wait`);
    for (const id of ['vip', 'nginx']) {
      await run(1, `crm_resource --force-stop --resource ${id}`);
      await run(2, `crm_resource --force-start --resource ${id}`);
    }
    const section = readManualSection('End maintenance').replaceAll('NAME', 'web');
    const [probe = ''] = listCommands(section, /--refresh.*for a resource/);
    const [end = ''] = listCommands(section, /is-managed/);
    await run(1, probe);
    await expect.poll(() => locate('nginx')).toEqual(['node2']);

    const simulation = listCommands(readManualSection('Simulate a change'), /cib\.xml/);
    const preview = await run(1, simulation.join('\n').replace('COMMAND', end));
    expect(preview).toMatch(/Move +nginx +\( node2 -> node1 \)/);
    expect([await locate('nginx'), await locate('other')]).toEqual([
      ['node2'],
      ['node1'],
    ]);

    await run(1, end);
    await expect.poll(() => locate('nginx')).toEqual(['node1']);
  });

  test('the remedy for unmanaged defaults makes the resources managed again', async () => {
    const readStatus = () => run(1, 'crm_mon --one-shot');
    await run(1, 'crm_attribute --type rsc_defaults --name is-managed --update false');
    await expect.poll(readStatus).toContain('unmanaged');
    const [end = ''] = listCommands(
      readManualSection('End maintenance'),
      /rsc_defaults/,
    );
    await run(1, `${end}; crm_resource --wait`);
    await expect.poll(readStatus).not.toContain('unmanaged');
  });

  test('the remedy for a duplicate stops one instance, and leaves the other running', async () => {
    const readStartTimes = () =>
      run(1, 'stat --format=%y /run/Dummy-vip.state /run/Dummy-nginx.state');
    const before = await readStartTimes();
    await run(
      2,
      `crm_resource --resource web --meta --set-parameter multiple-active --parameter-value block
      touch /run/Dummy-vip.state /run/Dummy-nginx.state
      crm_resource --refresh --resource web`,
    );
    await expect.poll(() => locate('nginx')).toEqual(['node1', 'node2']);

    const entry = readManualSection('PacemakerResourceDuplicate');
    const [stop = '', probe = ''] = listCommands(entry, /--(force-stop|refresh)/);
    for (const id of ['nginx', 'vip']) await run(2, stop.replace('NAME', id));
    await run(2, probe.replace('NAME', 'web'));
    await expect.poll(() => locate('nginx')).toEqual(['node1']);
    expect(await readStartTimes()).toBe(before);
  });
});
