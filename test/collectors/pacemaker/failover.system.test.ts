// @module-tag soak/pacemaker

import type { ChildProcess } from 'node:child_process';
import { existsSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Exporter } from '../../lab/exporter.ts';
import { Lab } from '../../lab/lab.ts';
import { Pacemaker } from '../../lab/pacemaker.ts';
import { adaptToInstalledPacemaker } from '../../lab/pacemaker-release.ts';
import {
  PREDICTION_TIMEOUT_MS,
  startPacemakerHelper,
  stopPacemakerHelper,
} from '../../lab/services.ts';
import { extractFix } from './assess.ts';

// Predicts the failure of node1 on a real cluster, kills node1, and compares the outcome with
// the prediction. All resources prefer node1.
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
/** The state file that each resource creates in /run on its node. */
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
let helper: ChildProcess | undefined;
beforeAll(async () => {
  lab = await Lab.up({ nodes: 3 });
  pacemakers = lab.nodes.map(
    ({ nodeid }) => new Pacemaker(lab, nodeid, adaptToInstalledPacemaker(cib)),
  );
  exporter = new Exporter(lab, 1);
});
afterAll(() => lab?.down());

test('all resources of a healthy cluster fail over', async () => {
  await expect.poll(() => listMissing(1)).toEqual([]);
  await predict([]);
  await fail([]);
  await repair([]);
});

test('an attribute that changes constantly, as with SAP HANA, starts no new simulation', async () => {
  const set = (time: number) =>
    run(2, `crm_attribute --node node1 --name lpa_hdb_lpt --update ${time}`);
  await set(1766293140);
  await run(2, 'crm_resource --wait --timeout 60');
  await predict([]);
  const { mtimeMs } = statSync(join(getHelperDirectory(), 'losses.xml'));
  await set(1766293200);
  await expect.poll(() => readHelperFile('status')).toContain('1766293200');
  await expect
    .poll(() => readHelperFile('losses').split('\n').at(-2))
    .toBe(readHelperFile('status').split('\n').at(-2));
  expect(statSync(join(getHelperDirectory(), 'losses.xml')).mtimeMs).toBe(mtimeMs);
});

test('an attribute that crm_mon hides, such as node health, starts a new simulation', async () => {
  const rule = `<rsc_location id="health" rsc="mail"><rule id="health-rule" score-attribute="#health-disk">
    <expression id="health-known" attribute="#health-disk" operation="defined"/></rule></rsc_location>`;
  await run(2, `cibadmin --create --scope constraints --xml-text '${rule}'`);
  await expect.poll(() => readHelperFile('configuration')).toContain('health-rule');
  await predict([]);
  for (const [score, ready] of [
    ['-INFINITY', 0],
    ['0', 1],
  ] as const) {
    for (const nodeid of [2, 3])
      await run(nodeid, `attrd_updater --name '#health-disk' --update=${score}`);
    await exporter.scrapeUntil(
      ({ value }) =>
        value('pacemaker_failover_ready{resource="mail",node="node1"}') === ready,
      PREDICTION_TIMEOUT_MS,
    );
  }
  await run(2, `cibadmin --delete --xml-text '<rsc_location id="health"/>'`);
});

test('a leftover ban, an exceeded fail count and a promotion ban each prevent a failover', async () => {
  for (const node of ['node2', 'node3']) {
    await run(2, `crm_resource --ban --resource vip --node ${node}`);
    await run(2, `crm_resource --fail --resource mail --node ${node}`);
    await run(
      2,
      adaptToInstalledPacemaker(
        `crm_resource --ban --resource db-clone --node ${node} --promoted`,
      ),
    );
  }
  const commands = (await predict(['vip', 'nginx', 'mail', 'db'])).map(extractFix);
  expect(commands).toEqual([
    'crm_resource --clear --resource vip',
    'crm_resource --cleanup --resource mail',
    'crm_resource --clear --resource db-clone',
  ]);
  await fail(['vip', 'nginx', 'mail', 'db']);
  await repair(commands);
});

