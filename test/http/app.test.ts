import { once } from 'node:events';
import {
  copyFileSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { stat } from 'node:fs/promises';
import type { IncomingMessage, Server } from 'node:http';
import { request } from 'node:https';
import { type AddressInfo, connect } from 'node:net';
import { join } from 'node:path';
import type { TLSSocket } from 'node:tls';
import express from 'express';
import { array, assert, constantFrom, oneof, property, string } from 'fast-check';
import { afterEach, beforeAll, describe, expect, test, vi } from 'vitest';
import { ReloadingWebConfig } from '../../exporter/config/reloading-web-config.ts';
import { createDemoCorosync } from '../../exporter/demo/scenario.ts';
import { allChecks } from '../../exporter/health/catalog.ts';
import { createExpressApp } from '../../exporter/http/app.ts';
import { requireBasicAuth } from '../../exporter/http/basic-auth.ts';
import { createWebServer } from '../../exporter/http/server.ts';
import type { TargetGroup } from '../../exporter/http/service-discovery.ts';
import { ClusterMonitor } from '../../exporter/monitor/cluster-monitor.ts';
import { log } from '../../exporter/util/log.ts';
import { SERVED_DOCS } from '../support/manual.ts';
import { scaleRuns } from '../support/quick-run.ts';
import { tempDir } from '../support/temp-dir.ts';

vi.mock('node:fs/promises', async (importOriginal) => {
  const fs = await importOriginal<typeof import('node:fs/promises')>();
  return { ...fs, stat: vi.fn(fs.stat) };
});

const certificate = (name: string) => new URL(`certificates/${name}`, import.meta.url);
for (const name of ['server.pem', 'server.key', 'ca.pem', 'self-signed.pem'])
  copyFileSync(certificate(name), join(tempDir, name));

const servers: Server[] = [];
afterEach(() => {
  for (const server of servers.splice(0)) server.close();
});
beforeAll(() => {
  for (const level of ['info', 'warn'] as const) vi.spyOn(log, level).mockReturnValue();
});

/** Serves the simulated cluster with this web configuration, and returns the port. */
async function serve(
  text = '',
  corosync = createDemoCorosync(),
  metricsPath = '/metrics',
): Promise<number> {
  const file = join(tempDir, 'web.yml');
  writeFileSync(file, text);
  const web = await ReloadingWebConfig.open(file);
  const monitor = new ClusterMonitor({ corosync, joinsGroups: true });
  const app = createExpressApp(monitor, {
    web,
    port: 15405,
    metricsPath,
    allowsLocking: true,
  });
  const server = createWebServer(app, web);
  servers.push(server);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return (server.address() as AddressInfo).port;
}

test('every check and every link between the served pages of the manual has its target', {
  tags: 'slow',
}, async () => {
  const base = `http://127.0.0.1:${await serve()}/docs/`;
  const pages: Record<string, string> = {};
  for (const page of SERVED_DOCS) pages[page] = await (await fetch(base + page)).text();
  const links = Object.entries(pages).flatMap(([page, text]) =>
    Array.from(text.matchAll(/href="([\w-]*)#([^"]+)"/g), ([, to, id]) => [
      to || page,
      id,
    ]),
  );
  expect(links).toContainEqual(['runbooks', 'end-maintenance']);
  expect(links).toContainEqual(['alert-timing', 'planned-work']);
  for (const [page, text] of Object.entries(pages))
    expect(text, page).not.toMatch(/\(<code>docs\/[^)]*md<\/code>\)/);
  for (const name of ['unknown', '%', '..%2Fdocs%2Falerts'])
    expect((await fetch(base + name)).status).toBe(404);
  const targets = [
    ...links,
    ['metrics', 'dispatch-error-codes'],
    ...allChecks.map(({ id }) => ['alerts', id.toLowerCase()]),
  ];
  expect(
    targets.filter(([page = '', id]) => !pages[page]?.includes(` id="${id}"`)),
  ).toEqual([]);
});

