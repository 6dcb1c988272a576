import { deepStrictEqual } from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { EXPORTER_PATH } from '../../lab/exporter.ts';
import { findFreePort } from '../../support/free-port.ts';
import { crashCorosync, exchangesReports, withCluster } from './cluster.ts';
import { findFailure, readEvents } from './history.ts';
import type { Machine } from './machine.ts';
import { findPackage } from './releases.ts';
import { assertMatch, run, step } from './steps.ts';

const [, BLOCK = 'false'] =
  /```sh\n(.*?)```/s.exec(readFileSync('docs/troubleshooting.md', 'utf8')) ?? [];
const PASSWORD = 'not-for-strangers';
const HASH = '$2y$10$nbtoF12Nxwj5Ew.rubd05u9m76xKv1X590kPnzzH0sN7Pj1Yj9QZe';
const CREDENTIALS = `prometheus:${PASSWORD}`;
const SECRETS = [PASSWORD, HASH, btoa(CREDENTIALS), 'PRIVATE KEY'];
const INCIDENT = /node2 left unexpectedly/;
/** The failed node has only seen its Corosync go. The second line is about the host. */
const OWN_INCIDENT = /(^ +[\d:]+ +Cannot connect to Corosync$.*){2}/ms;

/** Follows "Report a bug" after a node has failed, and reads the archives on the host. */
export const testBugReport = (): Promise<void> =>
  withCluster('bookworm', async (cluster) => {
    const [node1, node2] = cluster;
    node1.sh(
      `crm_resource --resource web --set-parameter passwd --parameter-value ${PASSWORD}`,
    );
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
  });

function installWithDebugLog(node: Machine): void {
  node.copy(findPackage('deb'), '/exporter.deb');
  node.write('/etc/corosync/authkey', PASSWORD.repeat(16));
  node.sh(`dpkg --install /exporter.deb &&
    echo 'log.level: debug' >>/etc/corosync-exporter/exporter.yml &&
    systemctl restart corosync-exporter`);
}

async function protectPort(node: Machine): Promise<void> {
  const directory = '/etc/corosync-exporter';
  for (const file of ['server.pem', 'server.key'])
    node.copy(`test/http/certificates/${file}`, `${directory}/${file}`);
  node.write(
    `${directory}/web.yml`,
    `tls_server_config: {cert_file: server.pem, key_file: server.key}\nbasic_auth_users: {prometheus: ${HASH}}\n`,
  );
  node.sh(`echo 'web.config.file: ${directory}/web.yml' >>${directory}/exporter.yml &&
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
  node.write('/pasted', BLOCK);
  const archive = node.sh('bash </pasted').trim();
  const directory = mkdtempSync(join(tmpdir(), 'corosync-exporter-report-'));
  try {
    const copy = join(directory, 'archive');
    writeFileSync(copy, node.sh(`base64 ${archive}`), 'base64');
    run('tar', '-xf', copy, '-C', directory, '--strip-components=1');
    const files = { 'version.txt': /^corosync-exporter \d/m, ...expected };
    for (const [file, pattern] of Object.entries(files))
      assertMatch(readFileSync(join(directory, file), 'utf8'), pattern);
    const content = run('tar', '-xOf', copy);
    deepStrictEqual(
      SECRETS.filter((secret) => content.includes(secret)),
      [],
    );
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
