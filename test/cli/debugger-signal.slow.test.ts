import { readdirSync, readFileSync, readlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { findFreePort } from '../support/free-port.ts';
import { tempDir } from '../support/temp-dir.ts';
import { type StartedServer, startDemoServer } from './demo-server.ts';

const TCP_LISTEN = '0A';

function countListeningSockets({ process: { pid } }: StartedServer): number {
  const files = readdirSync(`/proc/${pid}/fd`).flatMap((fd) => {
    try {
      return readlinkSync(`/proc/${pid}/fd/${fd}`);
    } catch {
      // The process has closed it in the meantime.
      return [];
    }
  });
  return readFileSync(`/proc/${pid}/net/tcp`, 'utf8')
    .split('\n')
    .map((line) => line.trim().split(/\s+/))
    .filter((row) => row[3] === TCP_LISTEN && files.includes(`socket:[${row[9]}]`))
    .length;
}

test('SIGUSR1 neither opens the debugger nor stops the exporter', async () => {
  const address = `127.0.0.1:${await findFreePort()}`;
  const server = await startDemoServer(address, { NODE_OPTIONS: '--inspect-port=0' });
  for (let round = 0; round < 3; round++) {
    server.process.kill('SIGUSR1');
    expect((await fetch(`http://${address}/metrics`)).status).toBe(200);
  }
  expect(countListeningSockets(server)).toBe(1);
  expect(server.readLog()).not.toContain('Debugger');
});

test('SIGUSR1 opens no debugger while the program is being loaded', async () => {
  const file = join(tempDir, 'early-signal.cjs');
  writeFileSync(file, "process.kill(process.pid, 'SIGUSR1');");
  const server = await startDemoServer('127.0.0.1:0', {
    NODE_OPTIONS: `--inspect-port=0 --require=${file}`,
  });
  expect(countListeningSockets(server)).toBe(1);
  expect(server.readLog()).not.toContain('Debugger');
});

test('a developer can open the debugger with --inspect', async () => {
  const server = await startDemoServer('127.0.0.1:0', { NODE_OPTIONS: '--inspect=0' });
  expect(countListeningSockets(server)).toBe(2);
});
