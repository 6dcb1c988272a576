import { chmodSync, chownSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { EXPORTER_PATH } from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';

let lab: Lab;
beforeAll(async () => (lab = await Lab.up({ nodes: 2, links: 2 })));
afterAll(() => lab?.down());

/** Runs a command on a node. Returns its exit status, followed by its output. */
async function run(nodeid: number, ...args: string[]): Promise<string> {
  const stateDirectory = `STATE_DIRECTORY=${lab.node(nodeid).stateDir}`;
  const { code, stdout } = await lab.exec(nodeid, 'env', [
    stateDirectory,
    EXPORTER_PATH,
    ...args,
  ]);
  return `${code} ${stdout}`;
}

test('doctor and check NODE fail while a link is down', async () => {
  await expect.poll(() => run(1, 'doctor')).toMatch(/^0 /);
  lab.setLink(2, 1, 'down');
  await expect.poll(() => run(1, 'doctor')).toMatch(/^1 .*^FAIL +CorosyncLinkDown: /ms);
  expect(await run(1, 'check', 'node2')).toMatch(/^1 WARNING - .*\[CorosyncLinkDown\]/);
  lab.setLink(2, 1, 'up');
  await expect.poll(() => run(1, 'doctor')).toMatch(/^0 /);
});

test.each(['600', '640'])(
  'doctor has a working remedy for a corosync.conf with mode %s',
  async (mode) => {
    const { configFile } = lab.node(1);
    chownSync(configFile, 1, 1);
    chmodSync(configFile, mode);
    // Without these capabilities, root cannot read the files of another user.
    const command = [
      '--bounding-set=-dac_override,-dac_read_search',
      EXPORTER_PATH,
      'doctor',
    ];
    const runDoctor = async () => (await lab.exec(1, 'setpriv', command)).stdout;
    const note = /^note +corosync.conf is not checked.*\n.*\n +Next step: (.*)/m;
    const [, remedy = 'false'] = note.exec(await runDoctor()) ?? [];
    expect(await lab.exec(1, 'sh', ['-c', remedy])).toMatchObject({ code: 0 });
    expect(await runDoctor()).not.toContain('corosync.conf');
  },
);
