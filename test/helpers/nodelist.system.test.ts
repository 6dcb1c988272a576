import { afterAll, expect, test } from 'vitest';
import { Lab } from '../lab/lab.ts';

let lab: Lab;
afterAll(() => lab?.down());

const PRINT_IDS = `
import os, sys
sys.path.insert(0, 'helpers')
from pacemaker_status.prediction import read_corosync_node_ids
os.chdir('/run')
print(*sorted(read_corosync_node_ids()), end='')`;

test('the Pacemaker helper reads all node IDs, and none while Corosync is stopped', async () => {
  lab = await Lab.up({ nodes: 3 });
  const read = () => lab.exec(1, 'python3', ['-B', '-c', PRINT_IDS]);
  expect(await read()).toMatchObject({ code: 0, stdout: '1 2 3', stderr: '' });
  await lab.node(1).kill();
  const result = await read();
  expect(result).toMatchObject({ code: 0, stdout: '' });
  expect(result.stderr).toContain('read the nodelist');
});
