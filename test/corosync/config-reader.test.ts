import { expect, test, vi } from 'vitest';
import type { RunningCorosyncConfig } from '../../exporter/corosync/config.ts';
import { CorosyncConfigReader } from '../../exporter/corosync/config-reader.ts';
import {
  buildDemoNodeCmapKeys,
  setSimulatedLinkState,
} from '../../exporter/demo/scenario.ts';
import { ClusterMonitor } from '../../exporter/monitor/cluster-monitor.ts';
import { CsError } from '../../src/index.ts';
import {
  corosync,
  member,
  pass,
  read,
  scrape,
  whileTimePasses,
} from '../support/simulation.ts';
import { buildCluster } from '../support/states.ts';
import { findProblems, listCheckIds } from './find-problems.ts';

/** Lists the cmap changes that remove a node from corosync.conf. */
const removeFromNodelist = (id: number) =>
  Object.keys(buildDemoNodeCmapKeys(id)).flatMap((key) =>
    key.startsWith('nodelist.') ? [[key, undefined]] : [],
  );

async function restartCorosync(): Promise<void> {
  corosync.condition = 'stopped';
  await pass(2);
  corosync.condition = 'running';
  await pass(5);
}

test('the old configuration is not exported while a new one is being read', async () => {
  corosync.delayMs = 50;
  corosync.configure({ 'totem.config_version': 8 });
  const value = await scrape();
  expect(value('corosync_membership_members')).toBe(5);
  expect(value('corosync_config_version')).toBeUndefined();
});

test('every cmap key that Corosync changes without a reload is tracked', async () => {
  const cmap = await corosync.cmap(0);
  const [get, track] = [vi.spyOn(cmap, 'get'), vi.spyOn(cmap, 'track')];
  vi.spyOn(corosync, 'cmap').mockResolvedValueOnce(cmap);
  await read(new ClusterMonitor({ corosync, joinsGroups: false }));
  const isTracked = (key: string) =>
    !key.startsWith('runtime.') || track.mock.calls.some(([name]) => name === key);
  // These keys identify the release, or change only with the membership.
  const others = /^runtime\.(config\.totem\.knet_pmtud_interval|services|members)/;
  const missed = get.mock.calls
    .map(([key]) => key)
    .filter((key) => !isTracked(key) && !others.test(key));
  expect(missed).toEqual([]);
});

test('nodes and links remain after a rejected reload', async () => {
  corosync.configure({
    'nodelist.node.1.nodeid': undefined,
    'nodelist.node.2.ring1_addr': undefined,
    'config.reload_status': CsError.CS_ERR_INVALID_PARAM,
  });
  await pass(1);
  const { configuration, members, links } = await read();
  expect(
    configuration?.nodes.map(({ id, name, links }) => [id, name, links.length]),
  ).toEqual([1, 2, 3, 4, 5].map((id) => [id, `node${id}`, 2]));
  expect(configuration).toMatchObject({ reloadFailed: true, hasNodeList: true });
  expect(members).toHaveLength(5);
  expect(links).toHaveLength(8);
});

test('nodes remain after a reload that is rejected while the configuration is being read', {
  tags: 'slow',
}, async () => {
  corosync.delayMs = 5;
  for (let delay = 900; delay < 1_900; delay += 50) {
    corosync.join([1, 2, 3, 4]);
    await pass(delay / 1000);
    corosync.configure({
      'nodelist.node.1.nodeid': undefined,
      'config.reload_status': CsError.CS_ERR_INVALID_PARAM,
    });
    await pass(5);
    expect((await read()).configuration?.nodes.map(({ id }) => id)).toEqual([
      1, 2, 3, 4, 5,
    ]);
    corosync.configure({
      'nodelist.node.1.nodeid': 2,
      'config.reload_status': CsError.CS_OK,
    });
    corosync.join([1, 2, 3, 4, 5]);
    await pass(5);
  }
});

test('with UDP, nodes without a nodeid are named after their addresses', async () => {
  corosync.configure({ 'nodelist.node.1.nodeid': undefined });
  const { configuration } = await read(
    new ClusterMonitor({ corosync, joinsGroups: false }),
  );
  expect(configuration?.nodes.map(({ id, name }) => [id, name])).toEqual(
    [1, 2, 3, 4, 5].map((id) => [id, `192.0.2.${id}`]),
  );
});

test('a node that rejoins with a new address is listed with that address', async () => {
  corosync.join([1, 3, 4, 5]);
  corosync.configure({ 'nodelist.node.1.ring0_addr': '192.0.2.99' });
  corosync.join([1, 2, 3, 4, 5]);
  await pass(1);
  expect((await read()).configuration?.nodes[1]?.links[0]?.address).toBe('192.0.2.99');
});

