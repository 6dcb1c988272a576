// @module-tag soak/databases

import { expect, test } from 'vitest';
import { createMariadbServer, MARIADB_CLI } from './mariadb-server.ts';
import { ServerCluster } from './server-cluster.ts';

const RUNBOOK = 'Reboot check of MariaDB';

const query = (cluster: ServerCluster, nodeid: number, statements: string) =>
  cluster.runOn(nodeid, `${MARIADB_CLI} --execute="${statements}"`);

test('MariaDB is refused beside a broken replica, and updated under load without a lost write', {
  timeout: 1_500_000,
}, async () => {
  const cluster = await ServerCluster.startForTest(createMariadbServer(3));
  const [primary, broken, other] = await cluster.listPrimaryFirst();

  await query(
    cluster,
    broken,
    'set sql_log_bin = 0; insert into app.beats values (-1)',
  );
  await query(cluster, primary, 'insert into app.beats values (-1)');
  await cluster.waitForWrites();
  for (const nodeid of [primary, other])
    await cluster.expectRefusal(nodeid, RegExp(`node${broken} does not replicate`));
  await cluster.waitForAnswer(broken, { yes: true });
  expect(await cluster.followRunbook(broken, RUNBOOK, /show slave status/)).toMatch(
    /Last_SQL_Error: .*Duplicate entry/,
  );
  await query(
    cluster,
    broken,
    'set sql_log_bin = 0; delete from app.beats where n = -1',
  );
  await cluster.followRunbook(broken, RUNBOOK, /start slave/);
  await cluster.waitForAnswer(primary, { yes: true });

  const delay = (seconds: number) =>
    query(
      cluster,
      broken,
      `stop slave; change master to master_delay = ${seconds}; start slave`,
    );
  await delay(600);
  await cluster.waitForWrites();
  await cluster.expectRefusal(primary, RegExp(`node${broken} has not caught up`));
  await delay(0);

  await cluster.updateAllUnderLoad();
});

test('two instances of MariaDB are updated only if commits soon stop waiting for the replica', {
  timeout: 1_500_000,
}, async () => {
  const cluster = await ServerCluster.startForTest(createMariadbServer(2));
  for (const nodeid of cluster.nodeids)
    await query(cluster, nodeid, 'set global rpl_semi_sync_master_timeout = 3600000');
  for (const nodeid of cluster.nodeids)
    await cluster.expectRefusal(nodeid, /commits on node\d would hang/, {
      permanent: true,
    });
  for (const nodeid of cluster.nodeids)
    await cluster.followRunbook(nodeid, RUNBOOK, /set global/);
  for (const nodeid of await cluster.listPrimaryFirst()) await cluster.update(nodeid);
});
