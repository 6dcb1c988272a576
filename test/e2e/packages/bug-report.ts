import { deepStrictEqual } from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { EXPORTER_PATH } from '../../lab/exporter.ts';
import { findFreePort } from '../../support/free-port.ts';
import { listCommands } from '../../support/manual.ts';
import { crashCorosync, exchangesReports, withCluster } from './cluster.ts';
import { findFailure, readEvents } from './history.ts';
import type { Machine } from './machine.ts';
import { findPackage } from './releases.ts';
import { assertMatch, run, step } from './steps.ts';

const [COMMAND = 'false'] = listCommands(
  readFileSync('docs/troubleshooting.md', 'utf8'),
  /^\S+\/bug-report$/,
);
const DIRECTORY = '/etc/corosync-exporter';
const PASSWORD = 'not-for-strangers';
const HASH = '$2y$10$nbtoF12Nxwj5Ew.rubd05u9m76xKv1X590kPnzzH0sN7Pj1Yj9QZe';
const CREDENTIALS = `prometheus:${PASSWORD}`;
const KEY_LINES = readFileSync('test/http/certificates/server.key', 'utf8')
  .trim()
  .split('\n');
const SECRETS = [PASSWORD, HASH, btoa(CREDENTIALS), ...KEY_LINES];
const FIND_CIB_COPY = `grep -rqs ${PASSWORD} /run/corosync-exporter/private`;
const SIGNAL_HELPER = 'systemctl kill corosync-exporter-pacemaker --signal=';
const INCIDENT = /node2 left unexpectedly/;
/** The failed node has only seen its Corosync go. The second line is about the host. */
const OWN_INCIDENT = /(^ +[\d:]+ +Cannot connect to Corosync$.*){2}/ms;

