// @module-tag soak/pacemaker

import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { Lab } from '../../lab/lab.ts';
import { Pacemaker } from '../../lab/pacemaker.ts';
import { startPacemakerWithResources } from '../../lab/services.ts';

// Runs each row of the command tables in the runbooks on a real cluster. The commands of pcs
// and crmsh must have the same effect as Pacemaker's own.

let lab: Lab;
let pacemakers: Pacemaker[];
beforeAll(async () => {
  lab = await Lab.up({ nodes: 3 });
  // crmsh 5.1 skips a node whose SSH port is closed.
  const listen = 'net.createServer((socket) => socket.destroy()).listen(22)';
  lab.spawn(3, process.execPath, ['-e', listen], { stdio: 'ignore' });
  pacemakers = await startPacemakerWithResources(lab);
  await run(
    'cibadmin --create --scope resources --xml-text \'<primitive id="fence" class="stonith" type="fence_legacy"/>\'',
  );
  await vi.waitUntil(async () => /nginx.*Started node1/.test(await show()), 60_000);
});
afterAll(() => lab?.down());

const run = (command: string) => lab.exec(1, 'sh', ['-c', `(${command}) 2>&1`]);
const show = async () => (await run('cibadmin --query; crm_mon -1r')).stdout;
const shows = async (pattern: RegExp) => pattern.test(await show());

const stop = (name: string) =>
  `crm_resource --resource ${name} --meta --set-parameter target-role --parameter-value Stopped`;
const isStopped = /name="target-role" value="Stopped"/;

/** For each row: the resource, a pattern that its command makes disappear, and the setup. */
const cases: Readonly<
  Record<string, readonly [name: string, pattern: RegExp, setup: string]>
> = {
  // `crm_resource --fail` would restart vip, and a cleanup during a start can make it fail.
  'Clear the failures': [
    'vip',
    /fail-count-vip/,
    "attrd_updater --name 'fail-count-vip#monitor_10000' --update 1",
  ],
  'Enable a resource': ['web', isStopped, stop('web')],
  'Enable a fence device': ['fence', isStopped, stop('fence')],
  'Remove the bans': ['web', /cli-ban/, 'crm_resource --ban -r web -N node2'],
  'End standby': [
    '',
    /name="standby" value="on"/,
    'crm_standby --node node3 --update on',
  ],
  'End maintenance mode': [
    '',
    /"maintenance-mode" value="true"/,
    'crm_attribute --name maintenance-mode --update true',
  ],
  'End maintenance of a node': [
    '',
    /name="maintenance" value="true"/,
    'crm_attribute --node node3 --name maintenance --update true',
  ],
  'Manage a resource again': [
    'web',
    /name="is-managed" value="false"/,
    'crm_resource -r web --meta -p is-managed -v false',
  ],
};
const rows = Array.from(
  readFileSync('docs/runbooks.md', 'utf8').matchAll(
    /^\| ([A-Z][^|]*) \|([^|]*)\| (`pcs [^|]*) \| ([^|]*) \|/gm,
  ),
  ([, task = '', own = '', pcs = '', crmsh = '']) => ({
    task,
    commands: [own, pcs, crmsh].map(extractCommand),
  }),
);

/** Returns the first command in a table cell. */
function extractCommand(cell: string): string {
  return /`([^`]+)`/.exec(cell)?.[1] ?? '';
}

/** Returns the commands in the row for a task, and throws if the runbooks lack that row. */
function getCommands(task: string): string[] {
  const row = rows.find((each) => each.task === task);
  if (row === undefined) throw new Error(`The runbooks have no row "${task}"`);
  return row.commands;
}

test.each(Object.entries(cases))(
  'all commands for "%s" have that effect',
  async (task, [name, pattern, setup]) => {
    for (const command of getCommands(task)) {
      await run(setup);
      await expect.poll(() => shows(pattern)).toBe(true);
      const result = await run(command.replace('NAME', name).replace('NODE', 'node3'));
      expect(result, result.stdout).toMatchObject({ code: 0 });
      await expect.poll(show, { message: command }).not.toMatch(pattern);
    }
  },
);

test('the commands that show the status or probe a resource succeed', async () => {
  for (const task of ['Show everything', 'Probe a resource again']) {
    for (const command of getCommands(task)) {
      const result = await run(command.replace('NAME', 'web'));
      expect(result, result.stdout).toMatchObject({ code: 0 });
    }
  }
});

test('the commands that add a monitor do so', async () => {
  // Pacemaker 3.0.2 warns about this name, and crmsh prompts after any warning.
  await run('crm_attribute --name stonith-enabled --delete');
  const monitor = /<op [^>]*name="monitor"[^>]*>/;
  for (const command of getCommands('Add a monitor')) {
    if (command === '') continue;
    await run('cibadmin --delete --xpath \'//primitive[@id="nginx"]/operations\'');
    expect(await shows(monitor)).toBe(false);
    const result = await run(command.replace('NAME', 'nginx'));
    expect(result, result.stdout).toMatchObject({ code: 0 });
    expect(await shows(monitor), command).toBe(true);
  }
});

test('the commands that confirm a powered-off node clear its unclean state', async () => {
  await run('crm_resource --resource fence --ban --node node1');
  await run(stop('fence'));
  await run('crm_attribute --name stonith-enabled --update true');
  for (const command of getCommands('Confirm that a node is off')) {
    await pacemakers[2]?.killNode();
    await expect.poll(() => shows(/node3.*UNCLEAN/i)).toBe(true);
    // Without a terminal, pcs and crmsh cannot prompt for confirmation.
    const forced = command
      .replace(/^pcs .*/, '$& --force')
      .replace(/^crm /, 'crm --force ');
    const result = await run(forced.replace('NODE', 'node3'));
    expect(result, result.stdout).toMatchObject({ code: 0 });
    await expect.poll(() => shows(/UNCLEAN/), { message: command }).toBe(false);
    await lab.node(3).start();
    pacemakers[2] = new Pacemaker(lab, 3);
    await expect.poll(() => shows(/Online:.*node3/)).toBe(true);
  }
});

test('the tests cover every row of the tables', () => {
  const tried = [
    ...Object.keys(cases),
    'Show everything',
    'Probe a resource again',
    'Add a monitor',
    'Confirm that a node is off',
  ];
  expect(rows.map(({ task }) => task).sort()).toEqual(tried.sort());
});
