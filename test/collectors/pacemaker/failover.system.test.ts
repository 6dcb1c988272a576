import type { ChildProcess } from 'node:child_process';
import { existsSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { FailoverBlocker } from '../../../exporter/model/service.ts';
import { Exporter } from '../../lab/exporter.ts';
import { Lab } from '../../lab/lab.ts';
import { Pacemaker } from '../../lab/pacemaker.ts';
import { translated } from '../../lab/pacemaker-release.ts';
import { endStatus, startStatus } from '../../lab/services.ts';

// Predicts what happens if node1 fails, lets it fail, and compares. Everything runs
// there if it can.
const option = (name: string, value: string) =>
  `<nvpair id="${name}" name="${name}" value="${value}"/>`;
const primitive = (id: string, type = 'Dummy', meta = '') =>
  `<primitive id="${id}" class="ocf" provider="pacemaker" type="${type}">${meta}</primitive>`;
const cib = `<cib crm_feature_set="3.0.0" validate-with="pacemaker-3.7" epoch="1" num_updates="0" admin_epoch="0"><configuration>
  <crm_config><cluster_property_set id="options">
    ${option('stonith-enabled', 'false')}${option('dc-deadtime', '2s')}
  </cluster_property_set></crm_config>
  <nodes/>
  <resources>
    <group id="web">${primitive('vip')}${primitive('nginx')}</group>
    ${primitive('mail', 'Dummy', `<meta_attributes id="mail-meta">${option('migration-threshold', '1')}</meta_attributes>`)}
    <clone id="ping-clone">${primitive('ping')}</clone>
    <clone id="db-clone">
      <meta_attributes id="db-meta">${option('promotable', 'true')}</meta_attributes>
      ${primitive('db', 'Stateful')}
    </clone>
  </resources>
  <constraints>
    <rsc_location id="web-on-node1" rsc="web" node="node1" score="100"/>
    <rsc_location id="mail-on-node1" rsc="mail" node="node1" score="100"/>
    <rsc_location id="db-on-node1" rsc="db-clone">
      <rule id="db-rule" role="Promoted" score="100">
        <expression id="db-expression" attribute="#uname" operation="eq" value="node1"/>
      </rule>
    </rsc_location>
  </constraints>
</configuration><status/></cib>`;
/** The files in /run that a service has where it runs. */
const services = {
  vip: 'Dummy-vip.state',
  nginx: 'Dummy-nginx.state',
  mail: 'Dummy-mail.state',
  ping: 'Dummy-ping.state',
  db: 'Stateful-db.state',
};
const everything = Object.keys(services);

let lab: Lab;
let pacemakers: Pacemaker[];
let exporter: Exporter;
let script: ChildProcess | undefined;
beforeAll(async () => {
  lab = await Lab.up({ nodes: 3 });
  pacemakers = lab.nodes.map(
    ({ nodeid }) => new Pacemaker(lab, nodeid, translated(cib)),
  );
  exporter = new Exporter(lab, 1);
});
afterAll(() => lab?.down());

test('in a healthy cluster, everything runs again', async () => {
  await expect.poll(() => missingOn(1)).toEqual([]);
  await predict([]);
  await fail([]);
  await repair([]);
});

test('an attribute that changes all the time, as with SAP HANA, needs no new prediction', async () => {
  const set = (time: number) =>
    run(2, `crm_attribute --node node1 --name lpa_hdb_lpt --update ${time}`);
  await set(1766293140);
  await run(2, 'crm_resource --wait --timeout 60');
  await predict([]);
  const { mtimeMs } = statSync(join(answers(), 'losses.xml'));
  await set(1766293200);
  await expect.poll(() => readAnswer('status')).toContain('1766293200');
  await expect
    .poll(() => readAnswer('losses').split('\n').at(-2))
    .toBe(readAnswer('status').split('\n').at(-2));
  expect(statSync(join(answers(), 'losses.xml')).mtimeMs).toBe(mtimeMs);
});

test('an attribute that crm_mon hides, such as the health of a node, needs a new prediction', async () => {
  const rule = `<rsc_location id="health" rsc="mail"><rule id="health-rule" score-attribute="#health-disk">
    <expression id="health-known" attribute="#health-disk" operation="defined"/></rule></rsc_location>`;
  await run(2, `cibadmin --create --scope constraints --xml-text '${rule}'`);
  await expect.poll(() => readAnswer('configuration')).toContain('health-rule');
  await predict([]);
  for (const [score, ready] of [
    ['-INFINITY', 0],
    ['0', 1],
  ] as const) {
    for (const nodeid of [2, 3])
      await run(nodeid, `attrd_updater --name '#health-disk' --update=${score}`);
    await exporter.until(
      ({ value }) =>
        value('pacemaker_failover_ready{resource="mail",node="node1"}') === ready,
    );
  }
  await run(2, `cibadmin --delete --xml-text '<rsc_location id="health"/>'`);
});

test('a forgotten ban, too many failures, and replicas that may not be promoted', async () => {
  for (const node of ['node2', 'node3']) {
    await run(2, `crm_resource --ban --resource vip --node ${node}`);
    await run(2, `crm_resource --fail --resource mail --node ${node}`);
    await run(
      2,
      translated(`crm_resource --ban --resource db-clone --node ${node} --promoted`),
    );
  }
  const commands = await predict(['vip', 'nginx', 'mail', 'db']);
  expect(commands).toEqual([
    'crm_resource --clear --resource vip',
    'crm_resource --cleanup --resource mail',
    'crm_resource --clear --resource db-clone',
  ]);
  await fail(['vip', 'nginx', 'mail', 'db']);
  await repair(commands);
});

test('the other nodes in standby', async () => {
  for (const node of ['node2', 'node3'])
    await run(2, `crm_standby --node ${node} --update on`);
  await run(2, 'crm_resource --wait --timeout 60');
  const commands = await predict(everything);
  expect(commands).toEqual([
    'crm_standby --node node2 --delete   # starts ping and db on node2',
  ]);
  await fail(everything);
  await repair([...commands, 'crm_standby --node node3 --delete']);
});

test('maintenance mode', async () => {
  await run(2, 'crm_attribute --name maintenance-mode --update true');
  const commands = await predict(['vip', 'nginx', 'mail', 'db']);
  expect(commands).toEqual(['crm_resource --refresh   # before the maintenance ends']);
  await fail(['vip', 'nginx', 'mail', 'db']);
  await repair([...commands, 'crm_attribute --name maintenance-mode --delete']);
});

test('somebody stops the first service of a group: the second one counts as disabled, too', async () => {
  const set =
    'crm_resource --resource vip --meta --set-parameter target-role --parameter-value';
  const condition = (service: string, name: string) =>
    `pacemaker_resource_condition{resource="${service}",condition="${name}"}`;
  await expect.poll(() => missingOn(1)).toEqual([]);
  await startScript();
  await run(2, `${set} Stopped`);
  await expect.poll(() => missingOn(1, 2, 3)).toEqual(['vip', 'nginx']);
  await exporter.until(({ value }) =>
    ['vip', 'nginx'].every((service) => value(condition(service, 'disabled')) === 1),
  );
  await run(2, `${set} Started`);
  await expect.poll(() => missingOn(1)).toEqual([]);
});

test('fencing without a device, and with one for each node, of which one is disabled', async () => {
  await run(2, 'crm_attribute --name stonith-enabled --update true');
  // As if SBD ran, and nobody had told Pacemaker to rely on it.
  await run(2, 'crm_attribute --name have-watchdog --update true');
  await expect
    .poll(() => predict(['vip', 'nginx', 'mail', 'db']))
    .toEqual(['stonith_admin --list-registered']);
  await run(2, 'crm_attribute --name have-watchdog --update false');
  const create = async (name: string, nodes: string) => {
    const hosts = `<nvpair id="${name}-nodes" name="pcmk_host_list" value="${nodes}"/>`;
    const attributes = `<instance_attributes id="${name}-attributes">${hosts}</instance_attributes>`;
    const device = `<primitive class="stonith" id="${name}" type="fence_legacy">${attributes}</primitive>`;
    await run(2, `cibadmin --create --scope resources --xml-text '${device}'`);
  };
  await create('ipmi2', 'node2 node3');
  await expect
    .poll(() => predict(['vip', 'nginx', 'mail', 'db']))
    .toEqual(['stonith_admin --list node1']);
  await create('ipmi1', 'node1');
  await predict([]);
  const role = 'crm_resource --resource ipmi1 --meta';
  await run(2, `${role} --set-parameter target-role --parameter-value Stopped`);
  const enable = `${role} --delete-parameter target-role`;
  // Both of the others have the same number of services.
  await expect
    .poll(() => predict(['vip', 'nginx', 'mail', 'db']))
    .toEqual([expect.stringMatching(`^${enable} {3}# starts ipmi1 on node[23]$`)]);
  await fail(['vip', 'nginx', 'mail', 'db']);
  await repair([enable]);
  await predict([]);
  await fail([]);
  const remove = (name: string) =>
    `cibadmin --delete --scope resources --xml-text '<primitive id="${name}"/>'`;
  await repair([
    'crm_attribute --name stonith-enabled --update false',
    remove('ipmi1'),
    remove('ipmi2'),
  ]);
});

test('the other nodes would lose quorum', async () => {
  await pacemakers[2]?.killNode();
  await lab.waitFor(1, [1, 2]);
  await predict(everything);
  await fail(everything);
  await start(3);
  await repair([]);
});

/**
 * Checks what the exporter on node1 predicts, and returns the commands that it
 * recommends.
 */
async function predict(lost: readonly string[]): Promise<string[]> {
  await startScript();
  const ready = (service: string) =>
    `pacemaker_failover_ready{resource="${service}",node="node1"}`;
  await exporter.until(({ value }) =>
    everything.every(
      (service) => value(ready(service)) === Number(!lost.includes(service)),
    ),
  );
  const { body } = await exporter.scrape('/api/v1/state');
  const { losses = [] } = JSON.parse(body).views[1];
  return [...new Set<string>(losses.map(({ command }: FailoverBlocker) => command))];
}

/** Kills node1, and checks what really does not run again. */
async function fail(lost: readonly string[]): Promise<void> {
  await pacemakers[0]?.killNode();
  await expect
    .poll(() => run(2, 'crm_mon --one-shot'))
    .not.toMatch(/Online: .* node1 /);
  await expect.poll(() => missingOn(2, 3)).toEqual(lost);
  // Does anything else still start? This does not end if node1 has to be fenced and
  // cannot be.
  await run(2, 'crm_resource --wait --timeout 10 || true');
  expect(missingOn(2, 3)).toEqual(lost);
}

/** Checks that everything runs again after these commands, and starts node1. */
async function repair(commands: readonly string[]): Promise<void> {
  for (const command of commands) await run(2, command);
  await expect.poll(() => missingOn(2, 3)).toEqual([]);
  await start(1);
  await expect.poll(() => missingOn(1)).toEqual([]);
}

async function start(nodeid: number): Promise<void> {
  await lab.node(nodeid).start();
  pacemakers[nodeid - 1] = new Pacemaker(lab, nodeid);
}

const answers = () => join(lab.node(1).runDir, 'corosync-exporter');

const readAnswer = (name: string) =>
  readFileSync(join(answers(), `${name}.xml`), 'utf8');

async function startScript(): Promise<void> {
  if (script) await endStatus(script);
  script = await startStatus(lab, 1);
}

/** What really runs on none of these nodes. A database has to be promoted. */
function missingOn(...nodeids: number[]): string[] {
  const runs = (file: string) =>
    nodeids.some((nodeid) => {
      const path = join(lab.node(nodeid).runDir, file);
      return existsSync(path) && !/unpromoted|slave/i.test(readFileSync(path, 'utf8'));
    });
  return Object.entries(services).flatMap(([service, file]) =>
    runs(file) ? [] : [service],
  );
}

async function run(nodeid: number, command: string): Promise<string> {
  const { stdout, stderr, code } = await lab.exec(nodeid, 'bash', ['-c', command]);
  if (code !== 0) throw new Error(`${command}\n${stdout}${stderr}`);
  return stdout;
}
