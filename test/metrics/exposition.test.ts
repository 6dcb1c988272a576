import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test, vi } from 'vitest';
import { PacemakerStatusReader } from '../../exporter/collectors/pacemaker/reading/reader.ts';
import { createDemoCorosync } from '../../exporter/demo/scenario.ts';
import { simulatePacemakerStatusFiles } from '../../exporter/demo/simulated-pacemaker.ts';
import { evaluateChecks } from '../../exporter/health/evaluate.ts';
import { ClusterMonitor } from '../../exporter/monitor/cluster-monitor.ts';
import { CorosyncError, CsError } from '../../src/index.ts';
import { createScraper } from '../support/expose-text.ts';
import { findUndocumentedValues } from '../support/label-values.ts';
import { buildCluster } from '../support/states.ts';

const METRICS_WITHOUT_SAMPLES = [
  'corosync_exporter_reboot_lock_expiry_timestamp_seconds',
  'corosync_link_recent_latency_seconds', // The links are measured every ten seconds.
  'corosync_link_recent_loss_ratio',
  'corosync_link_local_fault',
  'corosync_link_mtu_bytes',
  'corosync_node_usually_off',
  'corosync_standalone',
  'corosync_qdevice_registered', // Five nodes need no quorum device.
  'corosync_qdevice_alive',
  'corosync_qdevice_cast_vote',
  'corosync_ring_faulty', // Only Corosync 2 has rings.
  'pacemaker_node_attribute', // The setting pacemaker.attributes selects none.
  'pacemaker_cluster_attribute',
];

// After a change: npx vitest run --project unit exposition -u
test('the metrics of --demo match demo.prom, and have values', async () => {
  const corosync = createDemoCorosync();
  const helperOutput = simulatePacemakerStatusFiles(() => corosync.members);
  const sbd = [{ device: '/dev/disk/by-id/sbd', up: true }];
  const pacemaker = new PacemakerStatusReader((name) =>
    Object.assign({ text: '', ageMs: 0 }, helperOutput(name), { sbd }),
  );
  const checkId = 'CorosyncNodeVanished';
  const expose = createScraper(
    new ClusterMonitor({
      settings: { overrides: [{ key: checkId, selector: { checkId }, forSeconds: 0 }] },
      corosync,
      readers: [pacemaker],
      joinsGroups: true,
      simulated: true,
    }),
  );
  // Some metrics appear only after an error, a pause or a membership change.
  const busy = new CorosyncError('cpg_initialize', CsError.CS_ERR_TRY_AGAIN);
  vi.spyOn(corosync, 'cpg').mockRejectedValueOnce(busy);
  await expose();
  await sleep(1_000);
  await expose();
  corosync.setStats({
    'stats.schedmiss.0.timestamp': 5n,
    'stats.schedmiss.0.delay': 900,
  });
  for (const members of [[1, 2, 3, 4], [1, 2, 3, 4, 5], [1], [1, 2, 3, 4, 5]]) {
    corosync.join(members);
    await expose();
  }
  const text = (await expose())
    .replace(
      /^((?:process_\w+|nodejs_\w+|\w+_sent_bytes_total|\w+_(?:timestamp|age|duration)_seconds)(?:\{.*\})?) .*$/gm,
      '$1 0',
    )
    .replace(/(version|node_version)="[^"]+"/g, '$1="0"')
    .replace(/\d\d:\d\d(:\d\d)? UTC/g, '00:00 UTC')
    .replace(/\n\n+/g, '\n');
  expect(findUndocumentedValues(text.split('\n'))).toEqual([]);
  await expect(text).toMatchFileSnapshot('demo.prom');
  const empty = Array.from(
    text.matchAll(/^# TYPE (\w+) \w+\n(?!\1[ {])/gm),
    ([, name = '']) => name,
  );
  // The demo cluster runs only Corosync and Pacemaker.
  expect(
    empty.filter((name) => /^(corosync|pacemaker|sbd|process)_/.test(name)).sort(),
  ).toEqual([...METRICS_WITHOUT_SAMPLES].sort());
});

test('at most 100 checks have a cause, and firing ones come first', async () => {
  const state = buildCluster({ nodes: 5, absent: [5] });
  const [problem] = evaluateChecks(state).problems;
  const alerts = Array.from({ length: 150 }, (_, i) => ({
    ...problem,
    labels: { node: `node${i}` },
    state: i < 10 ? 'pending' : 'firing',
    activeSeconds: 0,
  }));
  const monitor = { read: async () => ({ ...state, alerts }), recordMetricErrors() {} };
  const text = await createScraper(monitor as never)();
  expect(text.match(/^corosync_health_check\{/gm)).toHaveLength(150);
  expect(text.match(/^corosync_health_check_info\{/gm)).toHaveLength(100);
  expect(text).not.toMatch(/^corosync_health_check_info\{.*node="node9"/m);
  alerts.length = 20;
  expect(await createScraper(monitor as never)()).toMatch(
    /^corosync_health_check_info\{.*node="node9".*summary="node9 is offline"/m,
  );
});
