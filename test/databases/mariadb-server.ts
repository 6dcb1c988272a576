import { join } from 'node:path';
import { getLinkAddress, MANAGEMENT_LINK } from '../lab/network.ts';
import { configureRealDatabase } from './cib.ts';
import { POSTGRES_ADDRESS as ADDRESS } from './postgres-server.ts';
import { PASSWORD, type Server, type ServerCluster } from './server-cluster.ts';
import type { ClientCommands } from './writing-client.ts';

/** The client for the instance on a node, as root. */
export const MARIADB_CLI = 'mariadb --no-defaults --batch --skip-column-names';

/** Each node has its own /run. The socket has the default path. */
const PATHS = { config: '/run/db/my.cnf', datadir: '/run/db/data', log: '/run/db/log' };

// Without skip-kill-mysqld, mysqld_safe would end the servers of the other nodes.
const SETTINGS = `[mysqld_safe]
skip-kill-mysqld
[mysqld]
skip-name-resolve
binlog_format = ROW
innodb_buffer_pool_size = 16M
innodb_log_file_size = 16M
innodb_use_native_aio = 0
aria_pagecache_buffer_size = 2M
key_buffer_size = 1M`;

/** The account `cluster` has only these privileges for connections from other nodes. */
const formatSchema = (privileges: string): string => `flush privileges;
create database app;
create table app.beats (n int primary key);
create table app.filler (n int primary key, text text);
grant all on app.* to app identified by '${PASSWORD}';
grant all on *.* to cluster@localhost identified by '${PASSWORD}';
grant ${privileges} on *.* to cluster identified by '${PASSWORD}';`;

const formatCommand = (statement: string): string[] => [
  ...MARIADB_CLI.split(' '),
  `--host=${ADDRESS}`,
  '--user=app',
  `--password=${PASSWORD}`,
  '--connect-timeout=2',
  `--execute=${statement}`,
  'app',
];

const COMMANDS: ClientCommands = {
  write: (number) => formatCommand(`insert into beats values (${number})`),
  read: formatCommand('select n from beats'),
  load: formatCommand(
    'replace into filler select seq, repeat(uuid(), 14) from seq_1_to_1000',
  ),
};

const SERVER_OPTIONS = `--defaults-file=${PATHS.config} --user=mysql --datadir=${PATHS.datadir}`;

/** Creates the same database on each node, and then adds the node's own settings. */
async function createDatabases(
  cluster: ServerCluster,
  privileges: string,
  formatSettings: (nodeid: number) => string,
): Promise<void> {
  for (const nodeid of cluster.nodeids) {
    const create =
      nodeid === 1
        ? `mariadb-install-db ${SERVER_OPTIONS} --skip-test-db
          echo "${formatSchema(privileges)}" | mariadbd ${SERVER_OPTIONS} --bootstrap`
        : `cp -a ${join(cluster.lab.node(1).runDir, 'db/data')} /run/db`;
    await cluster.runOn(
      nodeid,
      `chmod 755 /run
      install -d -o mysql -g mysql /run/db /run/mysqld
      echo '${SETTINGS}' >${PATHS.config}
      ${create}
      echo '${formatSettings(nodeid)}' >>${PATHS.config}`,
    );
  }
}

/** MariaDB with a primary, and replicas. */
export const createMariadbServer = (nodes: number): Server => ({
  ...COMMANDS,
  layout: { nodes, hasFencing: true, database: 'promotable' },
  configuration: configureRealDatabase(
    'mariadb',
    {
      ...PATHS,
      node_list: ['node1', 'node2', 'node3'].slice(0, nodes).join(' '),
      replication_user: 'cluster',
      replication_passwd: PASSWORD,
      test_user: 'cluster',
      test_passwd: PASSWORD,
    },
    { notify: true },
  ),
  async prepare(cluster) {
    await createDatabases(
      cluster,
      'replication slave',
      (nodeid) =>
        `server_id = ${nodeid}\nlog_bin = bin\nrelay_log = relay\nlog_slave_updates\nread_only`,
    );
    // The agent elects no primary until each instance has a GTID.
    for (const nodeid of cluster.nodeids)
      await cluster.runOn(
        nodeid,
        `mariadbd ${SERVER_OPTIONS} --server-id=1 --skip-networking &
        timeout 120 sh -c 'until ${MARIADB_CLI} --execute="select 1"; do sleep 0.5; done'
        ${MARIADB_CLI} --execute="create table app.first (n int); set global gtid_slave_pos = @@gtid_binlog_pos; shutdown"
        wait`,
      );
  },
  probe: `${MARIADB_CLI} --execute="select if(@@read_only, variable_value, 'ON') from information_schema.global_status where variable_name = 'Slave_running'" | grep -x ON`,
});

const MEMBERS = 'gcomm://node1,node2,node3';

/** Three members of Galera. */
export const galeraServer: Server = {
  ...COMMANDS,
  layout: { nodes: 3, hasFencing: true, database: 'promotable' },
  configuration: configureRealDatabase(
    'galera',
    {
      ...PATHS,
      wsrep_cluster_address: MEMBERS,
      check_user: 'cluster',
      check_passwd: PASSWORD,
    },
    { 'promoted-max': 3 },
  ),
  prepare: (cluster) =>
    createDatabases(
      cluster,
      'usage',
      // The timeouts allow for a busy machine.
      (nodeid) => `wsrep_on = ON
wsrep_provider = /usr/lib/galera/libgalera_smm.so
wsrep_provider_options = "gcache.size=64M;gcache.page_size=8M;evs.suspect_timeout=PT15S;evs.inactive_timeout=PT30S;evs.install_timeout=PT15S"
wsrep_cluster_address = ${MEMBERS}
wsrep_node_name = node${nodeid}
wsrep_node_address = ${getLinkAddress(nodeid, MANAGEMENT_LINK)}
innodb_autoinc_lock_mode = 2`,
    ),
  probe: `${MARIADB_CLI} --execute="show status like 'wsrep_local_state_comment'" | grep -w Synced`,
};
