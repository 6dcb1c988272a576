import { expect, test } from 'vitest';
import { warnIfFailoverLacksUpToDateReplica } from '../../../exporter/collectors/drbd/service-data.ts';
import type { HaService, HaServiceStatus } from '../../../exporter/model/service.ts';
import { buildDrbdCluster, buildDrbdResource, STALE_SINCE as since } from './states.ts';

const behind = { connection: 'Connecting', outOfSync: 8 };
const web: HaService = {
  names: ['web'],
  parts: [],
  nodes: ['node1'],
  promoted: [],
  drbdResources: ['db'],
  status: { level: 'good', text: 'can fail over' },
};

function predictStatus(resource: object, service = web, localId = 1): HaServiceStatus {
  const drbd = buildDrbdCluster(resource, { localId }).drbd.status;
  if (!drbd) throw new Error('DRBD has no status');
  return warnIfFailoverLacksUpToDateReplica(service, drbd).status;
}

test('a service can fail over while one other replica is up to date', () => {
  expect(predictStatus(buildDrbdResource({ node2: {} }))).toBe(web.status);
  expect(predictStatus(buildDrbdResource({ node2: {}, node3: behind }))).toBe(
    web.status,
  );
});

test.each([
  [
    'use data from 15 Dec, 03:12 UTC',
    buildDrbdResource({ node2: { ...behind, since } }),
  ],
  ['use outdated data', buildDrbdResource({ node2: behind })],
  [
    'have no usable replica',
    buildDrbdResource({ node2: { ...behind, disk: 'Outdated' } }),
  ],
  ['have no usable replica', buildDrbdResource({})],
  [
    'lose DRBD quorum',
    buildDrbdResource({ node2: {}, node3: behind }, { votes: 'majority' }),
  ],
])('a service gets a warning if it would %s', (outcome, resource) => {
  expect(predictStatus(resource)).toEqual({
    level: 'warning',
    failover: 'notReady',
    text: `would ${outcome} if node1 failed`,
  });
});

test('a disconnected secondary does not know whether its data is outdated', () => {
  const resource = buildDrbdResource(
    { node1: { connection: 'Connecting' } },
    { role: 'Secondary' },
  );
  expect(predictStatus(resource, web, 2).text).toBe(
    'would use data that may be outdated if node1 failed',
  );
});

test('a service that does not use the degraded resource keeps its status', () => {
  const degraded = buildDrbdResource({ node2: behind });
  for (const drbdResources of [undefined, ['other']])
    expect(predictStatus(degraded, { ...web, drbdResources })).toBe(web.status);
});
