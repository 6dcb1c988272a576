// @module-tag soak/pacemaker

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import {
  createOptionsWithStateDir,
  EXPORTER_PATH,
  Exporter,
  getConfigFilePath,
} from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';
import { Pacemaker } from '../lab/pacemaker.ts';
import { pollUntil, readProcessStat, sendSignal } from '../lab/processes.ts';
import {
  listPacemakerHelperPids,
  PREDICTION_TIMEOUT_MS,
  startPacemakerHelper,
} from '../lab/services.ts';

const WAIT = { timeout: PREDICTION_TIMEOUT_MS, interval: 1_000 };
const CIB = `<cib validate-with="pacemaker-3.0" admin_epoch="1" epoch="1" num_updates="0"><configuration>
<crm_config><cluster_property_set id="options">
  <nvpair id="deadtime" name="dc-deadtime" value="5s"/>
  <nvpair id="load" name="load-threshold" value="100000%"/>
  <nvpair id="startup" name="startup-fencing" value="false"/>
</cluster_property_set></crm_config>
<nodes/>
<resources>
  <primitive id="fence" class="stonith" type="fence_legacy"><instance_attributes id="fence-options">
    <nvpair id="hosts" name="pcmk_host_list" value="node1 node2 node3"/>
  </instance_attributes></primitive>
  <clone id="db-clone">
    <meta_attributes id="db-options"><nvpair id="promotable" name="promotable" value="true"/></meta_attributes>
    <primitive id="db" class="ocf" provider="pacemaker" type="Stateful"/>
  </clone>
</resources>
<constraints><rsc_location id="primary" rsc="db-clone" role="Master" node="node1" score="100"/></constraints>
</configuration><status/></cib>`;

let lab: Lab;
let exporters: Exporter[];
beforeAll(async () => {
  lab = await Lab.up({ nodes: 3 });
  for (const { nodeid } of lab.nodes) new Pacemaker(lab, nodeid, CIB);
  const hasReplicas = async (): Promise<boolean> =>
    (await lab.exec(1, 'crm_mon', ['--one-shot'])).stdout.includes('[ node2 node3 ]');
  expect(await pollUntil(hasReplicas, WAIT.timeout, WAIT.interval)).toBe(true);
  await run('crm_resource --wait');
  await setScore(2, 7);
  for (const { nodeid } of lab.nodes) await startPacemakerHelper(lab, nodeid);
  writeFileSync(getConfigFilePath(lab, 2), 'ha-cluster-metrics: true\n');
  writeFileSync(getConfigFilePath(lab, 3), 'pacemaker.attributes: ^master-\n');
  exporters = await Exporter.startOnAllNodes(lab, createOptionsWithStateDir);
}, 2 * PREDICTION_TIMEOUT_MS);
afterAll(() => lab?.down());

async function run(command: string): Promise<void> {
  expect(await lab.exec(1, 'sh', ['-c', command])).toMatchObject({ code: 0 });
}

/** Sets the promotion score of a replica, and waits until it is in the CIB. */
async function setScore(nodeid: number, score: number): Promise<void> {
  const attribute = `--node=node${nodeid} --name=master-db`;
  await run(`attrd_updater ${attribute} --update=${score}
    until [ "$(crm_attribute ${attribute} --type=status --query --quiet)" = ${score} ]; do sleep 0.1; done`);
}

const readOutput = (name: string): string =>
  readFileSync(join(lab.node(1).runDir, 'corosync-exporter', name), 'utf8');

test('may-reboot names the replica that has the highest score now, and not that of the last prediction', async () => {
  await expect.poll(() => readOutput('reasons.xml'), WAIT).toContain('to="node2"');
  await setScore(3, 8);
  await expect
    .poll(() => readOutput('status.xml'), WAIT)
    .toContain('name="master-db" value="8"');
  expect(readOutput('reasons.xml')).toContain('to="node2"');
  const { stdout } = await lab.exec(1, 'env', [
    `STATE_DIRECTORY=${lab.node(1).stateDir}`,
    EXPORTER_PATH,
    'may-reboot',
    '--dry-run',
    '--accept-unknown',
    '--json',
  ]);
  expect(JSON.parse(stdout).services).toContainEqual(
    expect.objectContaining({ name: 'db', node: 'node3' }),
  );
});

test('a change of the configuration that coincides with a new score is published within a minute', async () => {
  const crmMon = listPacemakerHelperPids(lab, 1).filter(
    (pid) => readProcessStat(pid)?.command === 'crm_mon',
  );
  for (const pid of crmMon) sendSignal(pid, 'SIGSTOP');
  await setScore(2, 6);
  await run(
    `cibadmin --create --scope constraints --xml-text '<rsc_location id="preference" rsc="fence" node="node2" score="0"/>'`,
  );
  for (const pid of crmMon) sendSignal(pid, 'SIGCONT');
  await expect
    .poll(() => readOutput('configuration.xml'), { timeout: 60_000 })
    .toContain('id="preference"');
});

test.each([
  ['ha-cluster-metrics', 2, 3],
  ['pacemaker.attributes', 3, 4],
])('with %s, the metrics show a new score', async (_, nodeid, score) => {
  await setScore(2, score);
  await exporters[nodeid - 1]?.scrapeUntil(({ body }) =>
    new RegExp(`name="master-db".*value="${score}"`).test(body),
  );
});
