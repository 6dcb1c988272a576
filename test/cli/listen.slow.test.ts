import { createServer } from 'node:http';
import { expect, onTestFinished, test, vi } from 'vitest';
import { listenAndLog } from '../../exporter/cli/serve/listen.ts';
import { NO_WEB_CONFIG } from '../../exporter/config/web-config.ts';
import { log } from '../../exporter/util/log.ts';
import { startDemoServer } from './demo-server.ts';

const context = { web: NO_WEB_CONFIG, settingsFile: undefined, isDemo: false };

test('the demo logs a URL to click, and that all interfaces are open', async () => {
  expect((await startDemoServer(':0')).readLog()).toMatch(
    / url=http:\/\/localhost:([1-9]\d*)\/ .* address=(\[::\]|0\.0\.0\.0):\1 /,
  );
});

test('an address of another machine is not blamed on the port', async () => {
  const server = await startDemoServer('203.0.113.1:0');
  expect(server.readLog()).toMatch(/does not have this address.* error=EADDRNOTAVAIL /);
  await expect.poll(() => server.process.exitCode).toBe(1);
});

test('the service does not log localhost if all interfaces are open', async () => {
  const info = vi.spyOn(log, 'info');
  const server = createServer();
  onTestFinished(() => void server.close());
  await listenAndLog(server, { port: 0 }, context);
  expect(info.mock.lastCall?.[1]?.url).toMatch(/^http:\/\/(\[::\]|0\.0\.0\.0):[1-9]/);
});

test.each([
  ['EADDRINUSE', 80, 'Stop the program'],
  ['EACCES', 80, 'below 1024'],
  ['EACCES', 15405, 'SELinux'],
  ['ENOTFOUND', 80, 'host name'],
  ['EAI_AGAIN', 80, 'host name'],
  ['EAFNOSUPPORT', 80, 'IPv6'],
  ['EINVAL', 80, 'link-local'],
  ['EMFILE', 80, /^Cannot listen$/],
])('the log explains %s on port %i', async (code, port, message) => {
  const error = vi.spyOn(log, 'error');
  const server = createServer();
  vi.spyOn(server, 'listen').mockImplementation(() => {
    throw Object.assign(new Error(), { code });
  });
  expect(await listenAndLog(server, { port }, context)).toBe(false);
  expect(error.mock.lastCall).toMatchObject([
    expect.stringMatching(message),
    { error: code, address: `:${port}` },
  ]);
});
