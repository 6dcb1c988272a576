// Runs the package on real kernels, with DRBD, a watchdog and a power cut:
// npm run soak -- kernels
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { table } from '../../../bench/report.ts';
import { version } from '../../../exporter/util/version.ts';

/** An emulated node needs minutes to start its services. */
const TIMEOUT_MS = 15 * 60_000;
/** With VM_DIR, the image is kept for the next run. */
const directory = process.env.VM_DIR ?? mkdtempSync(join(tmpdir(), 'corosync-vm-'));
const env = { ...process.env, VM_DIR: directory };
const rows: string[][] = [];

function vm(...args: (string | number)[]): string {
  return execFileSync('test/fault-injection/vm/vm', args.map(String), {
    env,
    encoding: 'utf8',
  });
}

/** Returns the output of a command or an HTTP request, even if it fails. Empty while the node is off. */
function queryNode(verb: 'exec' | 'get', node: number, argument: string): string {
  const args = [verb, `${node}`, argument];
  return spawnSync('test/fault-injection/vm/vm', args, {
    env,
    encoding: 'utf8',
  }).stdout.trim();
}

/** The following functions create readers, which `waitForText()` polls. */
const shellOutput = (node: number, line: string) => (): string =>
  queryNode('exec', node, line);

/** Reads the first output line and the exit status of a corosync-exporter command. */
const cliOutput = (node: number, args: string) => (): string =>
  queryNode('exec', node, `corosync-exporter ${args}; echo "(status $?)"`)
    .replace(/( \| .*)?(\n.*)*\n/, ' ')
    .trim();

/** Reads the reboot decision over HTTP, because the command would take a minute to start. */
const rebootDecision = (node: number) => (): string =>
  JSON.parse(queryNode('get', node, `/api/v1/reboot-check?node=node${node}`) || '{}')
    .reason ?? '';

/** Reads a section of the status page as plain text. */
const pageSection = (node: number, id: 'services' | 'history') => (): string => {
  const section = new RegExp(`<section id="${id}">.*?</h2>(.*?)</section>`, 's');
  const [, html = ''] = section.exec(queryNode('get', node, '/')) ?? [];
  return html
    .replace(/<\/(li|summary|p|tr)>/g, '; ')
    .replace(/<[^>]*>/g, ' ')
    .replace(/\s+/g, ' ')
    .replace(/ ;/g, ';')
    .trim();
};

/** Polls until the text matches, and returns the matching part. */
async function waitForText(read: () => string, expected: RegExp): Promise<string> {
  const deadline = performance.now() + TIMEOUT_MS;
  for (let before = ''; ; await sleep(10_000)) {
    const text = read();
    if (text !== before)
      console.log(`  ${new Date().toTimeString().slice(0, 8)} ${text}`);
    before = text;
    const [found] = expected.exec(text) ?? [];
    if (found !== undefined) return found;
    if (performance.now() > deadline)
      throw new Error(`Expected ${expected}, but got: ${text}`);
  }
}

/** Waits for a text, and adds the matching part to the report. */
async function recordText(
  source: string,
  read: () => string,
  expected: RegExp,
): Promise<void> {
  rows.push(['', source, await waitForText(read, expected)]);
}

function beginScenario(title: string): void {
  console.log(title);
  rows.push([`**${title}**`, '', '']);
}

async function setUpCluster(): Promise<void> {
  for (const node of [1, 2, 3])
    await waitForText(shellOutput(node, 'hostname'), /node/);
  for (const node of [1, 2])
    vm('exec', node, 'drbdadm create-md --force data 2>&1 && drbdadm up data');
  await waitForText(shellOutput(1, 'drbdadm cstate data'), /^Connected/);
  vm(
    'exec',
    1,
    'drbdadm -- --clear-bitmap new-current-uuid data/0 && drbdadm primary data',
  );
  const cib = readFileSync('test/fault-injection/vm/cib.xml', 'utf8');
  await waitForText(
    shellOutput(1, 'crm_mon --one-shot | grep Online'),
    /node1 node2 node3/,
  );
  vm(
    'exec',
    1,
    `cibadmin --modify --allow-create --scope configuration --xml-text '${cib}'`,
  );
}

const WRITE_DATA =
  'dd if=/dev/urandom of=/dev/drbd0 bs=4k count=16 oflag=direct status=none';
const remapDisk = (target: string): string =>
  `dmsetup load data --table '0 49152 ${target}' && dmsetup resume data --noudevrules --noudevsync`;
