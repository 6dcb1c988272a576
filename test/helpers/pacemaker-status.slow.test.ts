import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  existsSync,
  mkdirSync,
  openSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeAll, beforeEach, expect, test, vi } from 'vitest';
import { parseXml } from '../../exporter/collectors/pacemaker/parse/xml.ts';
import {
  createStatusFileReader,
  requestPacemakerStatusRefresh,
} from '../../exporter/collectors/pacemaker/reading/helper-client.ts';
import { tempDir } from '../support/temp-dir.ts';

// A busy machine can be slow, and a test that times out would leave processes behind.
vi.setConfig({ testTimeout: 120_000, hookTimeout: 60_000 });

// These tests run the built pacemaker-status with fake Pacemaker tools that print files.
// A tool fails once if the file TOOL.fails is empty, and always if that has any content.
// A query of the CIB's version never fails, so that it does not use up a failure.
// It sends one SIGTERM to its parent if the pattern in TOOL.signals matches that PID.
const fakeTools = {
  // Like crm_mon 3.0.2, it rejects --pid-file. It reports when it starts, and after each
  // change unless the file "late" exists. It runs the file "race" between its read and its first report.
  crm_mon: `case "$*" in
    *--help-all*) echo --exclude; exit ;;
    --version) cat version; exit ;;
    *--pid-file*) exit 1 ;;
    *--daemonize*) ;;
    *) cat status.xml; exit ;;
  esac
  echo >>starts
  to="$*"
  rm -f written
  [ ! -e race ] || { cp status.xml old; . ./race; rm race; touch -r status.xml written; cat old >"\${to##*--output-to=}"; }
  while sleep 0.1; do
    [ ! -e late -o ! -e written ] && [ status.xml -nt written ] || continue
    touch -r status.xml written
    cat status.xml >"\${to##*--output-to=}"
  done`,
  cibadmin:
    'echo "$*" >>queries; [[ $* != *--no-children* || ! -e cib ]] || exec cat cib; cat configuration.xml',
  crm_node: 'echo node1',
  crm_simulate: `echo '<transition_graph transition_id="0"/>'`,
};
const status = readFileSync(
  'test/collectors/pacemaker/situations/healthy-status.xml',
  'utf8',
);
const laterStatus = status.replace(
  /<last_update time="[^"]*"/,
  '<last_update time="later"',
);
const outputDirectory = join(tempDir, 'output');
const write = (name: string, text: string) => writeFileSync(join(tempDir, name), text);
const read = (name: string) =>
  existsSync(join(outputDirectory, name))
    ? readFileSync(join(outputDirectory, name), 'utf8')
    : '';
/** Returns the comment that ends an output file. */
const readGeneration = (name: string) => read(name).split('\n').at(-2);

const env = { ...process.env, PATH: `${tempDir}/bin:${process.env.PATH}` };
let controller: ChildProcess;
let helper: ChildProcess;
beforeAll(() => {
  for (const name of ['bin', 'output']) mkdirSync(join(tempDir, name));
  for (const [name, text] of Object.entries(fakeTools)) {
    const fail = `[[ ! -e ${name}.fails || $* == *--no-children* ]] || { [ -s ${name}.fails ] || rm ${name}.fails; printf 'Refused\\n<nvpair value="SECRET"/>' >&2; exit 124; }`;
    const signal = `[[ ! -e ${name}.signals || $PPID != $(<${name}.signals) ]] || { kill $PPID; rm ${name}.signals; sleep 0.5; }`;
    const script = `#!/bin/bash\ncd ${tempDir}\n${fail}\n${signal}\n${text}\n`;
    writeFileSync(join(tempDir, 'bin', name), script, { mode: 0o755 });
  }
  // The helper finds Pacemaker's daemons by their process names.
  symlinkSync('/bin/bash', join(tempDir, 'bin/pacemaker-controld'));
  execFileSync('node', ['helpers/build.mjs', join(tempDir, 'bin')]);
  const script = readFileSync(join(tempDir, 'bin/pacemaker-status'), 'utf8')
    .replace(/\/(run|etc\/\w+)(?=\/sbd)/g, tempDir)
    .replace('SETTLE_TIMEOUT_SECONDS = 60', 'SETTLE_TIMEOUT_SECONDS = 3')
    .replace('MAX_READ_DELAY_SECONDS = 40', 'MAX_READ_DELAY_SECONDS = 1')
    .replace('FAILURE_PENALTY_TOKENS = 300', 'FAILURE_PENALTY_TOKENS = 30');
  writeFileSync(join(tempDir, 'bin/pacemaker-status'), script, { mode: 0o755 });
});
const startHelper = () =>
  spawn('pacemaker-status', [outputDirectory], {
    env,
    stdio: ['ignore', 'ignore', openSync(join(outputDirectory, 'log'), 'w')],
    detached: true,
  });
