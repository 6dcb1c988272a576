import { expect, test } from 'vitest';
import { createDisabledReader } from '../../exporter/collectors/disabled-reader.ts';
import { pacemakerCollector } from '../../exporter/collectors/pacemaker/collector.ts';
import { proxmoxCollector } from '../../exporter/collectors/proxmox/collector.ts';
import type { ClusterState } from '../../exporter/health/state.ts';
import { evaluate, listProblems } from '../support/evaluate.ts';
import { decideReboot } from '../support/reboot.ts';
import { buildCluster } from '../support/states.ts';

test.each([
  { collector: pacemakerCollector, group: 'crmd' },
  { collector: proxmoxCollector, group: 'pve_dcdb_v1' },
])(
  'with $collector.name disabled, no check fails, and a reboot needs the component to be absent',
  async ({ collector, group }) => {
    const read = async (groups: ClusterState['groups']): Promise<ClusterState> => {
      const settings = { overrides: [], disabledCollectors: [collector.name] };
      const cluster = buildCluster({ groups, settings });
      const { state } = await createDisabledReader(collector).report(cluster);
      return evaluate({ ...cluster, ...state });
    };
    const running = await read([{ name: group, members: { 1: 1, 2: 1, 3: 1 } }]);
    expect(listProblems(running)).toEqual([]);
    expect(decideReboot(running)).toMatchObject({ yes: false, permanent: true });
    expect(decideReboot(await read(undefined))).toMatchObject({
      yes: false,
      permanent: false,
    });
    expect(decideReboot(await read([]))).toMatchObject({ yes: true });
  },
);

test('with drbd disabled, a loaded module fails no check, but refuses a reboot', () => {
  const settings = { overrides: [], disabledCollectors: ['drbd'] };
  const cluster = buildCluster({ drbd: 'unwatched', settings });
  expect(listProblems(cluster)).toEqual([]);
  expect(decideReboot(cluster, 'node2')).toMatchObject({ yes: false, permanent: true });
});
