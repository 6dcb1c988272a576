import { spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import {
  buildDrbdResource,
  helperOutputFile,
  procDrbdFile,
  readClusterState,
  runCheckNow,
} from '../collectors/drbd/states.ts';
import { buildCluster } from '../support/states.ts';
import { tempDir } from '../support/temp-dir.ts';
import {
  callLog,
  env,
  setDrbdsetupOutput,
  startDrbdHelper,
  stateFile,
  stopDrbdHelper,
  waitForNextState,
} from './drbd-status.ts';

const readReplicas = async () => {
  const { drbd } = await waitForNextState({ nodes: 2 });
  return drbd.status?.resources.flatMap((each) => each.replicas);
};

test('remembers across restarts since when a replica is stale, until it is UpToDate', async () => {
  const lost = buildDrbdResource({ node2: { connection: 'Connecting', outOfSync: 8 } });
  setDrbdsetupOutput([lost]);
  startDrbdHelper();
  const [own, other] = (await readReplicas()) || [];
  expect(own).toMatchObject({
    node: 'node1',
    isUpToDate: true,
    staleSinceMs: undefined,
  });
  expect(Date.now() - Number(other?.staleSinceMs)).toBeLessThan(30_000);

  const date = 1_797_300_000;
  writeFileSync(stateFile, `since ${date} db 0 node2\n`);
  startDrbdHelper();
  expect(await readReplicas()).toMatchObject([
    {},
    { node: 'node2', staleSinceMs: 1000 * date },
  ]);
  // While the node boots, its resources are down.
  setDrbdsetupOutput([]);
  expect(await readReplicas()).toEqual([]);
  setDrbdsetupOutput([lost, buildDrbdResource({ node2: {} }, { name: 'web' })]);
  startDrbdHelper();
  expect(await readReplicas()).toMatchObject([
    {},
    { staleSinceMs: 1000 * date },
    {},
    { staleSinceMs: undefined },
  ]);
  setDrbdsetupOutput([buildDrbdResource({ node2: {} })]);
  expect(await readReplicas()).toMatchObject([
    {},
    { isUpToDate: true, staleSinceMs: undefined },
  ]);
  expect(readFileSync(stateFile, 'utf8')).toBe('');
});

test('keeps the valid lines of a corrupt state file, and repairs the file', async () => {
  const line = 'since 1797300000 db 0 node2\n';
  writeFileSync(stateFile, Buffer.from(`\xff\xfe\n${line}`, 'latin1'));
  setDrbdsetupOutput([buildDrbdResource({ node2: { connection: 'Connecting' } })]);
  startDrbdHelper();
  expect(await readReplicas()).toMatchObject([{}, { staleSinceMs: 1_797_300_000_000 }]);
  expect(readFileSync(stateFile, 'utf8')).toBe(line);
});

test('publishes while the state file is unwritable, and saves it later', async () => {
  symlinkSync(join(tempDir, 'missing/state'), stateFile);
  setDrbdsetupOutput([buildDrbdResource({ node2: { connection: 'Connecting' } })]);
  startDrbdHelper();
  expect(await readReplicas()).toMatchObject([
    {},
    { staleSinceMs: expect.any(Number) },
  ]);
  rmSync(stateFile);
  await waitForNextState();
  expect(readFileSync(stateFile, 'utf8')).toMatch(/^since \d+ db 0 node2\n$/);
});

test('publishes while the state file is unreadable, and loads it later', async () => {
  const directory = mkdtempSync(join(tempDir, 'unreadable-'));
  symlinkSync(directory, stateFile);
  setDrbdsetupOutput([buildDrbdResource({ node2: { connection: 'Connecting' } })]);
  startDrbdHelper();
  expect(await readReplicas()).toMatchObject([
    {},
    { staleSinceMs: expect.any(Number) },
  ]);
  writeFileSync(join(directory, 'state'), 'since 1797300000 db 0 node2\n');
  renameSync(join(directory, 'state'), stateFile);
  expect(await readReplicas()).toMatchObject([{}, { staleSinceMs: 1_797_300_000_000 }]);
});

test('corrects a peer that is in sync but still Outdated after a reconnect', async () => {
  setDrbdsetupOutput([buildDrbdResource({ node2: { disk: 'Outdated' }, node3: {} })]);
  startDrbdHelper();
  expect(runCheckNow(await waitForNextState()).status).toBe(0);
});

test('does not count the time for which a resync is paused as a lack of progress', async () => {
  const resync = { disk: 'Inconsistent', outOfSync: 4096 };
  setDrbdsetupOutput([
    buildDrbdResource({
      node2: { ...resync, replication: 'PausedSyncS', suspended: 'dependency' },
      node3: { ...resync, replication: 'SyncSource' },
    }),
  ]);
  startDrbdHelper();
  const readIdleSeconds = () =>
    Array.from(
      readFileSync(helperOutputFile, 'utf8').matchAll(/"still": ?(\d+)/g),
      ([, seconds]) => Number(seconds),
    );
  const isOnlyPausedReset = ([, paused, running = 0]: number[]) =>
    paused === 0 && running > 1;
  await expect.poll(readIdleSeconds, { timeout: 20_000 }).toSatisfy(isOnlyPausedReset);
});

test('excludes peers without a vote from the DRBD quorum', async () => {
  const client = { disk: 'Diskless', client: true };
  // The output of drbdsetup show, with one option per peer.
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
  const readQuorum = async () => {
    const { drbd } = await waitForNextState({ nodes: 4 });
    return drbd.status ? drbd.status.resources[0]?.quorum : drbd.noStatusReason;
  };
  const peers = {
    node2: {},
    node3: { ...client, connection: 'Connecting' },
    node4: client,
  };
  setDrbdsetupOutput(
    [buildDrbdResource(peers)],
    settings('', '', 'peer-tiebreaker no;'),
  );
  startDrbdHelper();
  expect(await readQuorum()).toEqual({
    requiredNodes: ['node1', 'node2'],
    disconnectedVoters: ['node3'],
  });
  setDrbdsetupOutput(
    [buildDrbdResource({ ...peers, node3: client })],
    settings('', '', 'peer-tiebreaker no;'),
  );
  expect(await readQuorum()).toEqual({ requiredNodes: [], disconnectedVoters: [] });
  // A peer that has a disk keeps its vote.
  setDrbdsetupOutput(
    [buildDrbdResource({ node2: {}, node3: { connection: 'Connecting' }, node4: {} })],
    settings('', '', 'peer-tiebreaker no;'),
  );
  expect(await readQuorum()).toMatchObject({
    requiredNodes: ['node1', 'node2', 'node4'],
  });
  // Quorum is off by default.
  setDrbdsetupOutput(
    [buildDrbdResource(peers)],
    'resource "db" {\n    _this_host {\n    }\n}\n',
  );
  startDrbdHelper();
  expect(await readQuorum()).toBeUndefined();
});

test('does not run drbdsetup while the module is not loaded (ClusterLabs/ha_cluster_exporter#141)', async () => {
  setDrbdsetupOutput([]);
  startDrbdHelper();
  await waitForNextState();
  rmSync(procDrbdFile);
  expect(readClusterState().drbd.isInstalled).toBe(false);
  await stopDrbdHelper();
  // drbdsetup would load the module.
  writeFileSync(callLog, '');
  startDrbdHelper();
  await new Promise((resolve) => setTimeout(resolve, 500));
  expect(readFileSync(callLog, 'utf8')).toBe('');
});

test('exits if it cannot write its output file, so that systemd recreates the file', async () => {
  setDrbdsetupOutput([]);
  stopDrbdHelper();
  mkdirSync(helperOutputFile);
  const service = spawn(
    'python3',
    ['helpers/drbd_status.py', tempDir, stateFile, procDrbdFile],
    {
      env,
      stdio: 'ignore',
    },
  );
  expect(await once(service, 'exit')).toEqual([1, null]);
  rmSync(helperOutputFile, { recursive: true });
});

test('reports DRBD as unresponsive if the output is old, and as unmonitored if it is missing', async () => {
  setDrbdsetupOutput([buildDrbdResource({ node2: {} })]);
  startDrbdHelper();
  expect(runCheckNow(await waitForNextState()).status).toBe(0);
  setDrbdsetupOutput([]);
  writeFileSync(procDrbdFile, '');
  const old = Date.now() / 1000 - 40;
  await expect
    .poll(() => {
      utimesSync(helperOutputFile, old, old);
      return readClusterState().drbd.noStatusReason;
    })
    .toBe('silent');
  expect(runCheckNow(buildCluster({ drbd: 'silent' })).output).toContain(
    'Next step: timeout 5 drbdsetup status',
  );
  // An iteration that began before the change could still write the file.
  await stopDrbdHelper();
  rmSync(helperOutputFile);
  expect(readClusterState().drbd.noStatusReason).toBe('unwatched');
  expect(runCheckNow(buildCluster({ drbd: 'unwatched' })).output).toContain(
    'systemctl enable --now corosync-exporter-drbd',
  );
});