test('nothing fails over while the other nodes are in standby', async () => {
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

test('nothing fails over in maintenance mode', async () => {
  await run(2, 'crm_attribute --name maintenance-mode --update true');
  const commands = await predict(['vip', 'nginx', 'mail', 'db']);
  expect(commands).toEqual([expect.stringMatching(/^crm_resource --refresh {3}# /)]);
  await fail(['vip', 'nginx', 'mail', 'db']);
  await repair([...commands, 'crm_attribute --name maintenance-mode --delete']);
});

test('disabling the first member of a group makes the second one count as disabled too', async () => {
  const set =
    'crm_resource --resource vip --meta --set-parameter target-role --parameter-value';
  const condition = (service: string, name: string) =>
    `pacemaker_resource_condition{resource="${service}",condition="${name}"}`;
  await expect.poll(() => listMissing(1)).toEqual([]);
  await restartHelper();
  await run(2, `${set} Stopped`);
  await expect.poll(() => listMissing(1, 2, 3)).toEqual(['vip', 'nginx']);
  await exporter.scrapeUntil(({ value }) =>
    ['vip', 'nginx'].every((service) => value(condition(service, 'disabled')) === 1),
  );
  await run(2, `${set} Started`);
  await expect.poll(() => listMissing(1)).toEqual([]);
});

test('nothing fails over while the node has no usable fence device', async () => {
  await run(2, 'crm_attribute --name stonith-enabled --update true');
  // Imitates SBD without a stonith-watchdog-timeout.
  await run(2, 'crm_attribute --name have-watchdog --update true');
  await expect
    .poll(() => predict(['vip', 'nginx', 'mail', 'db']), {
      timeout: PREDICTION_TIMEOUT_MS,
    })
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
    .poll(() => predict(['vip', 'nginx', 'mail', 'db']), {
      timeout: PREDICTION_TIMEOUT_MS,
    })
    .toEqual(['stonith_admin --list node1']);
  await create('ipmi1', 'node1');
  await predict([]);
  const role = 'crm_resource --resource ipmi1 --meta';
  await run(2, `${role} --set-parameter target-role --parameter-value Stopped`);
  const enable = `${role} --delete-parameter target-role`;
  // The other two nodes run equally many resources, so either one can get the device.
  await expect
    .poll(() => predict(['vip', 'nginx', 'mail', 'db']), {
      timeout: PREDICTION_TIMEOUT_MS,
    })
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

test('nothing fails over if the other nodes would lose quorum', async () => {
  await pacemakers[2]?.killNode();
  await lab.waitForMembership(1, [1, 2]);
  await predict(everything);
  await fail(everything);
  await start(3);
  await repair([]);
});

/**
 * Waits until the exporter on node1 predicts that exactly these resources cannot fail over,
 * and returns the commands that it suggests.
 */
async function predict(lost: readonly string[]): Promise<string[]> {
  await restartHelper();
  const ready = (service: string) =>
    `pacemaker_failover_ready{resource="${service}",node="node1"}`;
  await exporter.scrapeUntil(
    ({ value }) =>
      everything.every(
        (service) => value(ready(service)) === Number(!lost.includes(service)),
      ),
    PREDICTION_TIMEOUT_MS,
  );
  const { services } = JSON.parse((await exporter.scrape('/api/v1/status')).body);
  const commands = lost.flatMap(
    (name) =>
      services.find((each) => each.name === name || each.members.includes(name))
        ?.command ?? [],
  );
  return [...new Set<string>(commands)];
}

/** Kills node1, and checks that exactly these resources do not fail over. */
async function fail(lost: readonly string[]): Promise<void> {
  await pacemakers[0]?.killNode();
  await expect
    .poll(() => run(2, 'crm_mon --one-shot'))
    .not.toMatch(/Online: .* node1 /);
  await expect.poll(() => listMissing(2, 3)).toEqual(lost);
  // Waits for any remaining starts. The wait times out if node1 cannot be fenced.
  await run(2, 'crm_resource --wait --timeout 10 || true');
  expect(listMissing(2, 3)).toEqual(lost);
}

/** Checks that all resources start after these commands, and then starts node1. */
async function repair(commands: readonly string[]): Promise<void> {
  for (const command of commands) await run(2, command);
  await expect.poll(() => listMissing(2, 3)).toEqual([]);
  await start(1);
  await expect.poll(() => listMissing(1)).toEqual([]);
}

async function start(nodeid: number): Promise<void> {
  await lab.node(nodeid).start();
  pacemakers[nodeid - 1] = new Pacemaker(lab, nodeid);
}

const getHelperDirectory = () => join(lab.node(1).runDir, 'corosync-exporter');

const readHelperFile = (name: string) =>
  readFileSync(join(getHelperDirectory(), `${name}.xml`), 'utf8');

async function restartHelper(): Promise<void> {
  if (helper) await stopPacemakerHelper(helper);
  helper = await startPacemakerHelper(lab, 1);
}

/** Lists the resources that run on none of these nodes. A database must be promoted. */
function listMissing(...nodeids: number[]): string[] {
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
