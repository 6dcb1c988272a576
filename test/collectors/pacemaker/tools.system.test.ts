import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { Lab } from '../../lab/lab.ts';
import { Pacemaker } from '../../lab/pacemaker.ts';
import { startServices } from '../../lab/services.ts';

// Each row of the tables in the runbooks, typed on a real cluster: what pcs and crmsh
// do is what Pacemaker's own command does.

let lab: Lab;
let pacemakers: Pacemaker[];
beforeAll(async () => {
  lab = await Lab.up({ nodes: 3 });
  pacemakers = await startServices(lab);
  await type(
    'cibadmin --create --scope resources --xml-text \'<primitive id="fence" class="stonith" type="fence_legacy"/>\'',
  );
  await vi.waitUntil(async () => /nginx.*Started node1/.test(await show()), 60_000);
});
afterAll(() => lab?.down());

const type = (command: string) => lab.exec(1, 'sh', ['-c', `(${command}) 2>&1`]);
const show = async () => (await type('cibadmin --query; crm_mon -1r')).stdout;
const shows = async (sign: RegExp) => sign.test(await show());

const stop = (name: string) =>
  `crm_resource --resource ${name} --meta --set-parameter target-role --parameter-value Stopped`;
const isStopped = /name="target-role" value="Stopped"/;

/** The command has something to do while the cluster shows this. */
const cases: Readonly<
  Record<string, readonly [name: string, sign: RegExp, cause: string]>
> = {
  'Forget the failures': ['vip', /fail-count-vip/, 'crm_resource -F -r vip -N node1'],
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
  ([, what = '', own = '', pcs = '', crmsh = '']) => ({
    what,
    commands: [own, pcs, crmsh].map(commandIn),
  }),
);

/** The first one in a cell. */
function commandIn(cell: string): string {
  return /`([^`]+)`/.exec(cell)?.[1] ?? '';
}

test.each(rows.filter(({ what }) => what in cases))(
  '$what',
  async ({ what, commands }) => {
    const [name, sign, cause] = cases[what] as (typeof cases)[string];
    for (const command of commands) {
      await type(cause);
      await expect.poll(() => shows(sign)).toBe(true);
      const answer = await type(command.replace('NAME', name).replace('NODE', 'node3'));
      expect(answer, answer.stdout).toMatchObject({ code: 0 });
      await expect.poll(() => shows(sign), { message: command }).toBe(false);
    }
  },
);

test('Show everything, Look again what runs', async () => {
  for (const { commands } of rows.filter(({ what }) => /^(Show|Look)/.test(what))) {
    for (const command of commands) {
      const answer = await type(command.replace('NAME', 'web'));
      expect(answer, answer.stdout).toMatchObject({ code: 0 });
    }
  }
});

test('Watch a resource', async () => {
  // Pacemaker 3.0.2 warns about this name, and after a warning crmsh wants to ask.
  await type('crm_attribute --name stonith-enabled --delete');
  const monitor = /<op [^>]*name="monitor"[^>]*>/;
  for (const command of rows.find(({ what }) => /^Watch/.test(what))?.commands ?? []) {
    if (command === '') continue;
    await type('cibadmin --delete --xpath \'//primitive[@id="nginx"]/operations\'');
    expect(await shows(monitor)).toBe(false);
    const answer = await type(command.replace('NAME', 'nginx'));
    expect(answer, answer.stdout).toMatchObject({ code: 0 });
    expect(await shows(monitor), command).toBe(true);
  }
});

test('Confirm that a node is off', async () => {
  await type('crm_resource --resource fence --ban --node node1');
  await type(stop('fence'));
  await type('crm_attribute --name stonith-enabled --update true');
  for (const command of rows.find(({ what }) => /^Confirm/.test(what))?.commands ??
    []) {
    await pacemakers[2]?.killNode();
    await expect.poll(() => shows(/node3.*UNCLEAN/i)).toBe(true);
    // Without a terminal, they cannot ask.
    const forced = command
      .replace(/^pcs .*/, '$& --force')
      .replace(/^crm /, 'crm --force ');
    const answer = await type(forced.replace('NODE', 'node3'));
    expect(answer, answer.stdout).toMatchObject({ code: 0 });
    await expect.poll(() => shows(/UNCLEAN/), { message: command }).toBe(false);
    await lab.node(3).start();
    pacemakers[2] = new Pacemaker(lab, 3);
    await expect.poll(() => shows(/Online:.*node3/)).toBe(true);
  }
});

test('each row was tried', () => {
  const tried = [...Object.keys(cases), 'Show', 'Look', 'Watch', 'Confirm'];
  expect(rows.length).toBeGreaterThanOrEqual(12);
  for (const { what } of rows)
    expect(
      tried.some((each) => what.startsWith(each)),
      what,
    ).toBe(true);
});
