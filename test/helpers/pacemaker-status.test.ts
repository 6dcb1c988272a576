import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  existsSync,
  mkdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeAll, beforeEach, expect, test, vi } from 'vitest';
import {
  openHelperOutput,
  requestRefresh,
} from '../../exporter/collectors/pacemaker/helper-client.ts';
import { parseXml } from '../../exporter/collectors/pacemaker/parse/xml.ts';
import { tempDir } from '../support/temp-dir.ts';

// A busy machine can need long. The end of a test would not stop what it has begun.
vi.setConfig({ testTimeout: 120_000, hookTimeout: 60_000 });

// The real pacemaker-status, with programs of Pacemaker that only print files.
const programs = {
  // Like that of Pacemaker 3.0.2, it takes no --pid-file. It writes the status at its
  // start, and again after each change.
  crm_mon: `case "$*" in
    *--help-all*) echo --exclude; exit ;;
    *--pid-file*) exit 1 ;;
    *--daemonize*) ;;
    *) cat status.xml; exit ;;
  esac
  echo >>starts
  to="$*"
  rm -f written
  while sleep 0.1; do
    [ ! -e late -o ! -e written ] && [ status.xml -nt written ] || continue
    touch -r status.xml written
    cat status.xml >"\${to##*--output-to=}"
  done`,
  cibadmin: '[ ! -e busy ] || { rm busy; exit 124; }; cat configuration.xml',
  crm_node: 'echo node1',
  crm_simulate: `echo '<transition_graph transition_id="0"/>'`,
};
const status = readFileSync(
  'test/collectors/pacemaker/situations/healthy-status.xml',
  'utf8',
);
const later = status.replace(/<last_update time="[^"]*"/, '<last_update time="later"');
const answers = join(tempDir, 'answers');
const write = (name: string, text: string) => writeFileSync(join(tempDir, name), text);
const read = (name: string) =>
  existsSync(join(answers, name)) ? readFileSync(join(answers, name), 'utf8') : '';

const env = { ...process.env, PATH: `${tempDir}/bin:${process.env.PATH}` };
let daemon: ChildProcess;
let service: ChildProcess;
beforeAll(() => {
  for (const name of ['bin', 'answers']) mkdirSync(join(tempDir, name));
  for (const [name, text] of Object.entries(programs)) {
    writeFileSync(join(tempDir, 'bin', name), `#!/bin/bash\ncd ${tempDir}\n${text}\n`, {
      mode: 0o755,
    });
  }
  // The script looks for Pacemaker's daemons by their names.
  symlinkSync('/bin/bash', join(tempDir, 'bin/pacemaker-controld'));
  execFileSync('node', ['helpers/build.mjs', join(tempDir, 'bin')]);
  const script = readFileSync(join(tempDir, 'bin/pacemaker-status'), 'utf8')
    .replace(/\/(run|etc\/\w+)(?=\/sbd)/g, tempDir)
    .replace('SETTLE_TIMEOUT_SECONDS = 60', 'SETTLE_TIMEOUT_SECONDS = 3');
  writeFileSync(join(tempDir, 'bin/pacemaker-status'), script, { mode: 0o755 });
});
const start = () =>
  spawn('pacemaker-status', [answers], { env, stdio: 'ignore', detached: true });
const end = async () => {
  expect(service.exitCode).toBeNull();
  const ended = once(service, 'exit');
  // As systemd does, to the programs that it waits for, too.
  process.kill(-Number(service.pid));
  await ended;
};
beforeEach(async () => {
  write('configuration.xml', '<configuration>\n</configuration>\n');
  write('status.xml', status);
  for (const name of ['written', 'starts', 'busy', 'answers/status.xml'])
    rmSync(join(tempDir, name), { force: true });
  daemon = spawn('pacemaker-controld', ['-c', 'while sleep 0.1; do :; done'], { env });
  service = start();
  await expect.poll(() => read('status.xml'), { timeout: 50_000 }).toContain('<nodes>');
});
afterEach(async () => {
  daemon.kill();
  await end();
});

