import { endianness } from 'node:os';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { readLocalInterfacesOfLinks } from '../../../exporter/collectors/corosync/links/link-interfaces.ts';
import { findLocalLinkFault } from '../../../exporter/collectors/corosync/links/local-faults.ts';
import { findProblems } from '../../corosync/find-problems.ts';
import { buildCluster } from '../../support/states.ts';

type Files = Readonly<Record<string, string>>;

/** Formats an IPv4 address as /proc/net/route does. */
function toHex(address: string): string {
  const bytes = Buffer.from(address.split('.').map(Number));
  return (endianness() === 'LE' ? bytes.swap32() : bytes).toString('hex').toUpperCase();
}

/** Builds the routing table from entries such as "eth0 10.0.0.0", with a default route. */
const routes = (...subnets: string[]): Files => ({
  '/proc/self/net/route': [
    'Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\t\tMTU\tWindow\tIRTT',
    `wan\t00000000\t${toHex('192.0.2.1')}\t0003\t0\t0\t0\t00000000\t0\t0\t0`,
    ...subnets.map((subnet) => {
      const [name, address = ''] = subnet.split(' ');
      return `${name}\t${toHex(address)}\t00000000\t0001\t0\t0\t0\t${toHex('255.255.255.0')}\t0\t0\t0`;
    }),
  ].join('\n'),
});

/** Builds /sys/class/net from entries such as "eth0/device" or "bond0/bonding/mode=802.3ad 4". */
const sysfs = (...entries: string[]): Files =>
  Object.fromEntries(
    entries.map((entry) => {
      const [path, content = ''] = entry.split('=');
      return [`/sys/class/net/${path}`, content];
    }),
  );

const mount = (files: Files) => ({
  readFile: (path: string) => files[path] ?? '',
  listDirectory: (path: string) =>
    Object.keys(files)
      .filter((name) => name.startsWith(`${path}/`))
      .map((name) => name.slice(path.length + 1).replace(/\/.*/, '')),
});

function readLinks(files: Files, addresses = ['10.0.0.1', '192.168.200.1']) {
  const links = addresses.map((address, number) => ({ number, address }));
  const peerLinks = links.map((link) => ({ ...link, address: `${link.address}0` }));
  return readLocalInterfacesOfLinks(
    mount(files),
    [
      { id: 1, name: 'node1', votes: 1, links },
      { id: 2, name: 'node2', votes: 1, links: peerLinks },
    ],
    1,
  );
}

const findSharing = (files: Files, addresses?: string[]): string[] =>
  Array.from(
    findProblems(
      buildCluster({ linkInterfaces: readLinks(files, addresses) }),
      'CorosyncLinksShareInterface',
    ),
    ({ severity, cause }) => `${severity}: ${cause}`,
  );

const ON_ETH0 = ['warning: links 0 and 1 run over eth0'];
const BRIDGE_AND_VLAN = routes('vmbr0 10.0.0.0', 'vlan5 192.168.200.0');
const buildBond = (mode: string, rate: string): Files => ({
  ...BRIDGE_AND_VLAN,
  ...sysfs(
    'vmbr0/bridge',
    'vmbr0/lower_bond0',
    'vmbr0/lower_tap100i0',
    'vlan5/lower_bond0',
  ),
  ...sysfs('bond0/lower_eth0', 'bond0/lower_eth1', 'eth0/device', 'eth1/device'),
  ...sysfs(`bond0/bonding/mode=${mode}`, `bond0/bonding/lacp_rate=${rate}`),
});

test('two addresses of one interface are reported, for IPv4 and IPv6', () => {
  expect(findSharing(routes('eth0 10.0.0.0', 'eth0 192.168.200.0'))).toEqual(ON_ETH0);
  const files = {
    ...routes('eth0 10.0.0.0'),
    '/proc/self/net/if_inet6':
      'fd000000000000000000000000000001 02 40 00 80     eth0\n',
  };
  expect(findSharing(files, ['10.0.0.1', 'fd00:0::1'])).toEqual(ON_ETH0);
});

test("a bridge and a VLAN on one network card are reported, whatever guests' ports the bridge has", () => {
  const interfaces = sysfs(
    'vmbr0/bridge',
    'vmbr0/lower_eth0',
    'vmbr0/lower_tap100i0',
    'vlan5/lower_eth0',
    'eth0/device',
  );
  expect(findSharing({ ...BRIDGE_AND_VLAN, ...interfaces })).toEqual(ON_ETH0);
});

