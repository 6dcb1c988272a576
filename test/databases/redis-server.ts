import { configureRealDatabase } from './cib.ts';
import { POSTGRES_ADDRESS as ADDRESS } from './postgres-server.ts';
import { PASSWORD, type Server } from './server-cluster.ts';

/** The client for the instance on a node. */
export const REDIS_CLI = `REDISCLI_AUTH=${PASSWORD} redis-cli -s /run/redis/redis.sock`;

const SETTINGS = `dir /run/db
logfile /run/db/log
repl-diskless-sync-delay 0
requirepass ${PASSWORD}
masterauth ${PASSWORD}`;

const CLIENT = ['env', `REDISCLI_AUTH=${PASSWORD}`, 'redis-cli', '-e', '-h', ADDRESS];

/** Three instances of Redis, with a password. */
export const redisServer: Server = {
  layout: { nodes: 3, hasFencing: true, database: 'promotable' },
  configuration: configureRealDatabase(
    'redis',
    { config: '/run/db/redis.conf' },
    { notify: true },
  ),
  async prepare(cluster) {
    for (const nodeid of cluster.nodeids)
      await cluster.runOn(
        nodeid,
        `chmod 755 /run
        install -d -o redis -g redis /run/db
        echo '${SETTINGS}' >/run/db/redis.conf`,
      );
  },
  probe: `${REDIS_CLI} info replication | grep -E '^(role:master|master_link_status:up)'`,
  write: (number) => [...CLIENT, 'rpush', 'beats', `${number}`],
  read: [...CLIENT, 'lrange', 'beats', '0', '-1'],
  load: [...CLIENT, '-r', '1000', 'set', 'load', 'x'.repeat(1000)],
};
