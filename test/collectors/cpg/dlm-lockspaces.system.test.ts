import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { EXPORTER_PATH } from '../../lab/exporter.ts';
import { Lab } from '../../lab/lab.ts';
import { runOnNode, waitUntilReady } from '../../lab/run-on-node.ts';

// Corosync is real. DLM is imitated: the lockspace is a directory in a tmpfs, and
// dlm_controld is a process that joins the lockspace's CPG group.
let lab: Lab;
beforeAll(async () => {
  lab = await Lab.up({ nodes: 2 });
});
afterAll(() => lab?.down());

/** Starts the stand-in for dlm_controld, and returns a function that stops it. */
async function joinLockspace(nodeid: number) {
  const marker = join(lab.node(nodeid).runDir, 'dlm-runs');
  writeFileSync(marker, '');
  const exited = runOnNode(lab, nodeid, async ({ Cpg }) => {
    const cpg = await Cpg.connect();
    await cpg.join('dlm:ls:data\0');
    ready();
    while (process.getBuiltinModule('node:fs').existsSync('/run/dlm-runs'))
      await new Promise((resolve) => setTimeout(resolve, 100));
    await cpg.close();
  });
  await waitUntilReady(lab, nodeid);
  return () => {
    rmSync(marker);
    return exited;
  };
}

async function check(nodeid: number, lockspace = '') {
  const script =
    'mount -t tmpfs none /sys/kernel && mkdir -p "/sys/kernel/dlm/$1" && exec "$2" check --now';
  const result = await lab.exec(nodeid, 'sh', [
    '-c',
    script,
    '-',
    lockspace,
    EXPORTER_PATH,
  ]);
  return result.stdout;
}

test('a node is reported if its kernel uses a lockspace that its dlm_controld has left', async () => {
  const stopOnNode1 = await joinLockspace(1);
  const stopOnNode2 = await joinLockspace(2);
  await expect.poll(() => check(1, 'data')).toMatch(/^(OK|WARNING)(?!.*lockspace)/s);

  await stopOnNode1();
  await expect
    .poll(() => check(1, 'data'))
    .toContain('node1 has left DLM lockspace data');
  // A node that has not mounted the file system does not belong in the lockspace.
  await expect.poll(() => check(1)).toMatch(/^(OK|WARNING)(?!.*lockspace)/s);
  await stopOnNode2();
});