const tls = 'tls_server_config:\n  cert_file: server.pem\n  key_file: server.key\n';

/** Sends an HTTPS request. Returns the CN of the server's certificate, the status and the body. */
async function get(port: number, client?: string, path = '/-/healthy') {
  const read = (name: string) => readFileSync(certificate(name));
  const identity = client && {
    cert: read(`${client}.pem`),
    key: read(`${client}.key`),
  };
  const options = {
    host: '127.0.0.1',
    port,
    path,
    ca: read('ca.pem'),
    agent: false,
    ...identity,
  };
  const sent = request(options).on('error', () => {});
  const [response] = (await once(sent.end(), 'response')) as [IncomingMessage];
  const { subject } = (response.socket as TLSSocket).getPeerCertificate();
  return [
    subject.CN,
    response.statusCode,
    (await response.setEncoding('utf8').toArray()).join(''),
  ] as const;
}

test('serves the basic routes', async () => {
  const url = `http://127.0.0.1:${await serve()}`;
  for (const path of [
    '/',
    '/metrics',
    '/http_sd',
    '/http_sd?link=0',
    '/-/healthy',
    '/-/ready',
  ]) {
    expect((await fetch(url + path)).status, path).toBe(200);
  }
});

test('/-/ready and /http_sd return 503 if Corosync has been stopped since the start', async () => {
  const corosync = createDemoCorosync();
  corosync.condition = 'stopped';
  const url = `http://127.0.0.1:${await serve('', corosync)}`;
  for (const path of ['/-/ready', '/http_sd'])
    expect((await fetch(url + path)).status, path).toBe(503);
});