test('no password leaves the configuration, wherever it stands', async () => {
  const secret = (name: string, value = 'SECRET') =>
    `<nvpair id="${name}" name="${name}" value="${value}"/>`;
  const parameters = (...pairs: string[]) =>
    `<instance_attributes id="i">${pairs.join('')}</instance_attributes>`;
  const xml = `<configuration><!-- SECRET
<node id="9" uname="SECRET"/>
--><![CDATA[SECRET]]><crm_config><cluster_property_set id="c">${secret('site_key')}${secret('hana_ha1_site_srHook_S2', 'SOK')}</cluster_property_set></crm_config>
<nodes><node id="1" uname="node1" description="SECRET">${parameters(secret('rack'), secret('rack', '1'), secret('key'))}
<utilization id="u">${secret('cpu')}${secret('memory', '64')}</utilization></node></nodes>
<resources><primitive id="ipmi" class="stonith" type="fence_ipmilan" description="SECRET">
${parameters(secret('passwd'), secret('community', 'node1'), secret('hostname', 'node1'), secret('pcmk_host_list', 'node1'))}
<operations><op id="o" name="monitor" description="SECRET">${parameters(secret('ip'))}</op></operations></primitive>
<group id="web">${parameters(secret('password'))}<meta_attributes id="m">${secret('target-role', 'Stopped')}${secret('pin')}
</meta_attributes><primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr2"/></group>
<bundle id="box"><podman image="box" options="--env=PASSWORD=SECRET" run-command="SECRET"/>
<storage><storage-mapping id="s" source-dir="/" target-dir="/" options="SECRET"/></storage></bundle></resources>
<constraints><rsc_location id="l" rsc="vip"><rule id="r"><expression id="e" attribute="key" value="SECRET"/>
<expression id="p" attribute="pingd" value="SECRET"/></rule></rsc_location>
</constraints><fencing-topology>
<fencing-level id="f" target-attribute="rack" target-value="1" index="1" devices="ipmi"/></fencing-topology>
<acls><acl_role id="a" description="SECRET"/></acls><alerts><alert id="t" path="SECRET">${parameters(secret('token'))}
<recipient id="v" value="SECRET"/></alert></alerts><rsc_defaults><meta_attributes id="d">${secret('auth')}</meta_attributes>
</rsc_defaults></configuration>
`;
  write('configuration.xml', xml.replaceAll('><', '>\n<'));
  write('status.xml', later);
  await expect.poll(() => read('configuration.xml')).toContain('id="vip"');
  const found = read('configuration.xml');
  expect(found).not.toContain('SECRET');
  expect(found.match(/(?<=<nvpair id=")[^"]+/g)).toEqual([
    'hana_ha1_site_srHook_S2',
    'rack',
    'memory',
    'hostname',
    'pcmk_host_list',
  ]);
  expect(found.match(/<expression.*?>/g)).toEqual(['<expression attribute="pingd" />']);
  expect(parseXml(found)[0]?.children).toHaveLength(7);
});

test('a configuration that is busy for a moment takes no metrics away', async () => {
  write('busy', '');
  write('status.xml', later);
  await expect.poll(() => read('status.xml')).toContain('later');
});

test('a status that belongs to a new configuration has one number, which is new', async () => {
  const numbers = () => read('status.xml').match(/(?<=<!-- )\d+(?= -->)/g);
  const [before] = numbers() ?? [];
  write('configuration.xml', '<configuration>\n<tags>\n</tags>\n</configuration>\n');
  write('status.xml', later);
  await expect.poll(numbers).toEqual([`${Number(before) + 1}`]);
});

test.each([
  ['a rule', '<expression id="e" attribute="eth1" operation="eq" value="1"/>'],
  ['a score', '<rule id="r" score-attribute="eth1"/>'],
  ['a colocation', '<rsc_colocation id="c" node-attribute="eth1"/>'],
])('only an attribute for which %s asks is a change', async (_, rule) => {
  const numberWith = async (name: string, value: number) => {
    const attribute = `<attribute name="${name}" value="${value}"/>`;
    write('status.xml', status.replace('</nodes>', `${attribute}\n</nodes>`));
    await expect.poll(() => read('status.xml')).toContain(attribute);
    return read('status.xml').match(/(?<=<!-- )\d+(?= -->)/)?.[0];
  };
  write('configuration.xml', `<configuration>\n${rule}\n</configuration>\n`);
  await numberWith('load', 1);
  const before = await numberWith('load', 2);
  expect(await numberWith('load', 3)).toBe(before);
  const good = await numberWith('eth1', 1);
  expect(await numberWith('eth1', 0)).not.toBe(good);
});

test('an exporter that has to know the truth does not wait for crm_mon', async () => {
  write('late', '');
  write('status.xml', later);
  // Several can ask at the same time.
  expect(await Promise.all([requestRefresh(answers), requestRefresh(answers)])).toEqual(
    [true, true],
  );
  expect(read('status.xml')).toContain('later');
  rmSync(join(tempDir, 'late'));
  process.kill(Number(service.pid), 'SIGSTOP');
  const silence = await requestRefresh(answers);
  process.kill(Number(service.pid), 'SIGCONT');
  expect(silence).toBe(false);
});

