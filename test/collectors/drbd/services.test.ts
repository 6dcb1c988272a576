import { expect, test } from 'vitest';
import { getReadingValue } from '../../../exporter/collectors/corosync/daemon.ts';
import { applyReplicaState } from '../../../exporter/collectors/drbd/service-data.ts';
import type { Service } from '../../../exporter/model/service.ts';
import { json, read, resourceOf, since } from './states.ts';

const lost = { connection: 'Connecting', outOfSync: 8 };
const web: Service = {
  names: ['web'],
  parts: [],
  nodes: ['node1'],
  promoted: [],
  drbdResources: ['db'],
  status: { level: 'good', text: 'would run again' },
};

/** What becomes of a service on node1 that would run again. */
function fateOf(written: string, service: Partial<Service> = {}): string {
  const data = getReadingValue(read(written).drbd) ?? { resources: [] };
  return applyReplicaState({ ...web, ...service }, data).status.text;
}

test.each([
  ['would run again', json(resourceOf({ node2: {} }))],
  ['would run again', json(resourceOf({ node2: {}, node3: lost }))],
  [
    'left with the data of 15 Dec, 03:12 UTC if node1 fails',
    json(resourceOf({ node2: { ...lost, since } })),
  ],
  ['left with old data if node1 fails', json(resourceOf({ node2: lost }))],
  [
    'left without data if node1 fails',
    json(resourceOf({ node2: { ...lost, disk: 'Outdated' } })),
  ],
  ['left without data if node1 fails', json(resourceOf({}))],
  [
    'left without the quorum of DRBD if node1 fails',
    json(resourceOf({ node2: {}, node3: lost }, { votes: 'majority' })),
  ],
])('%s', (text, written) => {
  expect(fateOf(written)).toBe(text);
});

test('the other node does not know how old its data is', () => {
  const peers = { node1: { connection: 'Connecting' } };
  const state = read(json(resourceOf(peers, { role: 'Secondary' })), { localId: 2 });
  expect(
    applyReplicaState(web, getReadingValue(state.drbd) ?? { resources: [] }).status
      .text,
  ).toBe('left with data that might be old if node1 fails');
});

test('DRBD says nothing about services whose data it does not have', () => {
  const old = json(resourceOf({ node2: lost }));
  expect(fateOf(old, { drbdResources: undefined })).toBe('would run again');
  expect(fateOf(old, { drbdResources: ['other'] })).toBe('would run again');
});