test('/api/v1/may-reboot returns 200 if the node may reboot, and 503 otherwise', async () => {
  const corosync = createDemoCorosync();
  const url = `http://127.0.0.1:${await serve('', corosync)}/api/v1/may-reboot`;
  const ask = async (query: string) => {
    const response = await fetch(url + query, { method: 'POST' });
    return [response.status, await response.text()];
  };
  expect(await ask('?node=node2')).toEqual([
    200,
    expect.stringMatching(/^{"yes":true,"reason":"node2 may reboot\.",/),
  ]);
  corosync.join([1, 2, 3, 4]);
  expect(await ask('?node=node2')).toEqual([
    503,
    expect.stringMatching(
      /^{"yes":false,"reason":"Do not reboot node2. node5 is offline/,
    ),
  ]);
  for (const query of ['', '?name=node2', '?node=node1&node=node2'])
    expect((await ask(query))[0], query).toBe(400);
});

test('the server has timeouts for clients that send or read slowly', async () => {
  const { timeout, headersTimeout, requestTimeout } = createWebServer(
    express(),
    await ReloadingWebConfig.open(undefined),
  );
  expect(timeout).toBeGreaterThan(0);
  expect(Math.max(headersTimeout, requestTimeout)).toBeLessThan(10_000);
});

test('password checks beyond the queue limit get status 503', async () => {
  const auth = requireBasicAuth(() => new Map([['me', `$2y$08$${'a'.repeat(53)}`]]));
  const headers = {
    authorization: `Basic ${Buffer.from('me:wrong').toString('base64')}`,
  };
  const statuses: number[] = [];
  const response = {
    status: (code: number) => statuses.push(code) && response,
    set: () => response,
    send: () => {},
  };
  const attempt = () =>
    auth({ headers, socket: {} } as never, response as never, () => {});
  await Promise.all(Array.from({ length: 30 }, attempt));
  expect(statuses).toContain(503);
});

test('/metrics uses the Prometheus text format', async () => {
  const response = await fetch(`http://127.0.0.1:${await serve()}/metrics`);
  expect(response.headers.get('content-type')).toBe(
    'text/plain; version=0.0.4; charset=utf-8',
  );
  expect(await response.text()).toMatch(/^corosync_up 1$/m);
});

test.each([
  ['gzip', 'gzip'],
  ['deflate, GZIP;q=0.5', 'gzip'],
  ['gzip;q=0', null],
  ['zstd', null],
  ['', null],
])('Accept-Encoding %j gives the encoding %s', async (accepted, encoding) => {
  const url = `http://127.0.0.1:${await serve()}`;
  for (const path of ['/metrics', '/', '/api/v1/status']) {
    const response = await fetch(url + path, {
      headers: { 'Accept-Encoding': accepted },
    });
    expect(response.headers.get('content-encoding'), path).toBe(encoding);
    expect(response.headers.get('vary')).toBe('Accept-Encoding');
    expect(await response.text()).toContain('node5');
  }
});

test('large metrics with multibyte characters arrive complete', async () => {
  const corosync = createDemoCorosync();
  const name = 'ö'.repeat(20_000);
  corosync.configure({ 'nodelist.node.1.name': name });
  const url = `http://127.0.0.1:${await serve('', corosync)}/metrics`;
  for (const encoding of ['identity', 'gzip']) {
    const headers = { 'Accept-Encoding': encoding };
    const text = await (await fetch(url, { headers })).text();
    expect(text).toContain(`corosync_membership_member{node_id="2",node="${name}"} 1`);
    const metrics = text.split('\n\n');
    expect(Math.max(...metrics.map(({ length }) => length))).toBeGreaterThan(16_384);
    for (const metric of metrics) expect(metric).toMatch(/^# HELP .*\n# TYPE /);
    expect(metrics.at(-1)).toMatch(/process_open_fds \d+\n$/);
  }
});

test('/http_sd lists the nodes by name or by the address of a link, and accepts another cluster name', async () => {
  const port = await serve();
  const targets = async (query: string): Promise<TargetGroup[]> => {
    const response = await fetch(`http://127.0.0.1:${port}/http_sd${query}`);
    return (await response.json()) as TargetGroup[];
  };
  const labels = { cluster: 'demo', instance: 'node1' };
  expect((await targets(''))[0]).toEqual({ targets: ['node1:15405'], labels });
  expect((await targets('?link=1'))[0]).toEqual({
    targets: ['192.0.2.11:15405'],
    labels,
  });
  expect(await targets('')).toHaveLength(5);
  const renamed = {
    targets: ['192.0.2.11:15405'],
    labels: { cluster: 'Köln & Bonn', instance: 'node1' },
  };
  expect((await targets('?link=1&cluster=K%C3%B6ln+%26+Bonn'))[0]).toEqual(renamed);
  for (const query of [
    'link=9',
    'link=',
    'cluster=',
    'cluster=a&cluster=b',
    'cluster=a%0Ab',
    'cluster=K%F6ln',
  ]) {
    expect(
      (await fetch(`http://127.0.0.1:${port}/http_sd?${query}`)).status,
      query,
    ).toBe(400);
  }
});

test('web.telemetry-path moves the metrics, and the page and /http_sd follow', async () => {
  const url = `http://127.0.0.1:${await serve('', createDemoCorosync(), '/ha/stats')}`;
  const read = async (path: string) => (await fetch(url + path)).text();
  expect(await read('/ha/stats')).toMatch(/^corosync_up 1$/m);
  expect((await fetch(`${url}/metrics`)).status).toBe(404);
  expect(await read('/')).toContain('<a href="ha/stats">Metrics</a>');
  const [group] = JSON.parse(await read('/http_sd'));
  expect(group.labels).toMatchObject({ __metrics_path__: '/ha/stats' });
});

describe('with users', () => {
  /** The hash of the password "secret", created by an independent library. */
  const hash = '$04$pIbO6vplLUa3eh01D8dwrOMqyhRkYK9NaCXcG4/JR.p5ut24QS6Cu';
  const login = async (port: number, text?: string) => {
    const headers =
      text === undefined
        ? {}
        : { authorization: `Basic ${Buffer.from(text).toString('base64')}` };
    return (await fetch(`http://127.0.0.1:${port}/metrics`, { headers })).status;
  };

  test.each(['$2a', '$2b', '$2y'])(
    'only the correct password is accepted, with hash version %s',
    async (version) => {
      const port = await serve(`basic_auth_users:\n  prometheus: ${version}${hash}\n`);
      expect(await login(port)).toBe(401);
      expect(await login(port, 'prometheus:wrong')).toBe(401);
      expect(await login(port, 'stranger:secret')).toBe(401);
      expect(await login(port, 'prometheus:secret')).toBe(200);
      expect(await login(port, 'prometheus:secret')).toBe(200);
      expect(await login(port, 'prometheus:wrong')).toBe(401);
    },
  );

  test('random Authorization headers are rejected', async () => {
    const port = await serve(`basic_auth_users:\n  prometheus: $2b${hash}\n`);
    const encoded = string({ unit: 'binary' }).map((text) =>
      Buffer.from(text).toString('base64'),
    );
    const text = array(
      oneof(constantFrom('Basic ', 'basic', ' ', '=', ':', 'prometheus:'), encoded),
      { maxLength: 5 },
    );
    await assert(
      property(text, async (parts) => {
        const headers = { authorization: parts.join('') };
        expect(
          (await fetch(`http://127.0.0.1:${port}/metrics`, { headers })).status,
        ).toBe(401);
      }),
      { seed: 1, numRuns: scaleRuns(100) },
    );
  });

  test('rejecting an unknown user takes as long as rejecting a known one', {
    tags: 'soak/timing',
  }, async () => {
    const port = await serve(
      `basic_auth_users:\n  prometheus: $2b$10$${hash.slice(4)}\n`,
    );
    const fastest = {
      stranger: Number.POSITIVE_INFINITY,
      prometheus: Number.POSITIVE_INFINITY,
    };
    for (let i = 0; i < 16; i += 1) {
      const user = i % 2 ? 'stranger' : 'prometheus';
      const start = performance.now();
      await login(port, `${user}:wrong`);
      fastest[user] = Math.min(fastest[user], performance.now() - start);
    }
    // Without a hash to check, it would be 50 times faster.
    expect(fastest.stranger).toBeGreaterThan(fastest.prometheus / 4);
  });
});

test.each(['/', '/docs/alerts'])(
  '%s has both its own Content-Security-Policy and that of web.yml',
  { tags: 'slow' },
  async (path) => {
    const port = await serve(
      'http_server_config.headers.Content-Security-Policy: sandbox',
    );
    const { headers } = await fetch(`http://127.0.0.1:${port}${path}`);
    expect(headers.get('Content-Security-Policy')).toMatch(
      /^sandbox, default-src 'none'/,
    );
  },
);

test('rate_limit allows a burst, and then one request per interval', async () => {
  const url = `http://127.0.0.1:${await serve('rate_limit: { interval: 1h, burst: 2 }')}`;
  const startMs = performance.now();
  const clock = vi.spyOn(performance, 'now');
  const statuses: number[] = [];
  for (const hours of [5, 5, 5, 6.5, 6.5]) {
    clock.mockReturnValue(startMs + hours * 3_600_000);
    statuses.push((await fetch(`${url}/-/healthy`)).status);
  }
  clock.mockRestore();
  expect(statuses).toEqual([200, 200, 429, 200, 429]);
});

test('pipelined requests get at most one response', async () => {
  const socket = connect(await serve(), '127.0.0.1');
  socket.write('GET /metrics HTTP/1.1\r\nHost: a\r\n\r\n'.repeat(2_000));
  let text = '';
  socket
    .on('error', () => {})
    .setEncoding('utf8')
    .on('data', (more) => (text += more));
  await new Promise((resolve) => socket.on('close', resolve));
  expect(text.match(/HTTP\/1.1/g)?.length ?? 0).toBeLessThanOrEqual(1);
});

test.each(['POST', 'OPTIONS', 'DELETE'])(
  '%s gets 405 before its body is read',
  async (method) => {
    const socket = connect(await serve(), '127.0.0.1').setEncoding('utf8');
    socket.write(
      `${method} /metrics HTTP/1.1\r\nHost: a\r\nContent-Length: 1000000\r\n\r\n`,
    );
    expect((await socket.toArray()).join('')).toMatch(
      /^HTTP\/1.1 405 .*^Allow: GET, HEAD\r$/ms,
    );
  },
);

test('HEAD succeeds, and has no body', async () => {
  const head = await fetch(`http://127.0.0.1:${await serve()}/metrics`, {
    method: 'HEAD',
  });
  expect([head.status, await head.text()]).toEqual([200, '']);
});

test('a connection stays open for the next scrape, unless the client asks to close it', async () => {
  const socket = connect(await serve(), '127.0.0.1').setEncoding('utf8');
  const ask = (more = '') =>
    socket.write(`GET /-/healthy HTTP/1.1\r\nHost: a\r\n${more}\r\n`);
  ask();
  expect((await once(socket, 'data'))[0]).toContain('Healthy');
  ask('Connection: close\r\n');
  expect((await socket.toArray()).join('')).toContain('Healthy');
});

test('a response does not wait for the request body, and closes the connection', async () => {
  const port = await serve(
    'http_server_config:\n  headers:\n    Connection: keep-alive\n',
  );
  for (const [path, status] of Object.entries({ '/unknown': 404, '/-/healthy': 200 })) {
    const socket = connect(port, '127.0.0.1').setEncoding('utf8');
    socket.write(`GET ${path} HTTP/1.1\r\nHost: a\r\nContent-Length: 9\r\n\r\n`);
    expect((await socket.toArray()).join('')).toMatch(
      new RegExp(`^HTTP/1.1 ${status} .*Connection: close`, 's'),
    );
  }
});

test.each([
  ['HTTP', ''],
  ['HTTPS', tls],
])(
  '500 idle connections leave room for a scrape: %s',
  { tags: 'slow' },
  async (_, text) => {
    const port = await serve(text);
    const idle = await Promise.all(
      Array.from({ length: 500 }, async () => {
        const socket = connect(port, '127.0.0.1').on('error', () => {});
        await once(socket, 'connect');
        return socket;
      }),
    );
    const scrape =
      text === ''
        ? fetch(`http://127.0.0.1:${port}/metrics`)
        : get(port, undefined, '/metrics');
    await expect(scrape).resolves.toBeDefined();
    for (const socket of idle) socket.destroy();
  },
);

describe('with TLS', () => {
  test('while the disk hangs, connections get the loaded certificate', async () => {
    const port = await serve(tls);
    vi.mocked(stat)
      .mockClear()
      .mockReturnValueOnce(new Promise<never>(() => {}));
    expect(await get(port)).toEqual(['server', 200, 'Healthy\n']);
    expect(await get(port)).toEqual(['server', 200, 'Healthy\n']);
    expect(stat).toHaveBeenCalledOnce();
  });

  test('a renewed certificate is served without a restart, and a broken one is not', async () => {
    const port = await serve(tls);
    expect(await get(port)).toEqual(['server', 200, 'Healthy\n']);
    const replace = (from: string) => {
      for (const end of ['pem', 'key'])
        copyFileSync(certificate(`${from}.${end}`), join(tempDir, `server.${end}`));
    };
    replace('renewed');
    expect(await get(port)).toEqual(['renewed', 200, 'Healthy\n']);
    writeFileSync(join(tempDir, 'server.pem'), 'broken');
    expect(await get(port)).toEqual(['renewed', 200, 'Healthy\n']);
    // A symlink loop makes the file unreadable even for root.
    rmSync(join(tempDir, 'server.pem'));
    symlinkSync('server.pem', join(tempDir, 'server.pem'));
    expect(await get(port)).toEqual(['renewed', 200, 'Healthy\n']);
    rmSync(join(tempDir, 'server.pem'));
    replace('server');
    expect(await get(port)).toEqual(['server', 200, 'Healthy\n']);
    // Imitates a key whose permissions are corrected later, which does not change its mtime.
    const key = join(tempDir, 'server.key');
    const { mtime } = statSync(key);
    copyFileSync(certificate('renewed.pem'), join(tempDir, 'server.pem'));
    for (const [text, served] of [
      ['', 'server'],
      [readFileSync(certificate('renewed.key')), 'renewed'],
    ] as const) {
      writeFileSync(key, text);
      utimesSync(key, mtime, mtime);
      expect(await get(port)).toEqual([served, 200, 'Healthy\n']);
    }
    replace('server');
  });

  test('with RequireAndVerifyClientCert, clients need a certificate from the CA', async () => {
    const port = (ca: string) =>
      serve(
        `${tls}  client_ca_file: ${ca}\n  client_auth_type: RequireAndVerifyClientCert\n`,
      );
    expect(await get(await port('ca.pem'), 'client')).toEqual([
      'server',
      200,
      'Healthy\n',
    ]);
    await expect(get(await port('ca.pem'))).rejects.toThrow();
    await expect(get(await port('server.pem'), 'client')).rejects.toThrow();
  });

  /** Whether a client gets a response. Otherwise, its request must not reach a route. */
  async function isAdmitted(settings: string, client?: string): Promise<boolean> {
    const port = await serve(tls + settings);
    const onRequest = vi.fn();
    servers.at(-1)?.on('request', onRequest);
    const response = await get(port, client).catch(() => undefined);
    expect(onRequest).toHaveBeenCalledTimes(response ? 1 : 0);
    return response !== undefined;
  }

  test.each([
    ['RequestClientCert', true, true],
    ['RequireAnyClientCert', false, true],
    ['VerifyClientCertIfGiven', true, false],
  ])(
    '%s admits no certificate: %s, and a self-signed one: %s',
    async (type, admitsNone, admitsSelfSigned) => {
      const settings = `  client_ca_file: ca.pem\n  client_auth_type: ${type}\n`;
      expect(await isAdmitted(settings, 'client')).toBe(true);
      expect(await isAdmitted(settings)).toBe(admitsNone);
      expect(await isAdmitted(settings, 'self-signed')).toBe(admitsSelfSigned);
    },
  );

  // To list the names: openssl x509 -in self-signed.pem -noout -ext subjectAltName
  test.each([
    ['prometheus.example.org', true],
    ['ops@example.org', true],
    ['192.0.2.1', true],
    ['2001:db8::1', true],
    ['spiffe://example.org/a, DNS:embedded, b', true],
    ['embedded', false],
    ['example.org', false],
    ['a.wildcard.example.org', false],
    ['192.0.2.10', false],
    ['self-signed', false],
    ['fe80::1%eth0', false],
  ])('client_allowed_sans with %j admits the client: %s', async (name, expected) => {
    const settings = `  client_ca_file: self-signed.pem\n  client_auth_type: VerifyClientCertIfGiven\n  client_allowed_sans: [localhost, "${name}"]\n`;
    expect(await isAdmitted(settings, 'self-signed')).toBe(expected);
    expect(await isAdmitted(settings)).toBe(false);
    // This certificate names localhost, but is from another CA.
    expect(await isAdmitted(settings, 'client')).toBe(false);
  });

  test('the certificate, the key and the client CA can be inline', async () => {
    const inline = (name: string): string =>
      `|\n${readFileSync(certificate(name), 'utf8').replace(/^/gm, '    ')}`;
    const text = `tls_server_config:
  cert: ${inline('renewed.pem')}
  key: ${inline('renewed.key')}
  client_ca: ${inline('ca.pem')}
  client_auth_type: RequireAndVerifyClientCert`;
    const port = await serve(text.replaceAll('\n', '\r\n'));
    expect(await get(port, 'client')).toEqual(['renewed', 200, 'Healthy\n']);
    await expect(get(port, 'self-signed')).rejects.toThrow();
  });

  test('service discovery tells Prometheus to use https', async () => {
    const [, , body] = await get(await serve(tls), undefined, '/http_sd');
    expect(JSON.parse(body)[0].labels).toMatchObject({ __scheme__: 'https' });
  });
});
