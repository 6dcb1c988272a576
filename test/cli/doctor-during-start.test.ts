import { expect, test } from 'vitest';
import { diagnoseCluster } from '../../exporter/cli/doctor/findings.ts';
import { readClusterAfterStart } from '../../exporter/cli/doctor/read-after-start.ts';
import { createDemoCorosync } from '../../exporter/demo/scenario.ts';
import { ClusterMonitor } from '../../exporter/monitor/cluster-monitor.ts';
import { CsError } from '../../src/index.ts';
import { pass } from '../support/simulation.ts';

test.each([
  ['keeps refusing clients', CsError.CS_ERR_TRY_AGAIN, ['Corosync refuses clients']],
  ['finishes its start', undefined, []],
  ['exits', CsError.CS_ERR_LIBRARY, ['Cannot connect to Corosync']],
])('doctor waits to see that a starting Corosync %s', async (_, code, titles) => {
  const corosync = createDemoCorosync();
  corosync.refusals.set('quorum', CsError.CS_ERR_TRY_AGAIN);
  const reading = readClusterAfterStart(
    async () => new ClusterMonitor({ corosync, joinsGroups: false }),
  );
  await pass(3);
  if (code === undefined) corosync.refusals.clear();
  else corosync.refusals.set('quorum', code);
  await pass(15);
  const failures = diagnoseCluster(await reading).filter(
    ({ level }) => level === 'FAIL',
  );
  expect(failures.map(({ text }) => text)).toEqual(
    titles.map((title) => `CorosyncDown: ${title}`),
  );
});
