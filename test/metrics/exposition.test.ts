import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test, vi } from 'vitest';
import { sources } from '../../exporter/collectors/index.ts';
import { PacemakerReader } from '../../exporter/collectors/pacemaker/reader.ts';
import { createDemo } from '../../exporter/demo/scenario.ts';
import { simulateHelperOutput } from '../../exporter/demo/simulated-pacemaker.ts';
import { ClusterMonitor } from '../../exporter/monitor/cluster-monitor.ts';
import { log } from '../../exporter/util/log.ts';
import { CorosyncError, CsError } from '../../src/index.ts';
import { exposeText } from '../support/expose-text.ts';

const withoutValue = [
  'corosync_qdevice_registered', // Five nodes need no quorum device.
  'corosync_qdevice_alive',
  'corosync_qdevice_cast_vote',
  'corosync_ring_faulty', // Only Corosync 2 has rings.
  'pacemaker_node_attribute', // The setting pacemaker.attributes selects none.
  'pacemaker_cluster_attribute',
];

test('the metrics of --demo are those in demo.prom, and have values; after a change: npx vitest run exposition -u', async () => {
  const corosync = createDemo();
  const answers = simulateHelperOutput(() => corosync.members);
  const sbd = [{ device: '/dev/disk/by-id/sbd', up: true }];
  const pacemaker = new PacemakerReader((name) =>
    Object.assign({ text: '', age: 0, sbd }, answers(name)),
  );
  const expose = exposeText(
    new ClusterMonitor({
      settings: { problems: { vanished: 0 } },
      corosync,
      sources: [pacemaker],
      join: true,
      simulated: true,
    }),
  );
  // Some metrics appear only when something has happened.
  const busy = new CorosyncError('cpg_initialize', CsError.CS_ERR_TRY_AGAIN);
  vi.spyOn(corosync, 'cpg').mockRejectedValueOnce(busy);
  await expose();
  await sleep(1_000);
  await expose();
  corosync.count({ 'stats.schedmiss.0.timestamp': 5n, 'stats.schedmiss.0.delay': 900 });
  for (const members of [[1, 2, 3, 4], [1], [1, 2, 3, 4, 5]]) {
    corosync.join(members);
    await expose();
  }
  const text = await expose();
  const constant = text
    .replace(
      /^((?:process_\w+|\w+_timestamp_seconds|\w+_age_seconds)(?:\{.*\})?) .*$/gm,
      '$1 0',
    )
    .replace(/(version|node_version)="[^"]+"/g, '$1="0"')
    .replace(/\n\n+/g, '\n');
  await expect(constant).toMatchFileSnapshot('demo.prom');
  const empty = constant.matchAll(/^# TYPE (\w+) \w+\n(?!\1[ {])/gm);
  const names = Array.from(empty, ([, name = '']) => name);
  // Of all sources, the cluster of the demo has only Pacemaker.
  const others = Object.keys(sources).filter((source) => source !== 'pacemaker');
  const isOther = (name: string) =>
    others.some((source) => name.startsWith(`${source}_`));
  expect(names.filter((name) => !isOther(name))).toEqual(withoutValue);
});

test('if the judge fails, somebody hears of that', async () => {
  vi.spyOn(log, 'error').mockReturnValue();
  const broken = { report: () => ({ state: { drbd: {} as never } }) };
  const cluster = new ClusterMonitor({
    corosync: createDemo(),
    sources: [broken],
    join: false,
  });
  expect(await exposeText(cluster)()).toContain(
    'corosync_exporter_alert{about="The exporter",problem="cannot judge",severity="critical"} 0',
  );
});

test('an area that fails takes only itself away', async () => {
  const state = {
    ...(await new ClusterMonitor({ corosync: createDemo(), join: false }).read()),
    links: [undefined],
  };
  const error = vi.spyOn(log, 'error').mockReturnValue();
  const text = await exposeText({ read: async () => state } as never)();
  expect(text).toContain('corosync_up 1');
  expect(text).not.toContain('corosync_link_connected{');
  expect(error).toHaveBeenCalledWith(
    'Some metrics are missing',
    expect.objectContaining({ subject: 'links' }),
  );
});
