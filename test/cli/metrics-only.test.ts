import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { parseCommandLine } from '../../exporter/cli/arguments.ts';
import { requestReboot } from '../../exporter/cli/may-reboot/command.ts';
import { collectors } from '../../exporter/collectors/index.ts';
import {
  listDisabledCollectors,
  readConfig,
  settings,
} from '../../exporter/config/config.ts';
import { createDemoCorosync } from '../../exporter/demo/scenario.ts';
import { createExpressApp } from '../../exporter/http/app.ts';
import { ClusterMonitor } from '../../exporter/monitor/cluster-monitor.ts';
import { tempDir } from '../support/temp-dir.ts';

function readSettings(text: string, ...args: string[]) {
  const file = join(tempDir, 'metrics-only.yml');
  writeFileSync(file, text);
  return readConfig(parseCommandLine(args).flags, file);
}

const createMonitor = () =>
  new ClusterMonitor({
    corosync: createDemoCorosync(),
    joinsGroups: false,
    settings: { overrides: [], isMetricsOnly: true },
  });

test('metrics-only takes precedence over cpg.join, and its flag over the file', async () => {
  expect(await readSettings('cpg.join: true', '--metrics-only')).toMatchObject({
    'metrics-only': true,
    'cpg.join': false,
  });
  expect(await readSettings('metrics-only: true', '--no-metrics-only')).toMatchObject({
    'metrics-only': false,
    'cpg.join': true,
  });
});

test('each switch below collector disables the collector with its name', async () => {
  const switches = Object.entries(settings).filter(
    ([name, { placeholder }]) => name.startsWith('collector.') && !placeholder,
  );
  expect(switches).not.toEqual([]);
  for (const [name] of switches) {
    const disabled = listDisabledCollectors(await readSettings('', `--no-${name}`));
    expect(disabled.map((each) => `collector.${each}`)).toEqual([name]);
    expect(collectors.map((each) => each.name)).toContain(disabled[0]);
  }
});

test('a collector is disabled by its flag or in the file, and none by default', async () => {
  const config = await readSettings(
    'collector:\n  drbd: false',
    '--no-collector.proxmox',
  );
  expect(listDisabledCollectors(config)).toEqual(['proxmox', 'drbd']);
  expect(listDisabledCollectors(await readSettings(''))).toEqual([]);
});

test('contradicting flags, and the spelling of a flag in the file, are errors', async () => {
  expect(() => parseCommandLine(['--collector.drbd', '--no-collector.drbd'])).toThrow(
    'cannot be combined',
  );
  await expect(readSettings('no-collector.drbd: true')).rejects.toThrow(
    'Write collector.drbd: false',
  );
});

test('with metrics-only, only the metrics, the discovery and the probes are served', async () => {
  const app = createExpressApp(createMonitor(), {
    port: 15405,
    isMetricsOnly: true,
  });
  const server = app.listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const fetchStatus = async (path: string) =>
    (await fetch(`http://127.0.0.1:${port}${path}`)).status;
  for (const path of ['/metrics', '/http_sd', '/-/healthy', '/-/ready'])
    expect(await fetchStatus(path), path).toBe(200);
  expect(await fetchStatus('/')).toBe(404);
  for (const route of ['state', 'status', 'history', 'may-reboot', 'reboot-check'])
    expect(await fetchStatus(`/api/v1/${route}`), route).toBe(404);
});

test('with metrics-only, a reboot is refused permanently, with the name of the setting', async () => {
  const refusal = {
    yes: false,
    permanent: true,
    reason: expect.stringContaining('metrics-only is set'),
  };
  expect(await requestReboot(join(tempDir, 'no-socket'), {}, true)).toMatchObject(
    refusal,
  );
  expect(await createMonitor().reboots.decide({})).toMatchObject(refusal);
});
