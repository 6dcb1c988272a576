import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { COMMAND_NAMES } from '../../exporter/cli/commands.ts';
import type { StatusJsonV1 } from '../../exporter/http/api/status-v1.ts';
import { Alertmanager } from '../lab/alertmanager.ts';
import {
  createOptionsWithStateDir,
  EXPORTER_PATH,
  Exporter,
  getConfigFilePath,
  isUp,
} from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';
import { getStatefulAgentPath, Pacemaker } from '../lab/pacemaker.ts';
import { allowForDelay } from '../lab/processes.ts';
import { Prometheus } from '../lab/prometheus.ts';
import { PREDICTION_TIMEOUT_MS, startPacemakerHelper } from '../lab/services.ts';
import { readBugReportScript } from '../support/manual.ts';
import { listRoutes } from '../support/routes.ts';

// Plants a marker in each place that can hold a secret, and searches all that leaves node1.

const MARKERS = {
  parameter: 'Pumpkin1',
  exitReason: 'Pumpkin2',
  nodeAttribute: 'Pumpkin3',
  fenceDevice: 'Pumpkin4',
  webConfig: 'Pumpkin5',
} as const;
type Secret = keyof typeof MARKERS;

/** db starts nowhere, web only on node2, and app is not installed. */
const AGENT = `#!/bin/sh
fail() { echo 'ocf-exit-reason:Login ("a", b). Use -p${MARKERS.exitReason} (c)' >&2; exit $1; }
state=/run/$OCF_RESOURCE_INSTANCE.state
case $1-$OCF_RESOURCE_INSTANCE-$OCF_RESKEY_CRM_meta_on_node in
  meta-data*) echo '<resource-agent name="Stateful"><version>1.0</version><parameters/><actions/></resource-agent>' ;;
  monitor-app-*) fail 5 ;;
  start-db-* | start-web-node1) fail 1 ;;
  start*) touch $state ;;
  stop*) rm -f $state ;;
  monitor*) test -e $state || exit 7 ;;
esac
`;

const formatPairs = (id: string, values: Record<string, string>): string =>
  Object.entries(values)
    .map(
      ([name, value]) => `<nvpair id="${id}-${name}" name="${name}" value="${value}"/>`,
    )
    .join('');
const formatAttributes = (id: string, values: Record<string, string>): string =>
  `<instance_attributes id="${id}-set">${formatPairs(id, values)}</instance_attributes>`;
const formatService = (id: string): string =>
  `<primitive id="${id}" class="ocf" provider="pacemaker" type="Stateful">
  ${formatAttributes(id, { password: MARKERS.parameter })}
  <operations><op id="${id}-monitor" name="monitor" interval="10s"/></operations></primitive>`;

const CIB = `<cib validate-with="pacemaker-3.0" epoch="1" num_updates="0" admin_epoch="0"><configuration>
<crm_config><cluster_property_set id="cib-bootstrap-options">${formatPairs('option', { 'dc-deadtime': '8s' })}</cluster_property_set></crm_config>
<nodes>${[1, 2].map((id) => `<node id="${id}" uname="node${id}">${formatAttributes(`node${id}`, { login: MARKERS.nodeAttribute })}</node>`).join('')}</nodes>
<resources>${['db', 'web', 'app'].map(formatService).join('')}
<primitive id="ipmi" class="stonith" type="fence_legacy">${formatAttributes('ipmi', { passwd: MARKERS.fenceDevice, pcmk_host_list: 'node1 node2', pcmk_delay_max: '1s' })}</primitive></resources>
<constraints><rsc_location id="prefer" rsc="web" node="node1" score="100"/></constraints>
<fencing-topology><fencing-level id="level" index="1" devices="ipmi" target-attribute="login" target-value="${MARKERS.nodeAttribute}"/></fencing-topology>
</configuration><status/></cib>`;

let lab: Lab;
let prometheus: Prometheus;
let alertmanager: Alertmanager;
let webConfigFile: string;
const exporters = new Map<number, Exporter>();
/** What the exporter on node1 has sent to its peer since it started. */
const peerMessages: string[] = [];
let hasAnyNodeSentExitReason = false;

beforeAll(async () => {
  lab = await Lab.up({
    nodes: 2,
    configure: (text) => text.replace('corosync_votequorum', '$&\n  two_node: 1'),
  });
  webConfigFile = join(lab.directory, 'web.yml');
  writeFileSync(webConfigFile, '');
  writeFileSync(getStatefulAgentPath(lab), AGENT, { mode: 0o755 });
  for (const { nodeid } of lab.nodes) {
    new Pacemaker(lab, nodeid, CIB);
    await startPacemakerHelper(lab, nodeid);
  }
  const listener = lab.spawn(2, 'node', ['test/lab/peer-listener.ts']);
  createInterface(listener.stdout as Readable).on('line', (line) => {
    if (line.startsWith('1 ')) peerMessages.push(line);
    hasAnyNodeSentExitReason ||= line.includes(MARKERS.exitReason);
  });
  alertmanager = new Alertmanager(lab);
  prometheus = new Prometheus(lab, { interval: '5s' });
});
afterAll(() => lab?.down());