test('a node that was removed from corosync.conf is shown as long as it is a member', async () => {
  corosync.configure(Object.fromEntries(removeFromNodelist(5)));
  for (const number of [0, 1]) setSimulatedLinkState(corosync, 5, number, false);
  await pass(1);
  expect((await scrape())(member(5))).toBe(1);
  // Its links are down because it was removed, which is not a fault.
  expect(listCheckIds(await read())).not.toContain('CorosyncNodeUnresponsive');
  corosync.join([1, 2, 3, 4]);
  await pass(1);
  expect((await scrape())(member(5))).toBeUndefined();
});

test('cipher and hash are "default" if they are not configured', async () => {
  corosync.configure({
    'totem.crypto_cipher': undefined,
    'totem.crypto_hash': undefined,
  });
  await pass(5);
  expect((await read()).configuration).toMatchObject({
    cryptoCipher: 'default',
    cryptoHash: 'default',
  });
});

test('the order of the nodes in corosync.conf does not change the hash', async () => {
  const before = (await read()).configuration?.hash;
  const moved = (id: number, position: number) =>
    Object.entries(buildDemoNodeCmapKeys(id)).map(([key, value]) => [
      key.replace(/^nodelist.node.\d/, `nodelist.node.${position}`),
      value,
    ]);
  corosync.configure(Object.fromEntries([...moved(2, 2), ...moved(3, 1)]));
  await pass(1);
  const { configuration } = await read();
  expect(configuration?.nodes[1]?.name).toBe('node3');
  expect(configuration?.hash).toBe(before);
});

test('without a nodelist, as in Corosync 2 with multicast, every member is listed', async () => {
  const members = [1, 2, 3, 4, 5];
  const addresses = members.map((id) => [
    `runtime.totem.pg.mrp.srp.members.${id}.ip`,
    `r(0) ip(192.0.2.${id}) `,
  ]);
  corosync.configure(
    Object.fromEntries([...members.flatMap(removeFromNodelist), ...addresses]),
  );
  corosync.configure({ 'runtime.config.totem.knet_pmtud_interval': undefined });
  const state = await read(new ClusterMonitor({ corosync, joinsGroups: false }));
  expect(state.configuration?.nodes.map(({ name }) => name)).toEqual(
    members.map((id) => `192.0.2.${id}`),
  );
  expect(state.configuration).toMatchObject({ hasNodeList: false, transport: 'udp' });
});

test('the hash omits secrets and per-node keys, and is undefined after a rejected reload', async () => {
  const hash = async () => {
    await pass(2);
    return (await read()).configuration?.hash;
  };
  const before = await hash();
  expect(before).toBeGreaterThan(0);
  corosync.configure({ 'totem.key': 'secret', 'totem.nodeid': 1 });
  expect(await hash()).toBe(before);
  corosync.configure({ 'config.reload_status': CsError.CS_ERR_INVALID_PARAM });
  expect(
    (await read(new ClusterMonitor({ corosync, joinsGroups: false }))).configuration
      ?.hash,
  ).toBeUndefined();
});

test('the quorum device and the wait_for_all status are read', async () => {
  corosync.configure({
    'quorum.device.model': 'net',
    'runtime.votequorum.wait_for_all_status': 1,
  });
  const { configuration } = await read(
    new ClusterMonitor({ corosync, joinsGroups: false }),
  );
  expect(configuration).toMatchObject({
    qdevice: true,
    qdeviceSyncTimeoutSeconds: 30,
    waitingForAll: true,
  });
});

test('the options are read, with durations in seconds', async () => {
  corosync.configure({
    'quorum.auto_tie_breaker_node': 'highest',
    'quorum.device.model': 'net',
    'quorum.device.sync_timeout': 5000,
    'quorum.expected_votes': 4,
  });
  await pass(1);
  expect((await read()).configuration).toMatchObject({
    version: 7,
    autoTieBreakerNode: 'highest',
    expectedVotes: 4,
    qdeviceSyncTimeoutSeconds: 5,
    tokenTimeoutSeconds: 3,
    consensusTimeoutSeconds: 3.6,
    stateDir: '/var/lib/corosync',
    waitingForAll: false,
  });
});

test('the name and the transport change when Corosync restarts, but not at a reload', async () => {
  corosync.configure({ 'totem.cluster_name': 'new', 'totem.transport': 'udpu' });
  await pass(1);
  expect((await read()).configuration).toMatchObject({
    clusterName: 'demo',
    transport: 'knet',
  });
  await restartCorosync();
  expect((await read()).configuration).toMatchObject({
    clusterName: 'new',
    transport: 'udpu',
  });
});