const CAN_FAIL_OVER = /db running node1 can fail over/;

async function testDrbd(): Promise<void> {
  beginScenario('DRBD is connected');
  await recordText('status page of node1', pageSection(1, 'services'), CAN_FAIL_OVER);
  await recordText(
    '`check --now` on node1',
    cliOutput(1, 'check --now'),
    /^OK.*status 0\)/,
  );

  beginScenario('The DRBD cable is unplugged');
  vm('cable', 2, 2, 'down');
  vm('exec', 1, WRITE_DATA);
  await recordText(
    'status page of node1',
    pageSection(1, 'services'),
    /db running node1[^;]*would use (data from|outdated data)[^;]*/,
  );
  await recordText(
    '`check --now` on node1',
    cliOutput(1, 'check --now'),
    /^WARNING.*not up to date \[DrbdCopyOld\].*status 1\)/,
  );
  await recordText(
    'reboot decision for node1',
    rebootDecision(1),
    /^Do not reboot node1\..*is not up to date[^.]*/,
  );
  vm('cable', 2, 2, 'up');
  await waitForText(pageSection(1, 'services'), CAN_FAIL_OVER);

  beginScenario('The disk of node2 fails');
  vm('exec', 2, remapDisk('error'));
  vm('exec', 1, WRITE_DATA);
  await recordText(
    'status page of node1',
    pageSection(1, 'services'),
    /db running node1[^;]*(no usable replica|cannot fail over)[^;]*/,
  );
  await recordText(
    '`check --now` on node1',
    cliOutput(1, 'check --now'),
    /^WARNING.*has no disk \[DrbdCopyOld\].*status 1\)/,
  );
  await recordText(
    'reboot decision for node1',
    rebootDecision(1),
    /^Do not reboot node1\..*has no disk[^.]*/,
  );

  beginScenario('The disk is restored');
  vm('exec', 2, `${remapDisk('linear /dev/vdb 0')} && drbdadm attach data`);
  await recordText('status page of node1', pageSection(1, 'services'), CAN_FAIL_OVER);
  await recordText(
    'reboot decision for node1',
    rebootDecision(1),
    /^node1 may reboot\..*/,
  );
}

async function testWatchdog(): Promise<void> {
  beginScenario('node1 loses its Corosync cable, and its watchdog resets it');
  const bootId = shellOutput(1, 'cat /proc/sys/kernel/random/boot_id');
  const before = await waitForText(bootId, /.+/);
  vm('cable', 1, 1, 'down');
  await waitForText(pageSection(2, 'services'), /db running node2/);
  await waitForText(bootId, new RegExp(`^(?!${before}).+`));
  for (const node of [2, 3])
    await recordText(
      `status page of node${node}`,
      pageSection(node, 'history'),
      /node1 was fenced.*fenced node1.*db started on node2/,
    );

  beginScenario('node1 rejoins');
  vm('cable', 1, 1, 'up');
  for (const node of [1, 2, 3])
    await recordText(
      `status page of node${node}`,
      pageSection(node, 'history'),
      /node1 was (isolated, then )?fenced[^;]*/,
    );
  await waitForText(pageSection(2, 'services'), /db running node2 can fail over/);
}

async function testPowerCut(): Promise<void> {
  beginScenario('All nodes lose power, and start again');
  vm('cut');
  vm('start');
  for (const node of [1, 2, 3])
    await recordText(
      `status page of node${node}`,
      pageSection(node, 'history'),
      /All 3 nodes probably crashed[^;]*/,
    );
  await recordText(
    'earlier history on node3',
    pageSection(3, 'history'),
    /node\d fenced node1/,
  );
}

// The machines would outlive this process, so they are also stopped after an error or Ctrl-C.
process.on('SIGINT', () => process.exit(1));
process.on('exit', () => {
  spawnSync('test/fault-injection/vm/vm', ['down'], { env });
  if (process.env.VM_DIR === undefined) rmSync(directory, { recursive: true });
});

vm('image', `corosync-exporter_${version}_amd64.deb`);
vm('up');
await setUpCluster();
await testDrbd();
await testWatchdog();
await testPowerCut();
const kernel = queryNode('exec', 1, 'uname -r');
const module = queryNode('exec', 1, 'cat /sys/module/drbd/version');
console.log(
  `Linux ${kernel}, DRBD ${module}\n${table(['scenario', 'source', 'output'], rows)}`,
);
