import { expect, test } from 'vitest';
import { findLocalLinkFault } from '../../../exporter/collectors/corosync/links/local-faults.ts';
import { networkMetrics } from '../../../exporter/collectors/corosync/metrics/links.ts';
import type { LocalLinkFault } from '../../../exporter/model/link.ts';
import { findProblems } from '../../corosync/find-problems.ts';
import { buildCluster } from '../../support/states.ts';

// CorosyncQuorumLost prefers the report of a node whose own network has failed, and recognizes
// that node by a gauge. cluster-rules.test.ts tests the preference.

const gauge = networkMetrics.find(({ name }) => name === 'corosync_link_local_fault');

test.each([
  ['no carrier', { operstate: 'down', entries: [] }],
  ['no network port', { operstate: 'up', entries: ['bridge'] }],
  ['no active interface', { operstate: 'up', entries: [] }],
])('the quorum page prefers a node that has %s', (cause, { operstate, entries }) => {
  const otherAddress = 'Main:\n |-- 10.0.0.11\n  /32 host LOCAL\n';
  const files = {
    readFile: (path: string) =>
      path.endsWith('/operstate') ? operstate : otherAddress,
    listDirectory: (path: string) => (path.endsWith('/eth0') ? entries : []),
  };
  const link = { number: 0, address: '10.0.0.1' };
  const fault = findLocalLinkFault(files, 'node1', link, ['eth0']) as LocalLinkFault;
  expect(fault.cause).toContain(cause);
  const cluster = buildCluster({ absent: [2, 3], localLinkFaults: [fault] });
  expect(gauge.read(cluster)).toBe(1);
  // The rules of 2.0.0 recognize the command.
  expect(findProblems(cluster, 'CorosyncNodeWithoutQuorum')[0]?.command).toMatch(
    /^ip /,
  );
});

test.each([
  ['its peers', { absent: [2, 3] }],
  ['a peer and the quorum device', { nodes: 2, device: 1, absent: [2] }],
])('the quorum page does not prefer a node that only misses %s', (_, options) => {
  expect(gauge.read(buildCluster(options))).toBeUndefined();
});
