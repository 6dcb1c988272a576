import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import {
  check,
  file,
  proc,
  resourceOf,
  stateIn,
  textOf,
} from '../collectors/drbd/states.ts';
import { buildCluster } from '../support/states.ts';
import { tempDir } from '../support/temp-dir.ts';
import { calls, env, memory, next, print, start, stop } from './drbd-status.ts';

const copies = async () => {
  const { drbd } = await next({ nodes: 2 });
  return typeof drbd === 'object' && drbd.resources.flatMap((each) => each.copies);
};

test('the date of a lost connection survives restarts, until the copy is complete again', async () => {
  const lost = resourceOf({ node2: { connection: 'Connecting', outOfSync: 8 } });
  print([lost]);
  start();
  const [own, other] = (await copies()) || [];
  expect(own).toMatchObject({ node: 'node1', complete: true, since: undefined });
  expect(Date.now() - Number(other?.since)).toBeLessThan(30_000);

  const date = 1_797_300_000;
  writeFileSync(memory, `since ${date} db 0 node2\n`);
  start();
  expect(await copies()).toMatchObject([{}, { node: 'node2', since: 1000 * date }]);
  // While the node starts, its resources are stopped.
  print([]);
  expect(await copies()).toEqual([]);
  print([lost, resourceOf({ node2: {} }, { name: 'web' })]);
  start();
  expect(await copies()).toMatchObject([
    {},
    { since: 1000 * date },
    {},
    { since: undefined },
  ]);
  print([resourceOf({ node2: {} })]);
  expect(await copies()).toMatchObject([{}, { complete: true, since: undefined }]);
  expect(readFileSync(memory, 'utf8')).toBe('');
});

test('after a reconnect, a primary calls a copy outdated that lacks nothing', async () => {
  print([resourceOf({ node2: { disk: 'Outdated' }, node3: {} })]);
  start();
  expect(check(await next()).status).toBe(0);
});

test('a quorum of DRBD counts only the nodes that have a vote', async () => {
  const client = { disk: 'Diskless', client: true };
  // As drbdsetup prints them.
  const settings = (...options: string[]) => `resource "db" {
    options {
        on-no-data-accessible   suspend-io;
        quorum                  majority;
    }
    _this_host {
        node-id                 0;
    }
${options
  .map(
    (option, i) => `    connection {
        _peer_node_id ${i + 1};
        path {
            _this_host ipv4 192.0.2.1:7000;
        }
        net {
            _name               "node${i + 2}";
        }
        volume 0 {
            disk {
                ${option}
            }
        }
    }
`,
  )
  .join('')}}
`;
  const peers = {
    node2: {},
    node3: { ...client, connection: 'Connecting' },
    node4: client,
  };
  const words = 'db cannot lose another node';
  print([resourceOf(peers)], settings('', '', 'peer-tiebreaker no;'));
  start();
  expect(textOf(await next({ nodes: 4 }))).toContain(words);
  print(
    [resourceOf({ ...peers, node3: client })],
    settings('', '', 'peer-tiebreaker no;'),
  );
  expect(textOf(await next({ nodes: 4 }))).not.toContain(words);
  // By default, DRBD has none.
  print([resourceOf(peers)], 'resource "db" {\n    _this_host {\n    }\n}\n');
  start();
  expect(textOf(await next({ nodes: 4 }))).not.toContain(words);
});

test('ClusterLabs/ha_cluster_exporter#141: DRBD is installed, and not loaded', async () => {
  print([]);
  start();
  await next();
  rmSync(proc);
  expect(stateIn().drbd).toBe('absent');
  // drbdsetup would load it.
  writeFileSync(calls, '');
  start();
  await new Promise((resolve) => setTimeout(resolve, 500));
  expect(readFileSync(calls, 'utf8')).toBe('');
});

test('if it cannot write, drbd-status ends, and systemd makes its files again', async () => {
  print([]);
  stop();
  mkdirSync(file);
  const service = spawn('python3', ['helpers/drbd_status.py', tempDir, memory, proc], {
    env,
    stdio: 'ignore',
  });
  expect(await once(service, 'exit')).toEqual([1, null]);
  rmSync(file, { recursive: true });
});

test('without an answer of DRBD, nothing is known', async () => {
  print([resourceOf({ node2: {} })]);
  start();
  expect(check(await next()).status).toBe(0);
  print([]);
  writeFileSync(proc, '');
  const old = Date.now() / 1000 - 40;
  await expect
    .poll(() => {
      utimesSync(file, old, old);
      return stateIn().drbd;
    })
    .toBe('silent');
  expect(check({ ...buildCluster(), drbd: 'silent' }).output).toContain(
    'DRBD on node1 does not answer. Next step: timeout 5 drbdsetup status',
  );
  rmSync(file);
  expect(stateIn().drbd).toBe('unwatched');
  expect(check({ ...buildCluster(), drbd: 'unwatched' }).output).toContain(
    'systemctl enable --now corosync-exporter-drbd',
  );
});
