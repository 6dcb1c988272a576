import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { afterEach, expect, onTestFinished, test, vi } from 'vitest';
import { startWatchdogKeepAlives } from '../../exporter/cli/serve/systemd-watchdog.ts';
import { log } from '../../exporter/util/log.ts';
import { pythonTest } from '../support/python.ts';
import { tempDir } from '../support/temp-dir.ts';

const RECEIVER = `
import socket, sys
receiver = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
receiver.bind(sys.argv[1].replace('@', '\\0'))
print(flush=True)
while True: print(receiver.recv(999).decode().replace('\\n', ' '), flush=True)`;

/** Listens as systemd does, and returns a function that lists the messages so far. */
async function listen(path: string): Promise<() => string[]> {
  const receiver = spawn('python3', ['-c', RECEIVER, path]);
  onTestFinished(() => void receiver.kill());
  let output = '';
  await once(
    receiver.stdout.on('data', (text) => (output += text)),
    'data',
  );
  return () => output.split('\n').filter(Boolean);
}

function start(variables: NodeJS.ProcessEnv) {
  vi.useFakeTimers({ toFake: ['setInterval'] });
  const environment = {
    WATCHDOG_USEC: '600000000',
    WATCHDOG_PID: `${process.pid}`,
    ...variables,
  };
  startWatchdogKeepAlives(environment);
  return environment;
}

afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});

pythonTest.each([
  ['a file', join(tempDir, 'notify')],
  ['an abstract socket', `@corosync-exporter-test-${process.pid}`],
])(
  'keep-alives to %s lower the timeout to 90 s, and repeat every 30 s',
  async (_, path) => {
    const listMessages = await listen(path);
    expect(start({ NOTIFY_SOCKET: path })).not.toHaveProperty('NOTIFY_SOCKET');
    vi.advanceTimersByTime(60_000);
    vi.useRealTimers();
    await expect
      .poll(listMessages)
      .toEqual(Array(3).fill('WATCHDOG_USEC=90000000 WATCHDOG=1'));
  },
);

test.each([
  { WATCHDOG_USEC: undefined },
  { WATCHDOG_PID: '1' },
  { NOTIFY_SOCKET: undefined },
])('no keep-alive is sent with %o', (variables) => {
  start({ NOTIFY_SOCKET: join(tempDir, 'missing'), ...variables });
  expect(vi.getTimerCount()).toBe(0);
});

test('a keep-alive that cannot be sent is logged', () => {
  const warn = vi.spyOn(log, 'warn').mockImplementation(() => {});
  start({ NOTIFY_SOCKET: join(tempDir, 'missing') });
  expect(warn.mock.calls).toMatchObject([[expect.any(String), { error: 'ENOENT' }]]);
});