test.each([
  ['succeeds', { 'config.reload_status': CsError.CS_OK }, false],
  ['leaves an error message', { 'config.reload_error_message': 'No' }, true],
  ['cannot read the file', { 'config.totemconfig_reload_in_progress': 1 }, true],
  ['is done by Corosync 3.0', { 'runtime.services.cfg.4.tx': undefined }, undefined],
])('the result of a reload that %s is read', async (_, keys, hasFailed) => {
  corosync.configure(keys);
  await pass(1);
  expect((await read()).configuration?.reloadFailed).toBe(hasFailed);
});

test('the tie breaker is that of the start, and unconfirmed after a reload that was not seen', async () => {
  await read();
  corosync.configure({
    'quorum.auto_tie_breaker_node': 'highest',
    'config.reload_in_progress': 0,
  });
  await pass(1);
  expect((await read()).configuration).toMatchObject({
    autoTieBreakerNode: 'lowest',
    isTieBreakerUnconfirmed: false,
  });
  const restarted = new ClusterMonitor({ corosync, joinsGroups: false });
  expect((await read(restarted)).configuration).toMatchObject({
    autoTieBreakerNode: 'highest',
    isTieBreakerUnconfirmed: true,
  });
});

test('the hashes are those that the released exporters compute', async () => {
  const hash = 178_811_776_878_502;
  expect((await read()).configuration).toMatchObject({ hash, knownKeysHash: hash });
});

test('a node that corosync.conf has never named is named after its ID', () => {
  expect(new CorosyncConfigReader(corosync).resolveNode(9).name).toBe('9');
});

test('a node whose configuration differs from the most common one is reported', async () => {
  const reportHash = (id: number, hash: number | undefined) =>
    corosync.deliver(id, JSON.stringify({ quorate: true, hash }));
  const problems = async () =>
    findProblems(await read(), 'CorosyncConfigDiffers').map(({ labels, cause }) => [
      labels.node,
      cause,
    ]);
  const differs = (name: string, reference: string) => [
    name,
    expect.stringContaining(reference),
  ];
  await pass(30);
  const { configuration } = await read();
  for (const id of [2, 3]) reportHash(id, configuration?.hash);
  expect(await problems()).toEqual([]);
  reportHash(4, 7);
  expect(await problems()).toEqual([differs('node4', 'node1')]);
  reportHash(4, configuration?.hash);
  corosync.configure({ 'totem.config_version': 8 });
  await pass(2);
  expect(await problems()).toEqual([differs('node1', 'node2')]);
});

test('a node that was removed from corosync.conf reports that, and not its dead links', () => {
  const state = buildCluster();
  const nodes = state.configuration?.nodes.map((node) => ({
    ...node,
    unlisted: node.id === 1,
  }));
  const configuration = { ...state.configuration, nodes } as RunningCorosyncConfig;
  const links = state.links?.map((link) => ({ ...link, connected: false }));
  const removed = { ...state, configuration, links };
  expect(listCheckIds(removed)).toEqual(['CorosyncNodeNotConfigured']);
  expect(findProblems(removed, 'CorosyncNodeNotConfigured')[0]?.labels).toEqual({
    node: 'node1',
  });
});

test('of two nodes with the same name, the second one is named after its address', async () => {
  corosync.configure({ 'nodelist.node.1.name': 'node1' });
  await pass(1);
  const nodes = (await read()).configuration?.nodes ?? [];
  expect(nodes.map(({ name }) => name).slice(0, 3)).toEqual([
    'node1',
    '192.0.2.2',
    'node3',
  ]);
});

test('settings that change while the node is alone are listed until it reaches another node', async () => {
  const readChangedKeys = async () => {
    await pass(2);
    return (await read()).configuration?.keysChangedSinceLastContact;
  };
  corosync.configure({ 'totem.config_version': 8 });
  expect(await readChangedKeys()).toEqual([]);
  corosync.join([1]);
  expect(await readChangedKeys()).toEqual([]);
  corosync.configure({ 'totem.interface.0.mcastport': 5500 });
  expect(await readChangedKeys()).toEqual(['mcastport']);
  corosync.join([1, 2]);
  expect(await readChangedKeys()).toEqual([]);
});

/** Starts a monitor whose corosync.conf names these keys, and returns the keys that it asks for. */
async function startWithFile(keys: string[] | undefined, changedAt = 0) {
  const cmap = await corosync.cmap(0);
  const get = vi.spyOn(cmap, 'get');
  vi.spyOn(corosync, 'cmap').mockResolvedValueOnce(cmap);
  const file = vi
    .spyOn(corosync, 'readConfigFileKeys')
    .mockResolvedValue(keys && { keys, changedAt });
  const monitor = new ClusterMonitor({ corosync, joinsGroups: false });
  const readConfig = async () => (await read(monitor)).configuration;
  return { get, file, monitor, readConfig, first: await readConfig() };
}

const HEURISTIC = 'quorum.device.heuristics.exec_ping';

