// Runs the package on real kernels, with DRBD, a watchdog and a power cut, and writes
// docs/reports/kernels.md: npm run drill:kernels
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { table, writeReport } from '../../../bench/report.ts';
import { version } from '../../../exporter/util/version.ts';

/** Milliseconds. An emulated node needs minutes until its services run. */
const PATIENCE = 15 * 60_000;
/** With VM_DIR, the image stays for the next time. */
const folder = process.env.VM_DIR ?? mkdtempSync(join(tmpdir(), 'corosync-vm-'));
const env = { ...process.env, VM_DIR: folder };
const rows: string[][] = [];

function vm(...args: (string | number)[]): string {
  return execFileSync('test/fault-injection/vm/vm', args.map(String), {
    env,
    encoding: 'utf8',
  });
}

/** What a command prints, whatever its status. Empty while the node is off. */
function ask(verb: 'exec' | 'get', node: number, what: string): string {
  const args = [verb, `${node}`, what];
  return spawnSync('test/fault-injection/vm/vm', args, {
    env,
    encoding: 'utf8',
  }).stdout.trim();
}

const on = (node: number, line: string) => (): string => ask('exec', node, line);

/** The first line of a command of the exporter, and its status. */
const command = (node: number, args: string) => (): string =>
  ask('exec', node, `corosync-exporter ${args}; echo "(status $?)"`)
    .replace(/( \| .*)?(\n.*)*\n/, ' ')
    .trim();

/** The command would cost a minute to start, and asks the same. */
const mayReboot = (node: number) => (): string =>
  JSON.parse(ask('get', node, `/api/v1/may-reboot?node=node${node}`) || '{}').reason ??
  '';

/** A section of the page, as text. */
const page = (node: number, id: 'services' | 'changes') => (): string => {
  const section = new RegExp(`<section id="${id}">.*?</h2>(.*?)</section>`, 's');
  const [, html = ''] = section.exec(ask('get', node, '/')) ?? [];
  return html
    .replace(/<\/(li|summary|p)>/g, '; ')
    .replace(/<[^>]*>/g, ' ')
    .replace(/\s+/g, ' ')
    .replace(/ ;/g, ';')
    .trim();
};

/** Waits for a text, and returns the part that matches. */
async function until(read: () => string, expected: RegExp): Promise<string> {
  const deadline = performance.now() + PATIENCE;
  for (let before = ''; ; await sleep(10_000)) {
    const text = read();
    if (text !== before)
      console.log(`  ${new Date().toTimeString().slice(0, 8)} ${text}`);
    before = text;
    const [found] = expected.exec(text) ?? [];
    if (found !== undefined) return found;
    if (performance.now() > deadline) throw new Error(`Not ${expected}: ${text}`);
  }
}

/** The same, as a row of the report. */
async function says(who: string, read: () => string, expected: RegExp): Promise<void> {
  rows.push(['', who, await until(read, expected)]);
}

function begin(situation: string): void {
  console.log(situation);
  rows.push([`**${situation}**`, '', '']);
}

async function install(): Promise<void> {
  for (const node of [1, 2, 3]) await until(on(node, 'hostname'), /node/);
  for (const node of [1, 2])
    vm('exec', node, 'drbdadm create-md --force data 2>&1 && drbdadm up data');
  await until(on(1, 'drbdadm cstate data'), /^Connected/);
  vm(
    'exec',
    1,
    'drbdadm -- --clear-bitmap new-current-uuid data/0 && drbdadm primary data',
  );
  const cib = readFileSync('test/fault-injection/vm/cib.xml', 'utf8');
  await until(on(1, 'crm_mon --one-shot | grep Online'), /node1 node2 node3/);
  vm(
    'exec',
    1,
    `cibadmin --modify --allow-create --scope configuration --xml-text '${cib}'`,
  );
}

const write =
  'dd if=/dev/urandom of=/dev/drbd0 bs=4k count=16 oflag=direct status=none';
const disk = (target: string): string =>
  `dmsetup load data --table '0 49152 ${target}' && dmsetup resume data --noudevrules --noudevsync`;