/** Follows "Report a bug" after a node has failed, and reads the archives on the host. */
export const testBugReport = (): Promise<void> =>
  withCluster('bookworm', async (cluster) => {
    const [node1, node2] = cluster;
    addPasswordsToCib(node1);
    for (const node of cluster) installWithDebugLog(node);
    await step('the exporters exchange reports', () => exchangesReports(cluster));
    crashCorosync(node2);
    await step('node1 records the failure', () => !!findFailure(readEvents(node1)));

    await checkReport(node1, 'a surviving node', INCIDENT, {
      'history.txt': INCIDENT,
      'status.txt': /node2 is offline/,
      'metrics.txt': /^corosync_membership_node_losses_total\{node_id="2".* 1$/m,
      'journal.txt': /kind=nodelist .* left=2/,
      'helpers/configuration.xml': /id="web"/,
    });
    node2.sh('systemctl stop corosync-exporter');
    await checkReport(node2, 'a node without Corosync and the exporter', OWN_INCIDENT, {
      'metrics.txt': /^corosync_up 0$/m,
      'journal.txt': /msg="Dispatch failed"/,
    });
    await protectPort(node1);
    await checkReport(node1, 'a node with TLS and a password', INCIDENT, {
      'doctor.txt': /HTTPS/,
      'metrics.txt': /^corosync_up 1$/m,
    });

    node2.sh('systemctl start pacemaker corosync-exporter');
    await mistypeWebConfig(node1);
    await pauseSimulation(node1);
    await checkReport(node1, 'a simulating node with a mistyped web.yml', INCIDENT, {
      'doctor.txt': /web.yml:1: basic_auth_users/,
      'journal.txt': /web.yml:2: tls_server_config.key: /,
      'exporter.yml': /^log.level: debug$/m,
      'helpers/configuration.xml': /id="ipmi"/,
    });
    node1.sh(`${FIND_CIB_COPY} && ${SIGNAL_HELPER}CONT`);

    for (const isMetricsOnly of [false, true]) {
      await useOtherSettingsFile(node1, `metrics-only: ${isMetricsOnly}\n`);
      await checkReport(node1, `a drop-in (metrics-only: ${isMetricsOnly})`, INCIDENT, {
        'doctor.txt': /^note .* uses \S+\/other.yml, .* checked \S+\/exporter.yml$/m,
        'journal.txt': /msg=Listening .* config_file=\S+\/other.yml$/m,
        'service.txt': /--config.file=\S+\/other.yml .*\/override.conf/s,
        'exporter.yml': /^usually-off: node2$/m,
      });
    }
  });

function addPasswordsToCib(node: Machine): void {
  const device =
    '<primitive id="ipmi" class="stonith" type="fence_legacy"><meta_attributes id="meta"><nvpair id="role" name="target-role" value="Stopped"/></meta_attributes></primitive>';
  const alerts = `<alerts><alert id="chat" path="/bin/true"><recipient id="room" value="${CREDENTIALS}"/></alert></alerts>`;
  node.sh(`cibadmin --create --scope resources --xml-text '${device}'`);
  node.sh(`cibadmin --create --scope configuration --xml-text '${alerts}'`);
  for (const resource of ['web', 'ipmi'])
    node.sh(
      `crm_resource --resource ${resource} --set-parameter passwd --parameter-value ${PASSWORD}`,
    );
}

async function mistypeWebConfig(node: Machine): Promise<void> {
  for (const [error, text] of Object.entries({
    'web.yml:2:': `tls_server_config:\n  key: | ${KEY_LINES.join(' ')}\n`,
    'web.yml:1:': `basic_auth_users: {prometheus:${HASH}}\n`,
  })) {
    node.write(`${DIRECTORY}/web.yml`, text);
    await step('the exporter logs a mistake in web.yml', () =>
      node.sh('journalctl --all --unit corosync-exporter').includes(error),
    );
  }
}

/** Stops the helper's processes while they have a copy of the CIB, which otherwise lasts a moment. */
const pauseSimulation = (node: Machine): Promise<void> =>
  step('the helper is in the middle of a simulation', () =>
    node.sh(`${SIGNAL_HELPER}CONT && systemctl restart corosync-exporter-pacemaker &&
      timeout 20 sh -c 'until ${FIND_CIB_COPY}; do sleep 0.01; done' &&
      ${SIGNAL_HELPER}STOP && ${FIND_CIB_COPY}`),
  );

/** Gives the service another file in a drop-in, and then edits exporter.yml to no effect. */
async function useOtherSettingsFile(node: Machine, settings: string): Promise<void> {
  const dropIns = '/etc/systemd/system/corosync-exporter.service.d';
  node.sh(`mkdir -p ${dropIns}`);
  node.write(
    `${dropIns}/override.conf`,
    `[Service]\nEnvironment=TOKEN=${PASSWORD}\nExecStart=\nExecStart=/usr/bin/corosync-exporter --config.file=${DIRECTORY}/other.yml\n`,
  );
  node.write(`${DIRECTORY}/other.yml`, settings);
  node.write(`${DIRECTORY}/exporter.yml`, `${settings}usually-off: node2\n# ${HASH}\n`);
  node.sh('systemctl daemon-reload && systemctl restart corosync-exporter');
  await step('the exporter runs with the drop-in', () => node.get('/-/healthy'));
}

function installWithDebugLog(node: Machine): void {
  node.copy(findPackage('deb'), '/exporter.deb');
  node.write('/etc/corosync/authkey', PASSWORD.repeat(16));
  node.sh(`dpkg --install /exporter.deb &&
    echo 'log.level: debug' >>/etc/corosync-exporter/exporter.yml &&
    systemctl restart corosync-exporter`);
}

async function protectPort(node: Machine): Promise<void> {
  for (const file of ['server.pem', 'server.key'])
    node.copy(`test/http/certificates/${file}`, `${DIRECTORY}/${file}`);
  node.write(
    `${DIRECTORY}/web.yml`,
    `tls_server_config: {cert_file: server.pem, key_file: server.key}\nbasic_auth_users: {prometheus: ${HASH}}\n`,
  );
  node.sh(`echo 'web.config.file: ${DIRECTORY}/web.yml' >>${DIRECTORY}/exporter.yml &&
    systemctl restart corosync-exporter`);
  await step('the exporter receives a password', () =>
    node.sh(
      `curl --silent --insecure --user ${CREDENTIALS} https://localhost:15405/metrics`,
    ),
  );
}

async function checkReport(
  node: Machine,
  title: string,
  incident: RegExp,
  expected: Readonly<Record<string, RegExp>>,
): Promise<void> {
  // curl tells the operator on stderr if it cannot reach the exporter.
  const archive = node.sh(`${COMMAND} 2>/dev/null`).trim();
  const directory = mkdtempSync(join(tmpdir(), 'corosync-exporter-report-'));
  try {
    const copy = join(directory, 'archive');
    writeFileSync(copy, node.sh(`base64 ${archive}`), 'base64');
    run('tar', '-xf', copy, '-C', directory, '--strip-components=1');
    const beside = archive.replace('.tar.gz', '');
    const content =
      run('tar', '-xOf', copy) + node.sh(`find ${beside} -type f -exec cat {} +`);
    deepStrictEqual(
      SECRETS.filter((secret) => content.includes(secret)),
      [],
    );
    const files = { 'version.txt': /^corosync-exporter \d/m, ...expected };
    for (const [file, pattern] of Object.entries(files))
      assertMatch(readFileSync(join(directory, file), 'utf8'), pattern);
    await checkHistory(join(directory, 'state'), title, incident);
  } finally {
    rmSync(directory, { recursive: true });
  }
}

/** Reads a copied state directory, as CONTRIBUTING.md describes. */
async function checkHistory(
  stateDirectory: string,
  title: string,
  incident: RegExp,
): Promise<void> {
  const command = [`STATE_DIRECTORY=${stateDirectory}`, EXPORTER_PATH];
  const address = `--web.listen-address=127.0.0.1:${await findFreePort()}`;
  const exporter = spawn('env', [...command, address], { stdio: 'ignore' });
  const exited = once(exporter, 'exit');
  try {
    await step(`the archive of ${title} shows the incident, and no secret`, () =>
      assertMatch(run('env', ...command, 'history'), incident),
    );
  } finally {
    exporter.kill();
    await exited;
  }
}
