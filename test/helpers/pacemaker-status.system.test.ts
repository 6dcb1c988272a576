// @module-tag soak/pacemaker

import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Lab } from '../lab/lab.ts';
import {
  PREDICTION_TIMEOUT_MS,
  startPacemakerHelper,
  startPacemakerWithResources,
} from '../lab/services.ts';

// Shorter than the ten minutes after which the helper repeats a prediction anyway.
const WAIT = { timeout: PREDICTION_TIMEOUT_MS };

let lab: Lab;
beforeAll(async () => {
  lab = await Lab.up({ nodes: 2 });
  await startPacemakerWithResources(lab);
  await startPacemakerHelper(lab, 1);
});
afterAll(() => lab?.down());

async function run(command: string): Promise<void> {
  expect(await lab.exec(1, 'sh', ['-c', command])).toMatchObject({ code: 0 });
}

function readOutput(name: string): string {
  const file = join(lab.node(1).runDir, 'corosync-exporter', name);
  return existsSync(file) ? readFileSync(file, 'utf8') : '';
}

/** Returns a prediction file, or undefined unless it belongs to the current status. */
function readCurrent(name: 'reasons.xml' | 'losses.xml'): string | undefined {
  const generation = readOutput('status.xml').match(/<!-- \d+ -->\n$/)?.[0];
  const text = readOutput(name);
  return generation && text.endsWith(generation) ? text : undefined;
}

test('the simulation has the nodes of the running Corosync, whatever corosync.conf says', async () => {
  const original = readFileSync(lab.node(1).configFile, 'utf8');
  lab.node(1).configure((text) => text.replace(/nodeid: 2\b/, 'nodeid: 9'));
  await run(
    `cibadmin --create --scope nodes --xml-text '<node id="9" uname="removed"/>' &&
    cibadmin --create --scope constraints --xml-text '<rsc_location id="pin" rsc="web" node="node2" score="-INFINITY"/>'`,
  );
  // With the node list of the file, the cause would be that the node "removed" is offline.
  await expect
    .poll(() => readCurrent('losses.xml'), WAIT)
    .toMatch(/<reason resource="vip" [^>]*detail="pin"[^>]*\/>/);
  lab.node(1).configure(() => original);
  await run(`cibadmin --delete --xml-text '<rsc_location id="pin"/>'`);
});

test('a new owner of a ticket starts a new prediction', async () => {
  const setOwner = (owner: number) =>
    run(`crm_ticket --ticket T --set-attr owner --attr-value=${owner} --force`);
  await setOwner(12345);
  await run(
    `cibadmin --create --scope constraints --xml-text '<rsc_ticket id="geo" rsc="web" ticket="T" loss-policy="stop"/>'`,
  );
  const readCause = () =>
    readCurrent('reasons.xml')
      ?.match(/<reason .*resource="vip".*/)?.[0]
      .match(/kind="(\w+)"/)?.[1];
  await expect.poll(readCause, WAIT).toBe('ticket');
  await setOwner(-1);
  await expect.poll(readCause, WAIT).toBe('ticketLost');
  expect(readOutput('configuration.xml')).not.toContain('ticket_state');
});
