import { endianness } from 'node:os';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { locateQnetd } from '../../../exporter/collectors/corosync/config/qnetd-location.ts';

const MAC = 'bc:24:11:00:00:01';

function formatEndpoint(endpoint: string): string {
  const [address = '', port] = endpoint.split(':');
  const bytes = Buffer.from(address.split('.').map(Number));
  if (endianness() === 'LE') bytes.reverse();
  return `${bytes.toString('hex')}:${Number(port).toString(16).padStart(4, '0')}`.toUpperCase();
}

/** Simulates /proc for a node with the address 192.0.2.1, and one connection. */
const createFiles = (
  remote: string,
  { state = '01', neighbor = '192.0.2.5', flags = '0x2' } = {},
) => ({
  listDirectory: () => [],
  readFile: (path: string) =>
    path.endsWith('tcp')
      ? `  sl  local_address rem_address   st\n   0: ${formatEndpoint('192.0.2.1:40000')} ${formatEndpoint(remote)} ${state} 00000000:00000000\n`
      : `IP address       HW type     Flags       HW address            Mask     Device\n${neighbor}        0x1         ${flags}         ${MAC}     *        vmbr0\n`,
});

test('a neighbor is found by its address or its name, on any port', async () => {
  await fc.assert(
    fc.property(
      fc.ipV4().filter((each) => each !== '192.0.2.1' && !each.startsWith('127.')),
      fc.integer({ min: 1, max: 65_535 }),
      (address, port) => {
        const files = createFiles(`${address}:${port}`, { neighbor: address });
        for (const host of [address, 'qnetd'])
          expect(locateQnetd(files, host, port)).toEqual({
            isLocal: false,
            macAddress: MAC,
          });
      },
    ),
    { seed: 1 },
  );
});

test('a server whose end of the connection is on this node is local', () => {
  const files = createFiles('192.0.2.5:5403');
  const prefix = '0000000000000000FFFF0000';
  const accepted = `   0: ${prefix}${formatEndpoint('192.0.2.5:5403')} ${prefix}${formatEndpoint('192.0.2.1:40000')} 01 0`;
  const readFile = (path: string) =>
    path.endsWith('tcp6') ? accepted : files.readFile(path);
  expect(locateQnetd({ ...files, readFile }, 'qnetd')).toEqual({ isLocal: true });
});

test.each([
  ['is behind a router', createFiles('198.51.100.5:5403'), 'qnetd'],
  ['is not connected yet', createFiles('192.0.2.5:5403', { state: '02' }), 'qnetd'],
  ['does not answer ARP', createFiles('192.0.2.5:5403', { flags: '0x0' }), 'qnetd'],
  ['is not the one on its port', createFiles('192.0.2.5:5403'), '192.0.2.6'],
  [
    'is reached through a local tunnel',
    createFiles('127.0.0.1:5403', { neighbor: '127.0.0.1' }),
    'localhost',
  ],
])('the place of a server that %s is unknown', (_, files, host) => {
  expect(locateQnetd(files, host)).toBeUndefined();
});
