// @module-tag soak/databases

import { expect, test } from 'vitest';
import { getLinkAddress, MANAGEMENT_LINK } from '../lab/network.ts';
import { sendSignal } from '../lab/processes.ts';
import { POSTGRES_ADDRESS, POSTGRES_BIN, PostgresServer } from './postgres-server.ts';
import { PASSWORD, type Server, ServerCluster } from './server-cluster.ts';

const PSQL = [
  `${POSTGRES_BIN}/psql`,
  '--username=postgres',
  '--no-psqlrc',
  '--no-align',
  '--tuples-only',
];

const formatCommand = (statement: string) => [
  ...PSQL,
  `--dbname=host=${POSTGRES_ADDRESS} connect_timeout=2`,
  `--command=${statement}`,
];

/** PostgreSQL with synchronous commits. The replicas log in with a password, and may only replicate. */
const createServer = (nodes: number): Server => ({
  layout: { nodes, hasFencing: true, database: 'postgres' },
  async prepare(cluster) {
    const [first, ...others] = cluster.nodeids.map(
      (id) => new PostgresServer(cluster.lab, id),
    );
    await first?.initialize(async () => {
      await first.query(`create role replica login replication password '${PASSWORD}'`);
      // A sender that has lost its address spins until this timeout.
      await first.query("alter system set wal_sender_timeout = '30s'");
      for (const server of others)
        await server.copyFrom(getLinkAddress(1, MANAGEMENT_LINK));
    });
    for (const nodeid of cluster.nodeids)
      await cluster.runOn(
        nodeid,
        `cd /run/pg/data
        sed -i 's/replication all samenet trust/replication replica samenet scram-sha-256/' pg_hba.conf
        sed -i 's/user=postgres/user=replica password=${PASSWORD}/' node.conf`,
      );
  },
  probe: `${PSQL.join(' ')} --command="select not pg_is_in_recovery() or exists (select from pg_stat_wal_receiver where status = 'streaming')" | grep -x t`,
  write: (number) => formatCommand(`insert into beats values (${number})`),
  read: formatCommand('select n from beats'),
  load: formatCommand(
    "select pg_logical_emit_message(true, 'load', repeat('x', 200000))",
  ),
  cleanUp(lab) {
    for (const { nodeid } of lab.nodes)
      new PostgresServer(lab, nodeid).releaseSharedMemory();
  },
});

async function setSynchronousStandbys(cluster: ServerCluster, names: string) {
  for (const nodeid of cluster.nodeids) {
    const server = new PostgresServer(cluster.lab, nodeid);
    await server.query(`alter system set synchronous_standby_names = '${names}'`);
    await server.query('select pg_reload_conf()');
  }
}

test('PostgreSQL is refused if commits would hang, and updated under load without a lost write', {
  timeout: 1_500_000,
}, async () => {
  const cluster = await ServerCluster.startForTest(createServer(3));
  const [primary, replica, other] = await cluster.listPrimaryFirst();
  const hangs = [/commits on node\d would hang/, { permanent: true }] as const;

  await setSynchronousStandbys(cluster, 'ANY 2 (node1, node2, node3)');
  for (const nodeid of [primary, replica])
    await cluster.expectRefusal(nodeid, ...hangs);
  await setSynchronousStandbys(cluster, `node${replica}`);
  await cluster.expectRefusal(replica, ...hangs);
  await cluster.waitForAnswer(other, { yes: true });
  await setSynchronousStandbys(cluster, 'ANY 1 (*)');

  // The lag stays below maxlag, so PAF keeps the score of the replica.
  const receivers = new PostgresServer(cluster.lab, replica).listProcesses(
    /walreceiver/,
  );
  for (const pid of receivers) sendSignal(pid, 'SIGSTOP');
  await cluster.waitForWrites(2);
  await cluster.expectRefusal(other, RegExp(`node${replica} has not caught up`));
  for (const pid of receivers) sendSignal(pid, 'SIGCONT');

  await cluster.updateAllUnderLoad();
});

test('two instances of PostgreSQL are refused with synchronous commits, and updated as the runbook says', {
  timeout: 1_500_000,
}, async () => {
  const cluster = await ServerCluster.startForTest(createServer(2));
  for (const nodeid of cluster.nodeids)
    await cluster.expectRefusal(nodeid, /commits on node\d would hang/, {
      permanent: true,
    });
  const follow = (pattern: RegExp) =>
    Promise.all(
      cluster.nodeids.map((nodeid) =>
        cluster.followRunbook(
          nodeid,
          'Reboot check of PostgreSQL',
          pattern,
          (command) =>
            `cd /; runuser -u postgres -- ${command.replace('VALUE', 'ANY 1 (*)')}`,
        ),
      ),
    );
  await follow(/names = ''/);
  for (const nodeid of await cluster.listPrimaryFirst()) await cluster.update(nodeid);
  await follow(/'VALUE'/);
  for (const output of await follow(/show synchronous/))
    expect(output).toContain('ANY 1 (*)');
  await cluster.waitForWrites();
});