const stopHelper = async () => {
  expect(helper.exitCode).toBeNull();
  const ended = once(helper, 'exit');
  // Like systemd, signal the tools that the helper is waiting for, too.
  process.kill(-Number(helper.pid));
  await ended;
};
beforeEach(async () => {
  write('configuration.xml', '<configuration>\n</configuration>\n');
  write('status.xml', status);
  write('version', 'Pacemaker 3.0.2');
  for (const name of ['written', 'starts', 'cib', 'output/status.xml'])
    rmSync(join(tempDir, name), { force: true });
  controller = spawn('pacemaker-controld', ['-c', 'while sleep 0.1; do :; done'], {
    env,
  });
  helper = startHelper();
  await expect.poll(() => read('status.xml'), { timeout: 50_000 }).toContain('<nodes>');
});
afterEach(async () => {
  controller.kill();
  await stopHelper();
});

test('has published its format by the time of its first status', () => {
  expect(read('format.xml')).toBe('<format number="1" />\n');
});

test('redacts passwords in every part of the configuration', async () => {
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
<group id="web">${parameters(secret('password'), secret('terminate'))}<meta_attributes id="m">${secret('target-role', 'Stopped')}${secret('pin')}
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
  write('status.xml', laterStatus);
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

test('publishes the delay parameter only of a fence device, and only as a number', async () => {
  const resource = (id: string, attributes: string, delay: string, tag = 'primitive') =>
    `<${tag} id="${id}" ${attributes}><instance_attributes id="${id}-parameters">
<nvpair id="${id}-delay" name="delay" value="${delay}"/></instance_attributes></${tag}>`;
  const resources = [
    resource('ipmi', 'class="stonith"', '15'),
    resource('shared', 'class="stonith"', '5', 'template'),
    resource('derived', 'template="shared"', '10'),
    resource('text', 'class="stonith"', '15 SECRET'),
    resource('service', 'class="ocf"', '15'),
  ];
  write('configuration.xml', `<resources>${resources.join('\n')}</resources>`);
  write('status.xml', laterStatus);
  await expect.poll(() => read('configuration.xml')).toContain('id="service"');
  expect(read('configuration.xml').match(/<nvpair .*?>/g)).toEqual([
    '<nvpair id="ipmi-delay" name="delay" value="15" />',
    '<nvpair id="shared-delay" name="delay" value="5" />',
    '<nvpair id="derived-delay" name="delay" value="10" />',
  ]);
});

test('publishes the status even if cibadmin times out once', async () => {
  write('cibadmin.fails', '');
  write('status.xml', laterStatus);
  await expect.poll(() => read('status.xml')).toContain('later');
});

const PATIENTLY = { timeout: 60_000, interval: 500 };
const readLog = (): string[] =>
  read('log').match(/^Can[^:\n]* (status|failovers)\b.*/gm) ?? [];
const hasStatus = (): boolean => read('status.xml') !== '';
const hasPrediction = (): boolean =>
  hasStatus() && readGeneration('reasons.xml') === readGeneration('status.xml');
const changeConfiguration = (id: string): void =>
  write('configuration.xml', `<configuration>\n<tags id="${id}"/>\n</configuration>\n`);

test.each([
  { tool: 'crm_mon', isPublished: hasStatus },
  { tool: 'cibadmin', isPublished: hasStatus },
  { tool: 'crm_node', isPublished: hasPrediction },
  { tool: 'crm_simulate', isPublished: hasPrediction },
])(
  'overcomes one failure of $tool, and logs a lasting one and withdraws its result',
  async ({ tool, isPublished }) => {
    const failure = join(tempDir, `${tool}.fails`);
    // A request makes the helper read at once, instead of after its retry delay.
    const askAndCheck = async (): Promise<boolean> => {
      await requestPacemakerStatusRefresh(outputDirectory);
      return isPublished();
    };
    await expect.poll(hasPrediction, PATIENTLY).toBe(true);
    writeFileSync(failure, '');
    changeConfiguration('once');
    await requestPacemakerStatusRefresh(outputDirectory);
    await expect.poll(() => existsSync(failure), PATIENTLY).toBe(false);
    await expect.poll(isPublished, PATIENTLY).toBe(true);

    writeFileSync(failure, 'always');
    try {
      changeConfiguration('always');
      // After a failed read of the CIB, the request stays open until the next report.
      write('status.xml', laterStatus);
      await expect.poll(askAndCheck, PATIENTLY).toBe(false);
      await expect.poll(() => readLog().at(-1), PATIENTLY).toMatch(/^Cannot/);
    } finally {
      rmSync(failure);
    }
    // Each further request would discard a provisional prediction.
    await expect
      .poll(() => requestPacemakerStatusRefresh(outputDirectory), PATIENTLY)
      .toBe(true);
    await expect.poll(isPublished, PATIENTLY).toBe(true);
    await expect.poll(() => readLog().at(-1), PATIENTLY).toMatch(/ again$/);
    const [earlier, logged] = [readLog().at(-3), readLog().at(-2)];
    expect(logged).toMatch(new RegExp(`: ${tool} exited with status 124: Refused$`));
    expect(earlier).not.toBe(logged);
  },
);

test("withdraws sbd's timeouts while its file is unreadable, but stays alive", async () => {
  const file = join(tempDir, 'sbd');
  const wakeAndRead = (): string => {
    write('status.xml', status);
    return read('sbd.xml');
  };
  write('sbd', 'SBD_DEVICE=/dev/a\n');
  write('sbd.pid', `${controller.pid}`);
  try {
    await expect.poll(wakeAndRead, PATIENTLY).toContain('devices="1"');
    rmSync(file);
    mkdirSync(file);
    await expect.poll(wakeAndRead, PATIENTLY).toBe('');
    rmSync(join(outputDirectory, 'alive'));
    await expect.poll(() => wakeAndRead() + read('alive'), PATIENTLY).not.toBe('');
    rmSync(file, { recursive: true });
    write('sbd', 'SBD_DEVICE=/dev/a\n');
    await expect.poll(wakeAndRead, PATIENTLY).toContain('devices="1"');
  } finally {
    for (const path of [file, `${file}.pid`]) rmSync(path, { recursive: true });
  }
});

test('increases the generation by one when the configuration changes', async () => {
  const readGenerations = () => read('status.xml').match(/(?<=<!-- )\d+(?= -->)/g);
  const [before] = readGenerations() ?? [];
  write('configuration.xml', '<configuration>\n<tags>\n</tags>\n</configuration>\n');
  write('status.xml', laterStatus);
  await expect.poll(readGenerations).toEqual([`${Number(before) + 1}`]);
});

test('publishes a change of the configuration that coincides with a new promotion score', async () => {
  const writeScore = (score: number): void =>
    write(
      'status.xml',
      status.replace('</nodes>', `<attribute name="master-db" value="${score}"/>\n$&`),
    );
  writeScore(1);
  await requestPacemakerStatusRefresh(outputDirectory);
  const before = readGeneration('status.xml');
  write('configuration.xml', '<configuration>\n<tags>\n</tags>\n</configuration>\n');
  writeScore(2);
  await expect.poll(() => readGeneration('status.xml')).not.toBe(before);
  expect(read('status.xml')).toContain('name="master-db" value="2"');
});

test.each([
  ['a rule', '<expression id="e" attribute="eth1" operation="eq" value="1"/>'],
  ['a score', '<rule id="r" score-attribute="eth1"/>'],
  ['a colocation', '<rsc_colocation id="c" node-attribute="eth1"/>'],
])(
  'during a reboot decision, increases the generation only for a node attribute that %s refers to',
  async (_, rule) => {
    const generationWith = async (name: string, value: number) => {
      const attribute = `<attribute name="${name}" value="${value}"/>`;
      write('status.xml', status.replace('</nodes>', `${attribute}\n</nodes>`));
      await expect.poll(() => read('status.xml')).toContain(attribute);
      return read('status.xml').match(/(?<=<!-- )\d+(?= -->)/)?.[0];
    };
    write('configuration.xml', `<configuration>\n${rule}\n</configuration>\n`);
    await requestPacemakerStatusRefresh(outputDirectory);
    await generationWith('load', 1);
    const before = await generationWith('load', 2);
    expect(await generationWith('load', 3)).toBe(before);
    const good = await generationWith('eth1', 1);
    expect(await generationWith('eth1', 0)).not.toBe(good);
  },
);

test.each([
  {
    change: 'the owner of a ticket',
    before: '<ticket_state id="T" owner="1" expires="100" term="1"/>',
    irrelevant: '<ticket_state id="T" owner="1" expires="200" term="2"/>',
    relevant: '<ticket_state id="T" owner="-1" expires="200" term="2"/>',
  },
  {
    change: 'the result of a failed operation',
    before: '<lrm_rsc_op id="db_last_failure_0" rc-code="1" call-id="1"/>',
    irrelevant: '<lrm_rsc_op id="db_last_failure_0" rc-code="1" call-id="2"/>',
    relevant: '<lrm_rsc_op id="db_last_failure_0" rc-code="5" call-id="2"/>',
  },
])(
  'increases the generation for $change, but not for its counters and times',
  async ({ before, irrelevant, relevant }) => {
    const generationWith = async (element: string) => {
      const xml = `<xpath-query>\n<configuration/>\n${element}\n</xpath-query>\n`;
      write('configuration.xml', xml);
      expect(await requestPacemakerStatusRefresh(outputDirectory)).toBe(true);
      return readGeneration('status.xml');
    };
    const first = await generationWith(before);
    expect(await generationWith(irrelevant)).toBe(first);
    expect(await generationWith(relevant)).not.toBe(first);
  },
);

test('a refresh request publishes a change that crm_mon has not reported yet', async () => {
  write('late', '');
  write('status.xml', laterStatus);
  // Concurrent requests are all served.
  expect(
    await Promise.all([
      requestPacemakerStatusRefresh(outputDirectory),
      requestPacemakerStatusRefresh(outputDirectory),
    ]),
  ).toEqual([true, true]);
  expect(read('status.xml')).toContain('later');
  rmSync(join(tempDir, 'late'));
  process.kill(Number(helper.pid), 'SIGSTOP');
  const isRefreshed = await requestPacemakerStatusRefresh(outputDirectory);
  process.kill(Number(helper.pid), 'SIGCONT');
  expect(isRefreshed).toBe(false);
});

test('restarts a crm_mon that has missed a change during its start, and only that one', async () => {
  const countStarts = () => readFileSync(join(tempDir, 'starts'), 'utf8').length;
  const before = countStarts();
  write('later.xml', laterStatus);
  write('cib', '<cib epoch="5" num_updates="1"/>');
  write(
    'race',
    `cp later.xml status.xml; echo '<cib epoch="5" num_updates="2"/>' >cib`,
  );
  await requestPacemakerStatusRefresh(outputDirectory);
  await expect.poll(() => read('status.xml'), PATIENTLY).toContain('later');
  const confirmedAt = () => statSync(join(outputDirectory, 'alive')).mtimeMs;
  await expect.poll(confirmedAt, PATIENTLY).toBeGreaterThan(Date.now() + 1_000);
  expect(countStarts()).toBe(before + 2);
});

test.each([
  ['2.0.5', 0],
  ['2.1.0', 2],
])(
  'with Pacemaker %s, a start of crm_mon costs %i queries of the version',
  async (version, count) => {
    await stopHelper();
    write('version', `Pacemaker ${version}`);
    write('queries', '');
    write('status.xml', laterStatus);
    rmSync(join(tempDir, 'written'), { force: true });
    helper = startHelper();
    await expect.poll(() => read('status.xml'), PATIENTLY).toContain('later');
    const queries = readFileSync(join(tempDir, 'queries'), 'utf8');
    expect(queries.match(/--no-children/g) ?? []).toHaveLength(count);
  },
);

test('finishes its current step before a signal ends it', async () => {
  await expect.poll(hasPrediction, PATIENTLY).toBe(true);
  const ended = once(helper, 'exit');
  changeConfiguration('last');
  write('cibadmin.signals', `${helper.pid}`);
  write('status.xml', laterStatus);
  const result = await ended;
  const configuration = read('configuration.xml');
  helper = startHelper();
  expect(result).toEqual([0, null]);
  expect(configuration).toContain('last');
});

test('keeps running if a signal ends a prediction', async () => {
  await expect.poll(hasPrediction, PATIENTLY).toBe(true);
  write('crm_node.signals', '*');
  changeConfiguration('changed');
  write('status.xml', laterStatus);
  await expect
    .poll(() => existsSync(join(tempDir, 'crm_node.signals')), PATIENTLY)
    .toBe(false);
  await expect.poll(hasPrediction, PATIENTLY).toBe(true);
  expect(await requestPacemakerStatusRefresh(outputDirectory)).toBe(true);
});

test('ignores the empty report that crm_mon 2.0 writes before it exits', async () => {
  const before = readGeneration('status.xml');
  write('status.xml', `<pacemaker-result>\n</pacemaker-result>\n${laterStatus}`);
  await expect.poll(() => read('status.xml')).toContain('later');
  expect(readGeneration('status.xml')).toBe(before);
});

test('reports a hanging SBD device and a lost one as down', async () => {
  write(
    'sbd',
    '# SBD_DEVICE="/dev/x"\nSBD_DEVICE="/dev/a; /dev/b"\nSBD_OPTS="-W -d /dev/c -v"\n',
  );
  const watcher = (device: string, pause: number) =>
    `(exec -a 'sbd: watcher: ${device} - slot: 0' bash -c 'while sleep ${pause}; do :; done') &`;
  const script = `echo $$ >${tempDir}/sbd.pid; ${watcher('/dev/a', 1)} ${watcher('/dev/b', 60)} wait`;
  const sbd = spawn('bash', ['-c', script], { detached: true });
  await expect.poll(() => existsSync(join(tempDir, 'sbd.pid'))).toBe(true);
  await stopHelper();
  helper = startHelper();
  const found = new Set<string>();
  const countDistinctResults = () => {
    // Each report wakes the main loop.
    write('status.xml', status);
    const devices = createStatusFileReader(outputDirectory)('status')?.sbd ?? [];
    return found.add(devices.map(({ device, up }) => `${device} ${up}`).join()).size;
  };
  const secondResult = expect.poll(countDistinctResults, { timeout: 60_000 }).toBe(2);
  await secondResult.finally(() => process.kill(-Number(sbd.pid)));
  expect([...found]).toEqual(['', '/dev/a true,/dev/b false,/dev/c false']);
});

test('does not rewrite an empty status.xml while Pacemaker is stopped', async () => {
  controller.kill();
  await stopHelper();
  // Like the real one without Pacemaker, crm_mon now has nothing to report.
  rmSync(join(tempDir, 'status.xml'));
  const file = join(outputDirectory, 'status.xml');
  writeFileSync(file, '');
  utimesSync(file, 1, 1);
  rmSync(join(tempDir, 'starts'));
  helper = startHelper();
  await expect.poll(() => existsSync(join(tempDir, 'starts'))).toBe(true);
  expect(statSync(file).mtimeMs).toBe(1000);
});

test('does not rate-limit consecutive predictions in a small cluster', async () => {
  for (let changeCount = 0; changeCount < 13; changeCount += 1) {
    const role = `role="Promoting${changeCount}"`;
    write('status.xml', status.replace('role="Unpromoted"', role));
    await expect.poll(() => read('status.xml')).toContain(role);
    await expect
      .poll(() => readGeneration('losses.xml'), { timeout: 40_000 })
      .toBe(readGeneration('status.xml'));
  }
}, 300_000);

test('publishes a provisional prediction while the cluster keeps changing', async () => {
  let changeCount = 0;
  const changeTimer = setInterval(() => {
    changeCount += 1;
    write(
      'status.xml',
      status.replace('role="Unpromoted"', `role="Promoting${changeCount}"`),
    );
  }, 500);
  const isPredicted = () => {
    const generation = readGeneration('losses.xml');
    return (
      changeCount > 8 &&
      generation !== undefined &&
      generation === readGeneration('status.xml')
    );
  };
  try {
    await expect.poll(isPredicted, { timeout: 60_000 }).toBe(true);
    // The prediction remains valid during further changes.
    const changesSoFar = changeCount;
    await expect.poll(() => changeCount).toBeGreaterThan(changesSoFar + 2);
    expect(isPredicted()).toBe(true);
  } finally {
    clearInterval(changeTimer);
  }
});

test('a refresh request invalidates a provisional prediction', async () => {
  let changeCount = 0;
  const change = () => {
    changeCount += 1;
    write(
      'status.xml',
      status.replace('role="Unpromoted"', `role="Promoting${changeCount}"`),
    );
  };
  const isPredicted = () => {
    change();
    return (
      changeCount > 8 && readGeneration('losses.xml') === readGeneration('status.xml')
    );
  };
  await expect.poll(isPredicted, { timeout: 60_000, interval: 500 }).toBe(true);
  const old = readGeneration('losses.xml');
  change();
  await expect
    .poll(() => requestPacemakerStatusRefresh(outputDirectory), { timeout: 60_000 })
    .toBe(true);
  expect(readGeneration('status.xml')).not.toBe(old);
});
