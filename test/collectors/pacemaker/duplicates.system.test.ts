// @module-tag soak/pacemaker

import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Exporter } from '../../lab/exporter.ts';
import { Lab } from '../../lab/lab.ts';
import { Pacemaker } from '../../lab/pacemaker.ts';
import { adaptToInstalledPacemaker } from '../../lab/pacemaker-release.ts';
import { startPacemakerHelper } from '../../lab/services.ts';

// Two nodes without fencing. mail runs on node1, and Pacemaker leaves a second web running.
const option = (name: string, value: string) =>
  `<nvpair id="${name}" name="${name}" value="${value}"/>`;
const cib = `<cib crm_feature_set="3.0.0" validate-with="pacemaker-3.7" epoch="1" num_updates="0" admin_epoch="0"><configuration>
  <crm_config><cluster_property_set id="options">
    ${option('stonith-enabled', 'false')}${option('no-quorum-policy', 'ignore')}${option('dc-deadtime', '2s')}
  </cluster_property_set></crm_config>
  <nodes/>
  <resources>
    <primitive id="mail" class="ocf" provider="pacemaker" type="Dummy"/>
    <primitive id="web" class="ocf" provider="pacemaker" type="Dummy">
      <meta_attributes id="web-meta">${option('multiple-active', 'block')}</meta_attributes>
    </primitive>
  </resources>
  <constraints>
    <rsc_location id="mail-on-node1" rsc="mail" node="node1" score="100"/>
    <rsc_location id="web-on-node1" rsc="web" node="node1" score="100"/>
  </constraints>
</configuration><status/></cib>`;

let lab: Lab;
let exporter: Exporter;
const startPacemaker = (nodeid: number) =>
  new Pacemaker(lab, nodeid, adaptToInstalledPacemaker(cib));
/** A Dummy resource runs while this file exists. */
const getStateFile = (resource: string, nodeid: number): string =>
  join(lab.node(nodeid).runDir, `Dummy-${resource}.state`);

beforeAll(async () => {
  lab = await Lab.up({ nodes: 2 });
  exporter = new Exporter(lab, 1);
  startPacemaker(1);
  await startPacemakerHelper(lab, 1);
});
afterAll(() => lab?.down());

const waitForCheck = (id: string, resource: string) =>
  exporter.scrapeUntil(({ body }) =>
    new RegExp(
      `^corosync_health_check\\{check="${id}".*resource="${resource}"`,
      'm',
    ).test(body),
  );

test('a service that also starts when another node boots is reported after Pacemaker has stopped it', async () => {
  await exporter.scrapeUntil(({ body }) =>
    /^pacemaker_resource_running\{resource="mail"/m.test(body),
  );
  writeFileSync(getStateFile('mail', 2), '');
  startPacemaker(2);
  await waitForCheck('PacemakerResourceRanTwice', 'mail');
  await expect.poll(() => existsSync(getStateFile('mail', 2))).toBe(false);
});

test('after a split without fencing, a service is reported while it runs twice, and afterwards', async () => {
  await lab.exec(1, 'crm_resource', ['--wait']);
  lab.partition([1], [2]);
  await expect
    .poll(() => [1, 2].every((nodeid) => existsSync(getStateFile('web', nodeid))))
    .toBe(true);
  lab.heal();
  await waitForCheck('PacemakerResourceDuplicate', 'web');
  // The fix in the alert reference.
  for (const action of ['--force-stop', '--refresh'])
    await lab.exec(2, 'crm_resource', [action, '--resource', 'web']);
  await waitForCheck('PacemakerResourceRanTwice', 'web');
});