async function runOnNode1(script: string): Promise<string> {
  const { stdout, stderr } = await lab.exec(1, 'sh', ['-c', script]);
  return stdout + stderr;
}

const getProgram = (): string =>
  `STATE_DIRECTORY=${lab.node(1).stateDir} ${EXPORTER_PATH} --config.file=${getConfigFilePath(lab, 1)}`;
const request = async (path: string, nodeid = 1): Promise<string> =>
  `${(await exporters.get(nodeid)?.scrape(path))?.body}`;
const readStatus = async (): Promise<StatusJsonV1> =>
  JSON.parse(await request('/api/v1/status'));
const readLog = (): string => `${exporters.get(1)?.logLines.join('\n')}`;

async function restartExporter(nodeid: number, settings: string): Promise<void> {
  await exporters.get(nodeid)?.stop('SIGTERM');
  writeFileSync(getConfigFilePath(lab, nodeid), settings);
  const options = createOptionsWithStateDir(lab, nodeid);
  exporters.set(nodeid, new Exporter(lab, nodeid, options));
}

/** Restarts the exporter on node1, and waits until it explains all three faults. */
async function useSettings(settings: string): Promise<void> {
  await restartExporter(
    1,
    `web.config.file: ${webConfigFile}\nlog.level: debug\n${settings}`,
  );
  peerMessages.length = 0;
  await exporters.get(1)?.scrapeUntil(isUp);
  for (const cause of [/db failed on/, /web failed on node1/, /app cannot run on/])
    await expect
      .poll(() => request('/api/v1/status'), {
        interval: 1_000,
        timeout: PREDICTION_TIMEOUT_MS,
      })
      .toMatch(cause);
}

/** Lists the failures in the history file of node1. */
const readStoredFailures = (): { id?: string; time: number; reason: string }[] =>
  readFileSync(join(lab.node(1).stateDir, 'story'), 'utf8')
    .split('\n')
    .filter((line) => line.includes('"kind":"failed"') && line.endsWith('}'))
    .map((line) => JSON.parse(line));

/** Lets db fail again, and waits until node1 has stored that. */
async function repeatFailure(): Promise<void> {
  const startedAt = Math.floor(Date.now() / 1000) * 1000;
  await runOnNode1('crm_resource --cleanup --resource db');
  await expect
    .poll(() => readStoredFailures().some(({ time }) => time >= startedAt))
    .toBe(true);
  await expect
    .poll(() => request('/api/v1/status'), {
      interval: 1_000,
      timeout: PREDICTION_TIMEOUT_MS,
    })
    .toMatch(/db failed on node1 and node2/);
}

/** Runs the script of a bug report on node1, and returns the contents of its archive. */
async function createBugReport(): Promise<string> {
  const directory = join(lab.directory, 'report');
  mkdirSync(directory, { recursive: true });
  writeFileSync(join(directory, 'journal'), readLog());
  for (const [name, script] of Object.entries({
    'corosync-exporter': `${getProgram()} "$@"`,
    journalctl: `cat ${directory}/journal`,
    systemctl: '',
  }))
    writeFileSync(join(directory, name), `#!/bin/sh\n${script}`, { mode: 0o755 });
  const reportScript = readBugReportScript()
    .replaceAll('/var/lib/corosync-exporter', lab.node(1).stateDir)
    .replaceAll('/etc/corosync-exporter/exporter.yml', getConfigFilePath(lab, 1));
  const archive = await runOnNode1(
    `exec 2>/dev/null; export PATH=${directory}:$PATH TMPDIR=${directory}\n${reportScript}`,
  );
  const report = await runOnNode1(`tar -xOf ${archive}`);
  for (const part of [
    '<failure ',
    'kind="refused"',
    '"reason":"start: error"',
    'pacemaker_up 1',
  ])
    expect(report).toContain(part);
  return report;
}

/** Returns what node1 says while its web.yml has a password as a key, and then as a path. */
async function mistypeWebConfig(): Promise<string> {
  let output = '';
  for (const [error, text] of Object.entries({
    'web.yml:1:': `${MARKERS.webConfig}: prometheus\n`,
    'web.yml:2:': `tls_server_config:\n  cert_file: ${MARKERS.webConfig}\n  key_file: a\n`,
  })) {
    writeFileSync(webConfigFile, text);
    await expect.poll(readLog).toContain(error);
    output += await request('/metrics');
    output += await runOnNode1(
      `${getProgram()} doctor; ${getProgram()} --config.check`,
    );
  }
  writeFileSync(webConfigFile, '');
  await expect.poll(() => request('/-/healthy')).toBe('Healthy\n');
  return output;
}

