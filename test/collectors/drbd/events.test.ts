import { writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { DrbdReader } from '../../../exporter/collectors/drbd/reader.ts';
import { createDemo } from '../../../exporter/demo/scenario.ts';
import { renderPage } from '../../../exporter/http/status-page/page.ts';
import { ClusterMonitor } from '../../../exporter/monitor/cluster-monitor.ts';
import { file, json, proc, resourceOf, since } from './states.ts';

test('the story says when the connection was lost, and when all data was there again', async () => {
  const cluster = new ClusterMonitor({
    corosync: createDemo(),
    sources: [new DrbdReader(file, proc)],
    join: false,
  });
  const read = async (written: string) => {
    writeFileSync(file, `1\n${written}\n==> 1\n`);
    return renderPage(await cluster.read())
      .replace(/<[^>]+>/g, ' ')
      .replace(/\s+/g, ' ');
  };
  const db = (peer: object) => resourceOf({ node2: peer });
  const web = (peer: object) => resourceOf({ node2: peer }, { name: 'web' });
  const lost = { connection: 'Connecting', outOfSync: 8, since };
  const copying = {
    replication: 'SyncSource',
    disk: 'Inconsistent',
    synced: 33,
    since,
  };

  const story = '15 Dec, 03:12 DRBD lost the connection to node2 db and web';
  expect(await read(json(db(lost), web(lost)))).toContain(story);
  expect(await read(json(db({}), web(copying)))).not.toContain('all data');
  // A week later, that still belongs to the loss.
  const whole = await read(json(db({}), web({})));
  expect(whole).toContain('DRBD lost the connection to node2');
  expect(whole).toContain('node2 has all data of DRBD again');
});
