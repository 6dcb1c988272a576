// Creates and manipulates real clusters from the command line: npm run lab -- up 3 2
import { once } from 'node:events';
import { parseArgs } from 'node:util';
import { Lab } from './lab.ts';

const USAGE = `lab up NODES [LINKS] | status | partition 1,2 3 | heal | link-down NODE LINK | link-up NODE LINK |
    kill|stop|start|freeze|thaw NODE | exec NODE -- COMMAND… | down   [--name NAME]`;

/** The subcommands that work on an existing lab. */
const COMMANDS: Readonly<Record<string, (lab: Lab, ...args: string[]) => unknown>> = {
  status: printStatus,
  partition: (lab, ...groups) =>
    lab.partition(...groups.map((group) => group.split(',').map(Number))),
  heal: (lab) => lab.heal(),
  'link-down': (lab, node, link) => lab.setLink(Number(node), Number(link), 'down'),
  'link-up': (lab, node, link) => lab.setLink(Number(node), Number(link), 'up'),
  kill: (lab, node) => lab.node(Number(node)).kill(),
  stop: (lab, node) => lab.node(Number(node)).stop(),
  start: (lab, node) => lab.node(Number(node)).start(),
  freeze: (lab, node) => lab.node(Number(node)).freeze(),
  thaw: (lab, node) => lab.node(Number(node)).thaw(),
  exec: runInteractively,
  down: (lab) => lab.down(),
};

async function main(): Promise<void> {
  const { positionals, values } = parseArgs({
    allowPositionals: true,
    options: { name: { type: 'string' } },
  });
  const [subcommand = '', ...args] = positionals;
  const labs = Lab.list().filter(({ name }) => name === (values.name ?? name));
  if (subcommand === 'up') {
    if (values.name && labs.length > 0)
      throw new Error(`a lab named ${values.name} already exists`);
    const [nodes = 3, links = 1] = args.map(Number);
    if (!(nodes > 0 && links > 0)) throw new Error(USAGE);
    const lab = await Lab.up({ nodes, links, ...values });
    lab.detach();
    return console.log(
      `lab ${lab.name} is up: ${nodes} node(s), ${links} link(s), ${lab.directory}`,
    );
  }
  const command = COMMANDS[subcommand];
  if (command === undefined) throw new Error(USAGE);
  const [lab] = labs;
  if (lab === undefined) throw new Error('no such lab. Start one with: lab up 3');
  if (labs.length > 1)
    throw new Error(
      `several labs exist. Choose one with --name: ${labs.map(({ name }) => name).join(', ')}`,
    );
  await command(lab, ...args);
}

async function printStatus(lab: Lab): Promise<void> {
  console.log(`lab ${lab.name} in ${lab.directory}`);
  for (const { nodeid, name } of lab.nodes) {
    const membership = await lab.readMembership(nodeid);
    const status =
      membership &&
      `${membership.quorate ? 'quorate' : 'not quorate'}, members ${membership.members.join()}`;
    console.log(name, status ?? 'is not responding');
  }
}

async function runInteractively(
  lab: Lab,
  node?: string,
  program?: string,
  ...args: string[]
): Promise<void> {
  if (program === undefined) throw new Error(USAGE);
  // Ctrl-C must interrupt only the command.
  process.on('SIGINT', () => {});
  const [code] = await once(
    lab.spawn(Number(node), program, args, { stdio: 'inherit' }),
    'exit',
  );
  process.exitCode = code ?? 1;
}

await main().catch((error: Error) => {
  console.error(`lab: ${error.message}`);
  process.exitCode = 1;
});