test('links on one bond are only a hint', () => {
  expect(findSharing(buildBond('active-backup 1', 'slow 0'))).toEqual([
    'info: links 0 and 1 run over eth0 and eth1',
  ]);
});

test.each<[string, Files, string[]?]>([
  ['two interfaces', routes('eth0 10.0.0.0', 'eth1 192.168.200.0')],
  ['a single link', routes('eth0 10.0.0.0'), ['10.0.0.1']],
  [
    'a third link elsewhere',
    routes('eth0 10.0.0.0', 'eth1 10.0.1.0'),
    ['10.0.0.1', '10.0.0.2', '10.0.1.1'],
  ],
  ['addresses without a local subnet', routes()],
  [
    'two interfaces in one subnet',
    routes('eth0 10.0.0.0', 'eth1 10.0.0.0'),
    ['10.0.0.1', '10.0.0.2'],
  ],
  [
    'policy routing',
    {
      ...routes('eth0 10.0.0.0'),
      '/proc/self/net/arp': '10.0.0.20  0x1  0x2  02:00:00:00:00:01  *  eth1\n',
    },
    ['10.0.0.1', '10.0.0.2'],
  ],
  [
    'a dummy interface',
    {
      ...routes('fabric 10.0.0.0', 'fabric 192.168.200.0'),
      ...sysfs('fabric/flags=0x83'),
    },
  ],
])('nothing is reported for %s', (_, files, addresses) => {
  expect(findSharing(files, addresses)).toEqual([]);
});

test('a bond has slow LACP only in mode 802.3ad', () => {
  const findSlowBonds = (mode: string, rate: string) =>
    readLinks(buildBond(mode, rate)).map(({ slowLacpBond }) => slowLacpBond);
  expect(findSlowBonds('802.3ad 4', 'slow 0')).toEqual(['bond0', 'bond0']);
  expect(findSlowBonds('802.3ad 4', 'fast 1')).toEqual([undefined, undefined]);
  // The kernel shows this rate for every bond.
  expect(findSlowBonds('active-backup 1', 'slow 0')).toEqual([undefined, undefined]);
});

test('an address is assigned to the interface of its subnet, whatever else the kernel lists', async () => {
  const property = fc.property(fc.ipV4(), fc.string(), (address, noise) => {
    const [table] = Object.values(routes(`eth0 ${address.replace(/\d+$/, '0')}`));
    const files = {
      '/proc/self/net/route': `${table}\n${noise}`,
      '/proc/self/net/if_inet6': noise,
    };
    expect(readLinks(files, [address, 'fd00::1']).map(({ ports }) => ports)).toEqual([
      ['eth0'],
      [],
    ]);
  });
  await fc.assert(property, { seed: 1 });
});

const trie = (address: string): Files => ({
  '/proc/self/net/fib_trie': `Main:\n |-- 10.0.0.0\n  /24 link UNICAST\n |-- ${address}\n  /32 host LOCAL\n`,
});

test.each([
  [
    'all ports down',
    'no carrier on a and b',
    ['a', 'b'],
    sysfs('a/operstate=down', 'b/operstate=lowerlayerdown'),
  ],
  ['one port down', 'none', ['a', 'b'], sysfs('a/operstate=down', 'b/operstate=up')],
  [
    'an empty bridge',
    'no network port',
    ['br'],
    sysfs('br/bridge', 'br/operstate=unknown'),
  ],
  [
    'only guests in its bridge',
    'no network port',
    ['br'],
    sysfs('br/bridge', 'br/brif/tap100i0', 'br/brif/fwpr101p0'),
  ],
  ['a tunnel in its bridge', 'none', ['br'], sysfs('br/bridge', 'br/brif/tap0')],
  ['another address', 'no active interface', [], trie('10.0.0.11')],
  ['its address', 'none', [], trie('10.0.0.1')],
  ['unreadable files', 'none', ['a'], {}],
])('the local fault of a link with %s is: %s', (_, expected, ports, files) => {
  const link = { number: 0, address: '10.0.0.1' };
  const fault = findLocalLinkFault(mount(files), 'node1', link, ports);
  expect(fault?.cause ?? 'none').toContain(expected);
});