test('a key that only corosync.conf names stays in the hash when the file loses it', async () => {
  const without = (await read()).configuration;
  corosync.configure({ [HEURISTIC]: 'ping' });
  const { first, file, readConfig } = await startWithFile([HEURISTIC]);
  expect(first?.hash).not.toBe(without?.hash);
  expect(first?.knownKeysHash).toBe(without?.hash);
  file.mockResolvedValue({ keys: [], changedAt: Date.now() });
  for (const token of [4000, 5000]) {
    corosync.configure({ 'runtime.config.totem.token': token });
    expect(await readConfig()).toMatchObject({
      hash: first?.hash,
      isHashComplete: true,
    });
  }
});

test.each([
  ['is unreadable', undefined, 0],
  ['has changed since Corosync read it', [], 1],
])(
  'if corosync.conf %s, the hash is incomplete until a reload',
  async (_, keys, changedAt) => {
    const { first, file, readConfig } = await startWithFile(keys, changedAt);
    expect(first?.isHashComplete).toBe(false);
    file.mockResolvedValue({ keys: [], changedAt });
    corosync.configure({ 'config.reload_in_progress': 0 });
    expect((await readConfig())?.isHashComplete).toBe(true);
  },
);

test.each([
  ['a reload', async () => corosync.configure({ 'config.reload_in_progress': 0 })],
  ['a restart', restartCorosync],
])(
  'the hash is incomplete after %s with a file that the exporter cannot read',
  async (_, load) => {
    expect((await read()).configuration?.isHashComplete).toBe(true);
    vi.spyOn(corosync, 'readConfigFileKeys').mockResolvedValue(undefined);
    await load();
    await pass(1);
    expect((await read()).configuration?.isHashComplete).toBe(false);
  },
);

test('the hash is complete if the file is older than the start of Corosync', async () => {
  vi.spyOn(corosync, 'readChangeTime').mockResolvedValue(2);
  expect((await startWithFile([], 1)).first?.isHashComplete).toBe(true);
});

test('a read is discarded if a reload interrupts it, or the connection fails', async () => {
  const reader = new CorosyncConfigReader(corosync);
  const connection = await corosync.cmap(0);
  const cmap = {
    connected: true,
    use: vi.fn().mockImplementationOnce((call) => call(connection)),
    drain: () => reader.handleChange('config.reload_in_progress'),
  };
  await whileTimePasses(
    reader.read({ cmap } as never, () => ({ members: [], seen: [] })),
  );
  expect(cmap.use).toHaveBeenCalledTimes(2);
  expect(reader).toMatchObject({ value: undefined, isCurrent: false });
});

// A reload excuses a key file that has changed before it.
test('only a reload counts as one', () => {
  const reader = new CorosyncConfigReader(corosync);
  reader.handleChange('runtime.config.totem.token');
  expect(reader.reloadedAt).toBeUndefined();
  reader.handleChange('config.reload_in_progress');
  expect(reader.reloadedAt).toBe(Date.now());
});

test('the order of the keys in corosync.conf does not change the hash', async () => {
  const keys = ['totem.crypto_hash', 'totem.cluster_name'];
  const { first } = await startWithFile(keys);
  expect((await startWithFile(keys.toReversed())).first?.hash).toBe(first?.hash);
});

test('the keys of a file that becomes readable are read, and are not reported as changed', async () => {
  corosync.configure({ [HEURISTIC]: 'ping' });
  const { file, monitor } = await startWithFile(undefined);
  corosync.file = `${HEURISTIC}: ping\ntotem.config_version: 7`;
  file.mockResolvedValue({ keys: [HEURISTIC], changedAt: 1 });
  await pass(60);
  expect((await read(monitor)).pendingChanges).toBeUndefined();
  const { pendingChanges } = await read(monitor);
  expect(pendingChanges).toContain('cluster_name');
  expect(pendingChanges).not.toContain('exec_ping');
});

test('a membership change rereads the existing keys and the votes, but not all known keys', async () => {
  const { get, readConfig } = await startWithFile([]);
  get.mockClear();
  corosync.join([1, 2, 3, 4]);
  await readConfig();
  const keys = get.mock.calls.map(([key]) => key);
  expect(keys).toContain('totem.config_version');
  expect(keys).toContain('quorum.expected_votes');
  expect(keys).not.toContain('totem.window_size');
});

test('nodes that cannot compute the whole hash are compared by that of the known keys', async () => {
  await pass(30);
  const knownHash = (await read()).configuration?.knownKeysHash;
  for (const id of [2, 3, 4])
    corosync.deliver(
      id,
      JSON.stringify({ quorate: true, knownHash: id === 4 ? 7 : knownHash }),
    );
  const problems = findProblems(await read(), 'CorosyncConfigDiffers');
  expect(problems.map(({ labels }) => labels.node)).toEqual(['node4']);
});
