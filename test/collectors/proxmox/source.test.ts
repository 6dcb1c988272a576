import { writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { proxmox as source } from '../../../exporter/collectors/proxmox/collector.ts';
import { ProxmoxReader } from '../../../exporter/collectors/proxmox/reader.ts';
import { buildCluster } from '../../support/states.ts';
import { type Files, file, started, status, textOf } from './pve.ts';

/** What node1 says about its cluster if these nodes share /etc/pve. */
function managerWith(sharing: readonly number[], files: Files, views = {}) {
  writeFileSync(file, textOf(files));
  const members = Object.fromEntries(sharing.map((id) => [id, 1]));
  const cluster = buildCluster({ groups: [{ name: 'pve_dcdb_v1', members }] });
  const { state } = new ProxmoxReader(file).report(cluster);
  return source.managerOf({
    ...cluster,
    proxmox: 'absent',
    ...state,
    views: { ...cluster.views, ...views },
  });
}

test('a node whose copy of /etc/pve gets old does not believe it', () => {
  const files = status({ 'vm:100': started('node2') });
  expect(managerWith([1, 2, 3], files)).toMatchObject({
    services: [{ names: ['vm:100'] }],
    problems: [],
  });
  expect(managerWith([2, 3], files)).toMatchObject({
    services: [],
    problems: [{ about: 'node1', what: 'has an old copy of /etc/pve' }],
  });
});

test('only its own node knows whether the replicas of a guest work', () => {
  const files = {
    ...status({ 'vm:100': started('node2') }),
    'storage.cfg': 'zfspool: tank\n',
    'replication.cfg': 'local: 100-0\n\ttarget node1\n\nlocal: 100-1\n\ttarget node3\n',
    '100.conf': 'scsi0: tank:',
  };
  const fateAfter = (notReady: readonly string[] | undefined) =>
    managerWith([1, 2, 3], files, { 2: { quorate: true, notReady } }).services[0]
      ?.status;
  expect(fateAfter([])).toMatchObject({ level: 'good' });
  expect(fateAfter(['vm:100'])).toMatchObject({
    level: 'warning',
    why: 'its replication does not work',
  });
  expect(fateAfter(undefined)).toEqual({
    level: 'unknown',
    text: 'not known here, but pvesr status on node2 tells',
    command: 'ssh node2 pvesr status',
  });
});

test('the other nodes hear which guests of this one would not run again', () => {
  writeFileSync(file, textOf(status({})));
  expect(new ProxmoxReader(file).report(buildCluster()).notReady).toBeUndefined();
  writeFileSync(
    file,
    textOf({
      ...status({ 'vm:100': started('node1'), 'vm:101': started('node1') }),
      'storage.cfg': 'zfspool: tank\n',
      '100.conf': 'scsi0: tank:',
    }),
  );
  expect(new ProxmoxReader(file).report(buildCluster()).notReady).toEqual(['vm:100']);
});