/** Returns all outputs of node1, by the name of the place. */
async function collectOutputs(): Promise<Map<string, string>> {
  const outputs = new Map<string, string>();
  for (const path of listRoutes())
    outputs.set(path, await request(`${path}?node=node2&history=all`));
  const commands = [
    ...COMMAND_NAMES.filter((name) => name !== 'serve'),
    ...[
      'status --all',
      'status --json',
      'history --json',
      'check --now',
      'check --now --json',
    ],
    ...['may-reboot --dry-run --json node2', '--once', '--config.check'],
  ];
  for (const command of commands)
    outputs.set(command, await runOnNode1(`${getProgram()} ${command}`));
  await runOnNode1(`${getProgram()} may-reboot --release`);
  await request('/api/v1/reboot-check?node=node1', 2);
  outputs.set('errors about web.yml', await mistypeWebConfig());
  // A report lacks the causes while the helper is simulating.
  outputs.set(
    'bug report',
    await vi.waitFor(createBugReport, {
      timeout: PREDICTION_TIMEOUT_MS,
      interval: 2_000,
    }),
  );
  expect(peerMessages).not.toEqual([]);
  return outputs.set('log', readLog()).set('peer messages', peerMessages.join('\n'));
}

/** Lists the places in which each marker appears. A marker that appears nowhere has no key. */
function findMarkers(
  outputs: ReadonlyMap<string, string>,
): Partial<Record<Secret, string[]>> {
  return Object.fromEntries(
    Object.entries(MARKERS).flatMap(([secret, marker]) => {
      const places = [...outputs].filter(([, text]) => text.includes(marker));
      return places.length > 0 ? [[secret, places.map(([place]) => place)]] : [];
    }),
  );
}

/** Searches the outputs of node1, its files, and the alerts and notifications about the cluster. */
async function searchEverywhere(): Promise<Partial<Record<Secret, string[]>>> {
  const outputs = await collectOutputs();
  await expect
    .poll(() => alertmanager.findDelivery('PacemakerResourceDown db'), {
      timeout: allowForDelay(150),
    })
    .toBeDefined();
  const sent = [alertmanager.notifications, await prometheus.listFiringAlerts()];
  outputs.set('notifications', JSON.stringify(sent));
  const { stateDir } = lab.node(1);
  for (const entry of readdirSync(stateDir, { withFileTypes: true }))
    if (entry.isFile() && !entry.name.endsWith('.new'))
      outputs.set(
        `file ${entry.name}`,
        readFileSync(join(stateDir, entry.name), 'utf8'),
      );
  return findMarkers(outputs);
}

test('with the defaults, no secret leaves the exporter', async () => {
  await restartExporter(2, '');
  await useSettings('');
  await repeatFailure();
  expect(await searchEverywhere()).toEqual({});
});

test.each(['db', 'app'])(
  "the next step for %s prints the agent's message",
  async (name) => {
    const service = (await readStatus()).services?.find((each) => each.name === name);
    expect(await runOnNode1(`${service?.command}`)).toContain(MARKERS.exitReason);
  },
);

test.each(['pacemaker.attributes: ^login$', 'ha-cluster-metrics: true'])(
  'with %s, only the node attribute appears, and only in the metrics',
  async (setting) => {
    await useSettings(setting);
    expect(await searchEverywhere()).toEqual({ nodeAttribute: ['/metrics', '--once'] });
  },
);

test('with pacemaker.exit-reasons, only the exit reason appears, and not in the bug report', async () => {
  expect(hasAnyNodeSentExitReason).toBe(false);
  // Both nodes record a failure, and either can be the one that sends it.
  await restartExporter(2, 'pacemaker.exit-reasons: true');
  await useSettings('pacemaker.exit-reasons: true');
  await repeatFailure();
  await expect
    .poll(() => hasAnyNodeSentExitReason, { timeout: allowForDelay(60) })
    .toBe(true);
  const { exitReason, ...others } = await searchEverywhere();
  expect(others).toEqual({});
  expect(exitReason).toEqual(
    expect.arrayContaining([
      '/metrics',
      '/',
      '/api/v1/history',
      'status',
      'log',
      'file story',
    ]),
  );
  expect(exitReason).not.toContain('bug report');
});

test('with the defaults again, neither the stored history nor a peer with the setting brings it back', async () => {
  const readTimesWithReason = (): Set<number> =>
    new Set(
      readStoredFailures().flatMap(({ time, reason }) =>
        reason.includes(MARKERS.exitReason) ? time : [],
      ),
    );
  const stored = readTimesWithReason();
  await restartExporter(2, 'pacemaker.exit-reasons: true');
  await useSettings('');
  await repeatFailure();
  expect(await request('/api/v1/status', 2)).toContain(MARKERS.exitReason);
  expect(findMarkers(await collectOutputs())).toEqual({});
  expect(readTimesWithReason()).toEqual(stored);
});