test('an exporter of version 0.5 finds no prediction of its own version', async () => {
  write('answers/failover.xml', '<!-- 1 -->');
  await end();
  service = start();
  await expect.poll(() => existsSync(join(answers, 'failover.xml'))).toBe(false);
});

test('the empty answer with which Pacemaker 2.0 ends is none', async () => {
  const stamp = () => read('status.xml').split('\n').at(-2);
  const before = stamp();
  write('status.xml', `<pacemaker-result>\n</pacemaker-result>\n${later}`);
  await expect.poll(() => read('status.xml')).toContain('later');
  expect(stamp()).toBe(before);
});

test('SBD devices of which one hangs and one is lost', async () => {
  write(
    'sbd',
    '# SBD_DEVICE="/dev/x"\nSBD_DEVICE="/dev/a; /dev/b"\nSBD_OPTS="-W -d /dev/c -v"\n',
  );
  const watcher = (device: string, pause: number) =>
    `(exec -a 'sbd: watcher: ${device} - slot: 0' bash -c 'while sleep ${pause}; do :; done') &`;
  const script = `echo $$ >${tempDir}/sbd.pid; ${watcher('/dev/a', 1)} ${watcher('/dev/b', 60)} wait`;
  const sbd = spawn('bash', ['-c', script], { detached: true });
  await expect.poll(() => existsSync(join(tempDir, 'sbd.pid'))).toBe(true);
  await end();
  service = start();
  const found = new Set<string>();
  const look = () => {
    // Each status is another turn.
    write('status.xml', status);
    const devices = openHelperOutput(answers)('status')?.sbd ?? [];
    return found.add(devices.map(({ device, up }) => `${device} ${up}`).join()).size;
  };
  const isKnown = expect.poll(look, { timeout: 60_000 }).toBe(2);
  await isKnown.finally(() => process.kill(-Number(sbd.pid)));
  expect([...found]).toEqual(['', '/dev/a true,/dev/b false,/dev/c false']);
});

test('where Pacemaker is stopped, nothing is written that would wake the exporter again', async () => {
  daemon.kill();
  await end();
  const file = join(answers, 'status.xml');
  writeFileSync(file, '');
  utimesSync(file, 1, 1);
  rmSync(join(tempDir, 'starts'));
  service = start();
  await expect.poll(() => existsSync(join(tempDir, 'starts'))).toBe(true);
  expect(statSync(file).mtimeMs).toBe(1000);
});

test('in a small cluster, many predictions in a row come without a pause', async () => {
  const stampIn = (name: string) => read(name).split('\n').at(-2);
  for (let turn = 0; turn < 13; turn += 1) {
    const role = `role="Promoting${turn}"`;
    write('status.xml', status.replace('role="Unpromoted"', role));
    await expect.poll(() => read('status.xml')).toContain(role);
    await expect
      .poll(() => stampIn('losses.xml'), { timeout: 40_000 })
      .toBe(stampIn('status.xml'));
  }
}, 300_000);

test('there is a prediction also while something changes all the time', async () => {
  const stampIn = (name: string) => read(name).split('\n').at(-2);
  let turn = 0;
  const restless = setInterval(() => {
    turn += 1;
    write('status.xml', status.replace('role="Unpromoted"', `role="Promoting${turn}"`));
  }, 500);
  const isPredicted = () => {
    const stamp = stampIn('losses.xml');
    return turn > 8 && stamp !== undefined && stamp === stampIn('status.xml');
  };
  try {
    await expect.poll(isPredicted, { timeout: 60_000 }).toBe(true);
    // It counts for the next changes, too.
    const known = turn;
    await expect.poll(() => turn).toBeGreaterThan(known + 2);
    expect(isPredicted()).toBe(true);
  } finally {
    clearInterval(restless);
  }
});

test('such a prediction does not count for an exporter that has to know the truth', async () => {
  const stampIn = (name: string) => read(name).split('\n').at(-2);
  let turn = 0;
  const change = () => {
    turn += 1;
    write('status.xml', status.replace('role="Unpromoted"', `role="Promoting${turn}"`));
  };
  const isPredicted = () => {
    change();
    return turn > 8 && stampIn('losses.xml') === stampIn('status.xml');
  };
  await expect.poll(isPredicted, { timeout: 60_000, interval: 500 }).toBe(true);
  const old = stampIn('losses.xml');
  change();
  await expect.poll(() => requestRefresh(answers), { timeout: 60_000 }).toBe(true);
  expect(stampIn('status.xml')).not.toBe(old);
});