const isReady = /db node1 would run again/;

async function drbd(): Promise<void> {
  begin('DRBD is connected');
  await says('page of node1', page(1, 'services'), isReady);
  await says('`check --now` on node1', command(1, 'check --now'), /^OK.*status 0\)/);

  begin('The cable of DRBD is unplugged');
  vm('cable', 2, 2, 'down');
  vm('exec', 1, write);
  await says(
    'page of node1',
    page(1, 'services'),
    /db node1 [^;]*left with the data of[^;]*/,
  );
  await says(
    '`check --now` on node1',
    command(1, 'check --now'),
    /^WARNING.*data on the other node is not up to date.*status 1\)/,
  );
  await says(
    'may node1 reboot?',
    mayReboot(1),
    /^data on the other node is not up to date[^.]*/,
  );
  vm('cable', 2, 2, 'up');
  await until(page(1, 'services'), isReady);

  begin('The disk of node2 fails');
  vm('exec', 2, disk('error'));
  vm('exec', 1, write);
  await says(
    'page of node1',
    page(1, 'services'),
    /db node1 [^;]*(without data|not run again)[^;]*/,
  );
  await says(
    '`check --now` on node1',
    command(1, 'check --now'),
    /^WARNING.*data on the other node has no disk.*status 1\)/,
  );
  await says(
    'may node1 reboot?',
    mayReboot(1),
    /data on the other node has no disk[^.]*/,
  );

  begin('The disk is back');
  vm('exec', 2, `${disk('linear /dev/vdb 0')} && drbdadm attach data`);
  await says('page of node1', page(1, 'services'), isReady);
  await says('may node1 reboot?', mayReboot(1), /.*can do without node1.*/);
}

async function watchdog(): Promise<void> {
  begin('node1 loses the cable of Corosync, and its watchdog resets it');
  const bootId = on(1, 'cat /proc/sys/kernel/random/boot_id');
  const before = await until(bootId, /.+/);
  vm('cable', 1, 1, 'down');
  await until(page(2, 'services'), /db node2/);
  await until(bootId, new RegExp(`^(?!${before}).+`));
  for (const node of [2, 3])
    await says(
      `page of node${node}`,
      page(node, 'changes'),
      /node1 vanished.*fenced node1.*db started on node2/,
    );

  begin('node1 is back');
  vm('cable', 1, 1, 'up');
  for (const node of [1, 2, 3])
    await says(`page of node${node}`, page(node, 'changes'), /node1 died[^;]*/);
  await until(page(2, 'services'), /db node2 would run again/);
}

async function powerCut(): Promise<void> {
  begin('All nodes lose power, and start again');
  vm('cut');
  vm('start');
  for (const node of [1, 2, 3])
    await says(`page of node${node}`, page(node, 'changes'), /All 3 nodes died[^;]*/);
  await says('and from before', page(3, 'changes'), /node\d fenced node1/);
}

// Also after an error or Ctrl-C: the machines would go on without this process.
process.on('SIGINT', () => process.exit(1));
process.on('exit', () => {
  spawnSync('test/fault-injection/vm/vm', ['down'], { env });
  if (process.env.VM_DIR === undefined) rmSync(folder, { recursive: true });
});

vm('image', `corosync-exporter_${version}_amd64.deb`);
vm('up');
await install();
await drbd();
await watchdog();
await powerCut();
const kernel = ask('exec', 1, 'uname -r');
const module = ask('exec', 1, 'cat /sys/module/drbd/version');
writeReport('kernels', 'Real kernels', [
  `\`npm run drill:kernels\` installs the package in three virtual machines with Debian 12, Linux ${kernel}, Pacemaker, and sbd with the watchdog \`softdog\`. The service db needs the resource data of DRBD ${module}, which is on node1 and node2.`,
  table(['what happens', 'who is asked', 'answer'], rows),
  'The CPUs are emulated, so the times say nothing about real nodes. Not tried here: DRBD 9, a watchdog in hardware, sbd with a shared disk, and a disk that loses its own cache.',
]);
