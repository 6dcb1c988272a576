import type { Random } from '../../bench/endurance/random.ts';
import type { CorosyncNode } from '../lab/corosync-node.ts';
import type { PropertyChecker } from './properties.ts';
import type { Machine, Member, Site } from './site.ts';

/** What a step works with. */
export interface StepContext {
  readonly site: Site;
  readonly random: Random;
  readonly checker: PropertyChecker;
  /** Says what the step has chosen to do. */
  readonly report: (text: string) => void;
}

/** One thing that an administrator does, or that happens. It leaves a complete cluster. */
interface Step {
  /** The cluster sizes from which the step is possible. */
  readonly sizes: readonly number[];
  readonly run: (context: StepContext) => Promise<void>;
}

export type StepName = keyof typeof steps;

export const steps = {
  add: { sizes: [2, 3], run: add },
  remove: { sizes: [3, 4], run: remove },
  replace: { sizes: [3, 4], run: replace },
  rename: { sizes: [3, 4], run: rename },
  rebuild: { sizes: [2, 3, 4], run: rebuild },
  restartExporter: { sizes: [2, 3, 4], run: restartExporter },
  fail: { sizes: [3, 4], run: fail },
} satisfies Record<string, Step>;

export const choose = <T>(random: Random, items: readonly T[]): T =>
  items[random(items.length)] as T;

/** Returns the lowest positive number that is not taken, as pcs and pvecm choose a node ID. */
function findFreeNumber(isTaken: (number: number) => boolean): number {
  let number = 1;
  while (isTaken(number)) number += 1;
  return number;
}

/** The name node1 is also that of Debian's stock node. */
function chooseName({ site, random }: StepContext): string {
  const prefix = choose(random, ['node', 'host']);
  const taken = site.members.map(({ name }) => name);
  return `${prefix}${findFreeNumber((number) => taken.includes(`${prefix}${number}`))}`;
}

/** Returns a machine whose Corosync is stopped: a retired one, or one that is newly installed. */
async function obtainMachine(
  { site, random, report }: StepContext,
  host: CorosyncNode,
): Promise<Machine> {
  const retired = site.retired.find((machine) => machine.host === host);
  const kind = choose(random, retired ? ['retired', 'stock'] : ['bare', 'stock']);
  report(`a ${kind} machine at address ${host.nodeid}`);
  if (retired && kind === 'retired') {
    site.retired = site.retired.filter((machine) => machine !== retired);
    retired.failures = 0;
    return retired;
  }
  const machine = await site.install(host, kind === 'stock');
  await site.stopCorosync(machine);
  return machine;
}

export async function setUp(context: StepContext): Promise<void> {
  const { site } = context;
  for (const [index, host] of site.freeHosts.slice(0, 3).entries()) {
    const machine = await obtainMachine(context, host);
    site.members = [
      ...site.members,
      { machine, id: index + 1, name: chooseName(context) },
    ];
  }
  await site.configure(site.members);
  await site.start();
}

async function add(context: StepContext): Promise<void> {
  const { site, random, report } = context;
  const host = site.retired[0]?.host ?? choose(random, site.freeHosts);
  const machine = await obtainMachine(context, host);
  const id = findFreeNumber((number) => site.members.some(({ id }) => id === number));
  const name = chooseName(context);
  report(`${name} as ${id}`);
  await site.configure([...site.members, { machine, id, name }]);
  await site.start();
}

/** Takes a random member down, dead or in good order, and returns it and the others. */
async function takeDown(context: StepContext): Promise<[Member, readonly Member[]]> {
  const { site, random, report, checker } = context;
  const member = choose(random, site.members);
  const others = site.members.filter((each) => each !== member);
  const isDead = random(2) === 0;
  report(`${member.name} (${member.id}) ${isDead ? 'dies' : 'is shut down'}`);
  if (isDead) await checker.checkFailure(member, () => site.cutPower(member));
  else {
    await site.shutDown(member.machine);
    site.retired = [...site.retired, member.machine];
  }
  await site.waitForRing(others);
  return [member, others];
}

async function remove(context: StepContext): Promise<void> {
  const [, others] = await takeDown(context);
  await context.site.configure(others);
}

async function replace(context: StepContext): Promise<void> {
  const { site, random, report } = context;
  const [old, others] = await takeDown(context);
  const name = random(2) === 0 ? old.name : chooseName(context);
  const host = random(2) === 0 ? old.machine.host : choose(random, site.freeHosts);
  // Corosync refuses to change an address in one reload.
  const isOneEdit = name !== old.name && host === old.machine.host && random(2) === 0;
  report(`by ${name}, in ${isOneEdit ? 'one edit' : 'two edits'}`);
  if (!isOneEdit) await site.configure(others);
  const machine = await obtainMachine(context, host);
  await site.configure([...others, { machine, id: old.id, name }]);
  await site.start();
}

async function rename(context: StepContext): Promise<void> {
  const { site, random, report } = context;
  const member = choose(random, site.members);
  const name = chooseName(context);
  report(`${member.name} to ${name}`);
  await site.stopCorosync(member.machine);
  member.machine.failures = 0;
  await site.configure(
    site.members.map((each) => (each === member ? { ...each, name } : each)),
  );
  await site.start();
}

async function rebuild({ site, random, report }: StepContext): Promise<void> {
  const [keepsState, reboots] = [random(2) === 0, random(3) === 0];
  const rest = [...site.members];
  const members = site.members.map((_, index): Member => {
    const [member] = rest.splice(random(rest.length), 1) as [Member];
    return { ...member, id: index + 1 };
  });
  report(members.map(({ name }) => name).join(' '));
  report(
    `${keepsState ? 'with' : 'without'} state${reboots ? ', after a reboot' : ''}`,
  );
  await Promise.all(members.map(({ machine }) => site.stopCorosync(machine)));
  for (const { machine, id } of members) {
    if (reboots) await site.shutDown(machine);
    if (!keepsState) site.deleteCorosyncState(machine);
    const before = site.members.find((each) => each.machine === machine);
    if (before?.id !== id) machine.failures = 0;
  }
  await site.configure(members);
  await site.start();
}

async function restartExporter({ site, random, report }: StepContext): Promise<void> {
  const { machine, name } = choose(random, site.members);
  report(name);
  await machine.exporter?.stop('SIGTERM');
  await site.startExporter(machine);
}

async function fail({ site, random, report, checker }: StepContext): Promise<void> {
  const member = choose(random, site.members);
  report(member.name);
  await checker.checkFailure(member, () => site.cutPower(member));
  await site.start();
  await checker.checkCrashIsExplained(member);
}
