import { expect, test } from 'vitest';
import { readConfig } from '../../exporter/config/config.ts';

const read = (host: string) => readConfig({ 'web.listen-address': `${host}:9664` });

test.each([
  '0.0.0.0',
  '0',
  '127.1',
  '0x7f.1',
  '192.168.001.010',
  'localhost',
  'Node-1.example.com.',
  'node_1',
  'rack.1',
  '1node',
  'büro',
  '[::]',
  '[::ffff:192.0.2.1]',
  '[fe80::1%eth0.100]',
  '[fe80::1%br_lan]',
  '[fe80::1%2]',
  '[192.0.2.1]',
  '[localhost]',
])('%s is accepted as the host to listen on', async (host) => {
  expect((await read(host)).listenAddresses).toEqual([
    { host: host.replace(/[[\]]/g, ''), port: 9664 },
  ]);
});

test.each([
  '*',
  '[*]',
  '[]',
  '10.0.0.1/24',
  '10.0.0.256',
  '10.0.0.1.5',
  '10.0.0.*',
  'node1,node2',
  'node 1',
  'node..example',
  '$HOST',
  '{{ host }}',
  '<ip>',
  '[fd00::1/64]',
  '[fd00:::1]',
  '[fe80::1%]',
  '[fe80::1%eth0/64]',
])('%s is refused, because it can never be a host', async (host) => {
  await expect(read(host)).rejects.toThrow(/^--web.listen-address: write /);
});

test.each(['https://me:secret@node1', '[me:secret@node1]'])(
  'the error does not repeat the credentials in %s',
  async (host) => {
    await expect(read(host)).rejects.toThrow(/\*{3}@node1/);
  },
);
