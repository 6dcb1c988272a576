import { expect, test } from 'vitest';
import { groupProblemsIntoMessages } from '../../../exporter/health/messages.ts';
import {
  buildDrbdCluster,
  buildDrbdResource,
  type DrbdScenario,
  formatRebootableNodes,
  listDrbdProblems,
  listFailingChecks,
  readClusterState,
  runCheckNow,
  writeHelperOutput,
} from './states.ts';

// These scenarios rebuild public bug reports. Each title names the project and the issue.

const secondary = { role: 'Secondary' };
const inconsistentSecondary = { ...secondary, disk: 'Inconsistent' };
const disconnected = { connection: 'Connecting' };
const client = { disk: 'Diskless', client: true };

test.each<DrbdScenario>([
  [
    'LINBIT/linstor-server#75: StandAlone and UpToDate on both sides is a split brain',
    buildDrbdResource({ node2: { connection: 'StandAlone', outOfSync: 64 } }),
    2,
    'DrbdNoCompleteCopy.splitBrain',
  ],
  [
    'LINBIT/linstor-server#202: a replica that is only Consistent is not healthy',
    buildDrbdResource({ node2: {} }, { ...secondary, disk: 'Consistent' }),
    1,
    'DrbdCopyOld.outdated node1',
  ],
  [
    'LINBIT/linstor-server#251: an Inconsistent replica without a resync is a warning',
    buildDrbdResource({ node2: { role: 'Primary' } }, inconsistentSecondary),
    1,
    'DrbdCopyOld.outdated node1',
  ],
  [
    'LINBIT/drbd#52: quorum loss on a secondary only is not critical',
    buildDrbdResource({ node2: { role: 'Primary' } }, { ...secondary, quorum: false }),
    1,
    'DrbdCannotPromote node1',
  ],
  [
    'LINBIT/drbd-reactor#1: a node that is Diskless after two of three were down is reported',
    buildDrbdResource(
      { node2: disconnected, node3: disconnected },
      { ...secondary, disk: 'Diskless', quorum: false },
    ),
    1,
    'DrbdCannotPromote node1',
    'DrbdCopyOld.diskless node1',
  ],
  [
    'LINBIT/drbd#46: a replica that is Behind on a slow network is a warning',
    buildDrbdResource(
      { node2: { role: 'Primary', replication: 'Behind' } },
      inconsistentSecondary,
    ),
    1,
    'DrbdCopyOld.outdated node1',
  ],
  [
    'piraeusdatastore/piraeus#162: quorum loss with one of two replicas down is critical',
    buildDrbdResource(
      { node2: { ...disconnected, outOfSync: 8 }, node3: client },
      { votes: 'majority', quorum: false },
    ),
    2,
    'DrbdBlocked',
    'DrbdCopyOld.outdated node2',
  ],
  [
    'mantechnology/wdrbd#6: two Outdated replicas after a split brain repair are critical',
    buildDrbdResource(
      { node2: { disk: 'Outdated' } },
      { ...secondary, disk: 'Outdated' },
    ),
    2,
    'DrbdNoCompleteCopy.noData',
    'DrbdCopyOld.outdated node1',
  ],
  [
    'LINBIT/drbd#142: a resync that never starts after a forced promotion is a warning',
    buildDrbdResource({
      node2: { replication: 'WFBitMapS', disk: 'Consistent', still: 1000 },
    }),
    1,
    'DrbdCopyOld.outdated node2',
  ],
  [
    'LINBIT/drbd#143: a reconnect loop without a resync is a warning',
    buildDrbdResource({ node2: { ...disconnected, outOfSync: 16384 }, node3: client }),
    1,
    'DrbdCopyOld.outdated node2',
  ],
  [
    'ganeti/ganeti#846: a failed disk on a primary that keeps working is a warning',
    buildDrbdResource({ node2: {} }, { disk: 'Diskless' }),
    1,
    'DrbdCopyOld.diskless node1',
  ],
])('%s', (_, resource, exitStatus, ...failingChecks) => {
  const state = buildDrbdCluster(resource);
  expect(listFailingChecks(state)).toEqual(failingChecks);
  expect(runCheckNow(state).status).toBe(exitStatus);
});

test('ganeti/ganeti#673: many outdated volumes on one lost node are one message', () => {
  const peers = { node2: { ...disconnected, disk: 'Inconsistent' } };
  writeHelperOutput(
    Array.from({ length: 15 }, (_, i) =>
      buildDrbdResource(peers, { name: `disk${i}` }),
    ),
  );
  const problems = listDrbdProblems(readClusterState());
  expect(problems).toHaveLength(15);
  expect(groupProblemsIntoMessages(problems)).toMatchObject([
    { checkId: 'DrbdCopyOld', severity: 'warning' },
  ]);
});

test('quantum/esos#169: the resync source of an Inconsistent primary may not reboot', () => {
  const source = { replication: 'SyncTarget', percentInSync: 20, outOfSync: 90 };
  const state = buildDrbdCluster(
    buildDrbdResource({ node2: source }, { disk: 'Inconsistent' }),
  );
  expect(formatRebootableNodes(state)).toBe('node1 node3');
});

test('LINBIT/linstor-server#361: two replicas whose tiebreaker was removed are at risk', () => {
  const state = buildDrbdCluster(
    buildDrbdResource({ node2: {} }, { votes: 'majority' }),
  );
  expect(listDrbdProblems(state)).toMatchObject([
    {
      check: { id: 'DrbdQuorumAtRisk' },
      cause: 'its quorum settings require node1 and node2',
      blocksRebootOf: ['node1', 'node2'],
    },
  ]);
});
