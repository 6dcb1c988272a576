import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { statSync } from 'node:fs';
import { connect } from 'node:net';
import { expect, test } from 'vitest';
import { DEFAULT_CONFIG_FILE } from '../../exporter/cli/commands.ts';
import { getControlSocketPath } from '../../exporter/cli/control-socket-failure.ts';
import { getStateDirectory } from '../../exporter/cli/serve/state-directory.ts';

test.each([DEFAULT_CONFIG_FILE, getStateDirectory(), '/run/corosync-exporter/drbd'])(
  "neither a test nor a program that it starts sees this machine's %s",
  (path) => {
    expect(() => statSync(path)).toThrow(`/nonexistent${path}`);
    const script = `await fs.promises.readFile('${path}')`;
    const { stderr } = spawnSync(process.execPath, ['-e', script]);
    expect(`${stderr}`).toContain(`/nonexistent${path}`);
  },
);

test("a test does not reach the control socket of this machine's exporter", async () => {
  const path = getControlSocketPath(getStateDirectory());
  await expect(once(connect(path), 'connect')).rejects.toThrow(`/nonexistent${path}`);
});
