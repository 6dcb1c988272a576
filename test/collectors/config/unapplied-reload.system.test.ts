import { copyFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { useTransport } from '../../lab/corosync-conf.ts';
import { Exporter, seesAllPeers } from '../../lab/exporter.ts';
import { Lab } from '../../lab/lab.ts';
import { readPendingChanges } from './pending-changes.ts';

let lab: Lab;
let exporters: Exporter[];
beforeAll(async () => {
  lab = await Lab.up({ nodes: 3, links: 2 });
  exporters = await Exporter.startOnAllNodes(lab);
});
afterAll(() => lab?.down());

async function restartExporter(nodeid: number): Promise<void> {
  await exporters[nodeid - 1]?.stop('SIGTERM');
  const exporter = new Exporter(lab, nodeid);
  exporters[nodeid - 1] = exporter;
  await exporter.scrapeUntil(seesAllPeers(lab));
}

async function reload(edit: (text: string) => string): Promise<void> {
  for (const node of lab.nodes) node.configure(edit);
  expect((await lab.exec(1, 'corosync-cfgtool', ['-R'])).code).toBe(0);
}

const PORT = 'totem {\n  interface {\n    linknumber: 1\n    mcastport: 5500\n  }\n}\n';
const OPTIONS =
  'quorum {\n  wait_for_all: 1\n  auto_tie_breaker: 1\n  last_man_standing: 1\n}\n';

test('what a reload does not apply blocks the reboot until it is undone', async () => {
  const keys = ['auto_tie_breaker', 'last_man_standing', 'mcastport', 'wait_for_all'];
  await reload((text) => text + PORT + OPTIONS);
  const { stdout } = await lab.exec(1, 'corosync-cmapctl', ['totem.', 'quorum.']);
  for (const key of keys) expect(stdout).toContain(key);
  await expect.poll(() => readPendingChanges(exporters[0])).toEqual(keys);

  await restartExporter(1);
  await expect.poll(() => readPendingChanges(exporters[0])).toEqual(keys);
  const mayReboot = async () =>
    (await exporters[0]?.scrape('/api/v1/reboot-check?node=node1'))?.body;
  await expect.poll(mayReboot).toMatch(/Do not reboot node1.*unapplied changes/);

  await reload((text) => text.replace(PORT + OPTIONS, ''));
  for (const { nodeid } of lab.nodes)
    await expect.poll(() => readPendingChanges(exporters[nodeid - 1])).toEqual([]);
});

test('a tie breaker that votequorum would disable anyway is not a change', async () => {
  // With three votes, the tie breaker needs wait_for_all.
  await reload((text) => `${text}quorum {\n  auto_tie_breaker: 1\n}\n`);
  await restartExporter(1);
  await expect.poll(() => readPendingChanges(exporters[0])).toEqual([]);
});

test('the file that Corosync was started with is compared, also without root', async () => {
  const node = lab.node(3);
  await node.stop();
  copyFileSync(node.configFile, `${node.runDir}/other.conf`);
  node.configure((text) => text.replace('cluster_name: lab', 'cluster_name: unused'));
  lab.spawn(3, 'corosync', ['-f', '-c', '/run/other.conf'], { stdio: 'ignore' });
  await lab.waitForMembership(3, [1, 2, 3]);
  await lab.exec(3, 'corosync-cmapctl', ['-s', 'uidgid.uid.65534', 'u8', '1']);
  await lab.exec(3, 'sh', ['-c', 'echo "totem {\ntoken: 9000\n}" >>/run/other.conf']);
  await exporters[2]?.stop('SIGTERM');
  // The capability lets it read the build, wherever that is.
  const caps = ['--inh-caps=+dac_read_search', '--ambient-caps=+dac_read_search'];
  const user = ['setpriv', '--reuid=65534', '--regid=65534', '--clear-groups', ...caps];
  exporters[2] = new Exporter(lab, 3, {}, user);
  await exporters[2].scrapeUntil(seesAllPeers(lab));
  await expect.poll(() => readPendingChanges(exporters[2])).toEqual(['token']);
});

test.each([
  ['udpu', ['transport']],
  ['udp', ['transport']],
  ['knet', []],
] as const)(
  'an exporter that starts after a reload has deleted "transport: %s" knows the real one',
  async (transport, changes) => {
    await lab.down();
    lab = await Lab.up({ nodes: 2, configure: useTransport(transport) });
    const line = `  transport: ${transport}\n`;
    await reload((text) => text.replace(line, ''));
    exporters = await Exporter.startOnAllNodes(lab);
    await expect.poll(() => readPendingChanges(exporters[0])).toEqual(changes);
    expect((await exporters[0]?.scrape())?.body).toContain(`transport="${transport}"`);

    // The key does not return to cmap.
    await reload((text) => text.replace('totem {\n', `$&${line}`));
    await restartExporter(1);
    await expect.poll(() => readPendingChanges(exporters[0])).toEqual([]);
    await expect
      .poll(
        async () =>
          (await exporters[0]?.scrape('/api/v1/reboot-check?node=node1'))?.body,
      )
      .toContain('some settings of corosync.conf that only a restart applies');
  },
);
