import { expect, test, vi } from 'vitest';
import type { Configuration } from '../../../exporter/collectors/corosync/config.ts';
import { nodeKeys, setLink } from '../../../exporter/demo/scenario.ts';
import { listProblems } from '../../../exporter/health/evaluate.ts';
import { ClusterMonitor } from '../../../exporter/monitor/cluster-monitor.ts';
import { CsError } from '../../../src/index.ts';
import { corosync, member, pass, read, scrape } from '../../support/simulation.ts';
import { buildCluster } from '../../support/states.ts';

/** Takes a node out of corosync.conf. */
const unlisted = (id: number) =>
  Object.keys(nodeKeys(id)).flatMap((key) =>
    key.startsWith('nodelist.') ? [[key, undefined]] : [],
  );

test('while a new configuration is read, the old one is not shown', async () => {
  corosync.delay = 50;
  corosync.configure({ 'totem.config_version': 8 });
  const value = await scrape();
  expect(value('corosync_membership_members')).toBe(5);
  expect(value('corosync_config_version')).toBeUndefined();
});

test('a change of any key that the configuration is read from is noticed', async () => {
  const cmap = await corosync.cmap(0);
  const [get, track] = [vi.spyOn(cmap, 'get'), vi.spyOn(cmap, 'track')];
  vi.spyOn(corosync, 'cmap').mockResolvedValueOnce(cmap);
  await read(new ClusterMonitor({ corosync, join: false }));
  const isFollowed = (key: string) =>
    track.mock.calls.some(([prefix]) => key.startsWith(prefix));
  // They say which release it is, or change with the membership.
  const others = /^runtime\.(config\.totem\.knet_pmtud_interval|services|members)/;
  const missed = get.mock.calls
    .map(([key]) => key)
    .filter((key) => !isFollowed(key) && !others.test(key));
  expect(missed).toEqual([]);
});

test('a refused reload hides no node and no link', async () => {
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
  expect(configuration?.reloadFailed).toBe(true);
  expect(members).toHaveLength(5);
  expect(links).toHaveLength(8);
});

test('a refused reload while the configuration is read hides nothing either', async () => {
  corosync.delay = 5;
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

test('with UDP, nodes without an id are called by their addresses', async () => {
  corosync.configure({ 'nodelist.node.1.nodeid': undefined });
  const { configuration } = await read(new ClusterMonitor({ corosync, join: false }));
  expect(configuration?.nodes.map(({ id, name }) => [id, name])).toEqual(
    [1, 2, 3, 4, 5].map((id) => [id, `192.0.2.${id}`]),
  );
});

test('a node that comes back with another address is found there', async () => {
  corosync.join([1, 3, 4, 5]);
  corosync.configure({ 'nodelist.node.1.ring0_addr': '192.0.2.99' });
  corosync.join([1, 2, 3, 4, 5]);
  await pass(1);
  expect((await read()).configuration?.nodes[1]?.links[0]?.address).toBe('192.0.2.99');
});

test('a node that was removed from corosync.conf is shown as long as it is a member', async () => {
  corosync.configure(Object.fromEntries(unlisted(5)));
  for (const number of [0, 1]) setLink(corosync, 5, number, false);
  await pass(1);
  expect((await scrape())(member(5))).toBe(1);
  // Its links are gone, and nobody has to ping it.
  const silent = expect.objectContaining({ what: 'does not answer' });
  expect(listProblems(await read())).not.toContainEqual(silent);
  corosync.join([1, 2, 3, 4]);
  await pass(1);
  expect((await scrape())(member(5))).toBeUndefined();
});

test('without settings for the encryption, only the release knows what is in effect', async () => {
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

test('the order of the nodes in corosync.conf does not matter', async () => {
  const before = (await read()).configuration?.hash;
  const moved = (id: number, position: number) =>
    Object.entries(nodeKeys(id)).map(([key, value]) => [
      key.replace(/^nodelist.node.\d/, `nodelist.node.${position}`),
      value,
    ]);
  corosync.configure(Object.fromEntries([...moved(2, 2), ...moved(3, 1)]));
  await pass(1);
  const { configuration } = await read();
  expect(configuration?.nodes[1]?.name).toBe('node3');
  expect(configuration?.hash).toBe(before);
});

test('Corosync 2 with multicast has no list of nodes: every member is a target', async () => {
  const members = [1, 2, 3, 4, 5];
  const addresses = members.map((id) => [
    `runtime.totem.pg.mrp.srp.members.${id}.ip`,
    `r(0) ip(192.0.2.${id}) `,
  ]);
  corosync.configure(Object.fromEntries([...members.flatMap(unlisted), ...addresses]));
  corosync.configure({ 'runtime.config.totem.knet_pmtud_interval': undefined });
  const state = await read(new ClusterMonitor({ corosync, join: false }));
  expect(state.configuration?.nodes.map(({ name }) => name)).toEqual(
    members.map((id) => `192.0.2.${id}`),
  );
});

test('the hash leaves out what is secret or differs between healthy nodes, and is missing after a refused reload', async () => {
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
    (await read(new ClusterMonitor({ corosync, join: false }))).configuration?.hash,
  ).toBeUndefined();
});

test('a quorum device, and quorum that waits for all nodes', async () => {
  corosync.configure({
    'quorum.device.model': 'net',
    'runtime.votequorum.wait_for_all_status': 1,
  });
  const { configuration } = await read(new ClusterMonitor({ corosync, join: false }));
  expect(configuration).toMatchObject({ qdevice: true, waitingForAll: true });
});

test('the page names a node whose corosync.conf differs', async () => {
  const tell = (id: number, hash: number | undefined) =>
    corosync.deliver(id, JSON.stringify({ quorate: true, hash }));
  const problems = async () =>
    listProblems(await read()).map(
      ({ about, what, why }) => `${about} ${what}: ${why}`,
    );
  const other = (name: string, usual: string) =>
    `${name} has another corosync.conf: it differs from that of ${usual}`;
  await pass(30);
  const { configuration } = await read();
  for (const id of [2, 3]) tell(id, configuration?.hash);
  expect(await problems()).toEqual([]);
  tell(4, 7);
  expect(await problems()).toEqual([other('node4', 'node1')]);
  tell(4, configuration?.hash);
  corosync.configure({ 'totem.config_version': 8 });
  await pass(2);
  expect(await problems()).toEqual([other('node1', 'node2')]);
});

test('a node that was removed is told so before Corosync there misses the others', () => {
  const state = buildCluster();
  const nodes = state.configuration?.nodes.map((node) => ({
    ...node,
    unlisted: node.id === 1,
  }));
  const configuration = { ...state.configuration, nodes } as Configuration;
  const links = state.links?.map((link) => ({ ...link, connected: false }));
  expect(listProblems({ ...state, configuration, links })).toEqual([
    expect.objectContaining({ about: 'node1', what: 'is not in corosync.conf' }),
  ]);
});
