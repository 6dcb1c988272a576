// @module-tag soak/pacemaker

import { afterAll, beforeAll, expect, test } from 'vitest';
import { Exporter } from '../../lab/exporter.ts';
import { Lab } from '../../lab/lab.ts';
import { isPacemaker20 } from '../../lab/pacemaker-release.ts';
import {
  startPacemakerHelper,
  startPacemakerWithResources,
} from '../../lab/services.ts';

let lab: Lab;
let exporter: Exporter;
beforeAll(async () => {
  lab = await Lab.up({ nodes: 1 });
  exporter = new Exporter(lab, 1);
  await startPacemakerWithResources(lab);
  await startPacemakerHelper(lab, 1);
});
afterAll(() => lab?.down());

async function run(command: string): Promise<string> {
  const { code, stdout, stderr } = await lab.exec(1, 'sh', ['-c', command]);
  expect(code, stderr).toBe(0);
  return stdout;
}

/** Waits until Pacemaker responds, and a check fails or passes. */
async function waitForCheck(id: string, isFailing: boolean): Promise<void> {
  await exporter.scrapeUntil(
    ({ body, value }) =>
      value('pacemaker_up') === 1 &&
      body.includes(`corosync_health_check{check="${id}"`) === isFailing,
  );
}

// Pacemaker 2.0 checks operations only for a node that is online, so not with an empty status.
test.skipIf(isPacemaker20)(
  'a duplicate operation is reported until it is removed',
  async () => {
    const operations =
      '<op id="often" name="monitor" interval="10s"/><op id="again" name="monitor" interval="10"/>';
    await run(
      `cibadmin --create --scope resources --xml-text '<primitive id="db" class="ocf" provider="pacemaker" type="Dummy"><operations>${operations}</operations></primitive>'`,
    );
    await waitForCheck('PacemakerConfigInvalid', true);
    expect(await run('! crm_verify --live-check --verbose 2>&1')).toContain(
      'again is duplicate of often',
    );
    await run(`cibadmin --delete --xml-text '<op id="again"/>'`);
    await waitForCheck('PacemakerConfigInvalid', false);
  },
);

test('a fence delay that exceeds stonith-timeout is reported until the timeout is raised', async () => {
  const parameters =
    '<instance_attributes id="p"><nvpair id="d" name="delay" value="90"/></instance_attributes>';
  await run(
    `cibadmin --create --scope resources --xml-text '<primitive id="pdu" class="stonith" type="fence_legacy">${parameters}</primitive>'`,
  );
  await run('crm_attribute --name stonith-enabled --update true');
  await waitForCheck('PacemakerFencingTimeoutTooShort', true);
  expect(await run('crm_resource --resource pdu --get-parameter delay')).toBe('90\n');
  await run('crm_attribute --name stonith-timeout --update 120s');
  await waitForCheck('PacemakerFencingTimeoutTooShort', false);
});
