// @module-tag soak/databases

import { expect, test } from 'vitest';
import { REDIS_CLI, redisServer } from './redis-server.ts';
import { PASSWORD, ServerCluster } from './server-cluster.ts';

test('Redis is refused beside a broken replica, and updated under load without a lost write', {
  timeout: 1_500_000,
}, async () => {
  const cluster = await ServerCluster.startForTest(redisServer);
  const [primary, broken, other] = await cluster.listPrimaryFirst();
  const configure = (nodeid: number, setting: string) =>
    cluster.runOn(nodeid, `${REDIS_CLI} config set ${setting}`);

  const follow = (nodeid: number, pattern: RegExp) =>
    cluster.followRunbook(
      nodeid,
      'Reboot check of Redis',
      pattern,
      (command) => `REDISCLI_AUTH=${PASSWORD} ${command}`,
    );

  await configure(broken, 'masterauth outdated');
  await cluster.runOn(broken, `${REDIS_CLI} client kill type master`);
  for (const nodeid of [primary, other])
    await cluster.expectRefusal(nodeid, RegExp(`node${broken} does not replicate`), {
      permanent: false,
    });
  await cluster.waitForAnswer(broken, { yes: true });
  expect(await follow(broken, /^redis-cli info/)).toContain('master_link_status:down');
  await cluster.runOn(
    broken,
    'crm_standby --update on && crm_resource --wait && crm_standby --delete',
  );
  await cluster.waitFor('the replica', () => cluster.worksEverywhere());
  await cluster.waitForAnswer(primary, { yes: true });

  // The link of a paused replica stays up.
  await cluster.runOn(broken, `${REDIS_CLI} client pause 300000 write`);
  await cluster.waitForWrites();
  await cluster.expectRefusal(primary, RegExp(`node${broken} has not caught up`));
  await cluster.runOn(broken, `${REDIS_CLI} client unpause`);
  await cluster.waitForAnswer(primary, { yes: true });

  await configure(primary, 'min-replicas-to-write 2');
  await cluster.expectRefusal(other, /min-replicas-to-write is 2, and 1 would remain/, {
    permanent: true,
  });
  await follow(primary, /config set/);
  await cluster.waitForAnswer(other, { yes: true });
  await configure(primary, 'min-replicas-to-write 1');

  await cluster.updateAllUnderLoad();
});
