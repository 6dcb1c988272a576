// @module-tag soak/releases

import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { compileGuideProgram, startProgram } from '../bindings/guide-programs.ts';
import { EXPORTER_PATH, Exporter, isUp } from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';
import { tempDir } from '../support/temp-dir.ts';

/** The oldest supported Node.js release, and a recent one. */
const versions = ['26.0.0', '26.15.1'];
const unsupportedVersions = ['18.19.1', '24.21.0'];

let lab: Lab;
beforeAll(async () => {
  // The Node.js binaries are available as npm packages.
  const packages = [...unsupportedVersions, ...versions].map(
    (version) => `node-${version}@npm:node-linux-${process.arch}@${version}`,
  );
  execFileSync('npm', [
    'install',
    '--prefix',
    tempDir,
    '--ignore-scripts',
    '--no-audit',
    '--no-fund',
    ...packages,
  ]);
  lab = await Lab.up({ nodes: 1 });
});
afterAll(() => lab?.down());

const getSearchPath = (version: string): string =>
  `${join(tempDir, 'node_modules', `node-${version}`, 'bin')}:${process.env.PATH}`;

test.each([
  ['18.19.1', 9, /: bad option: --disable-sigusr1\n$/],
  [
    '24.21.0',
    2,
    /^corosync-exporter: Node.js 24.21.0 is too old. Install Node.js 26 or later.\n$/,
  ],
])(
  'Node.js %s refuses to run the exporter, with status %d',
  (version, status, line) => {
    const env = { PATH: getSearchPath(version) };
    expect(
      spawnSync(EXPORTER_PATH, ['--demo', '--once'], { env, encoding: 'utf8' }),
    ).toMatchObject({ status, stdout: '', stderr: expect.stringMatching(line) });
  },
);

test.each(versions)('the exporter runs on Node.js %s', async (version) => {
  const PATH = getSearchPath(version);
  const exporter = new Exporter(lab, 1, { env: { ...process.env, PATH } });
  const { body } = await exporter.scrapeUntil(isUp);
  expect(body).toContain(`node_version="${version}"`);
  exporter.process.kill('SIGUSR1');
  expect((await exporter.scrape('/')).body).toContain('<h1>Quorate</h1>');
  await expect
    .poll(() => lab.exec(1, 'env', [`PATH=${PATH}`, EXPORTER_PATH, 'status']))
    .toMatchObject({ code: 0, stdout: expect.stringMatching(/^Quorum: +quorate/m) });
  expect(await exporter.stop('SIGTERM')).toBe(0);
  expect(exporter.logLines.join()).not.toContain('Debugger');
});

test.each(versions)(
  "the library's iterator, AbortSignal and `await using` work on Node.js %s",
  async (version) => {
    const { file, lines } = compileGuideProgram('Exchange messages');
    const node = join(tempDir, 'node_modules', `node-${version}`, 'bin/node');
    const program = startProgram(lab, 1, file, node);
    await expect.poll(program.readLines).not.toEqual([]);
    expect(await program.stop()).toBe(0);
    expect(program.readLines()).toEqual(lines.slice(0, 1));
  },
);

const certificate = (name: string): string => resolve('test/http/certificates', name);
const identify = (name: string): string[] => [
  '--cert',
  certificate(`${name}.pem`),
  '--key',
  certificate(`${name}.key`),
];
const TLS = `tls_server_config:
  cert_file: ${certificate('server.pem')}
  key_file: ${certificate('server.key')}
`;

describe.each(versions)('the web server on Node.js %s', (version) => {
  /** Runs curl on the node, and returns the headers and bodies of the responses. */
  async function curl(...args: string[]): Promise<string> {
    const options = ['-si', '--max-time', '30', '--cacert', certificate('ca.pem')];
    return (await lab.exec(1, 'curl', [...options, ...args])).stdout;
  }

  /** Starts the built exporter with a web configuration, and returns its URL. */
  async function serve(webConfig: string): Promise<string> {
    const file = join(tempDir, 'web.yml');
    writeFileSync(file, webConfig);
    const exporter = new Exporter(
      lab,
      1,
      { env: { ...process.env, PATH: getSearchPath(version) } },
      ['sh', '-c', `exec "$0" --web.config.file=${file}`],
    );
    onTestFinished(async () => void (await exporter.stop('SIGKILL')));
    await expect.poll(() => exporter.logLines.join()).toContain('Listening');
    return `${webConfig ? 'https' : 'http'}://localhost:15405`;
  }

  test.each([
    ['HTTP', ''],
    ['HTTPS', TLS],
  ])('serves all routes on one %s connection', async (_, webConfig) => {
    const url = await serve(webConfig);
    await expect.poll(() => curl(`${url}/-/ready`)).toContain('Ready');
    const paths = [
      '/metrics',
      '/',
      '/http_sd',
      '/api/v1/status',
      '/api/v1/history',
      '/docs/alerts',
      '/-/healthy',
    ];
    const output = await curl(
      '--write-out',
      '\nstatus=%{http_code} connects=%{num_connects}\n',
      ...paths.map((path) => url + path),
    );
    expect(output.match(/^status=.*/gm)).toEqual(
      paths.map((_, i) => `status=200 connects=${i === 0 ? 1 : 0}`),
    );
    expect(output.match(/^Date: /gm)).toHaveLength(paths.length);
    expect(await curl('--compressed', `${url}/metrics`)).toMatch(
      /Content-Encoding: gzip.*^corosync_up /ms,
    );
    expect(await curl('--head', `${url}/metrics`)).toMatch(/^HTTP\/1.1 200/);
    expect(await curl(`${url}/unknown`)).toMatch(/^HTTP\/1.1 404/);
    expect(await curl('--data', 'a', `${url}/metrics`)).toMatch(
      /^HTTP\/1.1 405.*Connection: close/s,
    );
  });

  test('requires an allowed client certificate and the password', async () => {
    const authorities = ['ca.pem', 'self-signed.pem'].map((name) =>
      readFileSync(certificate(name)),
    );
    const url = await serve(`${TLS}  client_ca: ${JSON.stringify(authorities.join(''))}
  client_allowed_sans: [localhost]
  client_auth_type: RequireAndVerifyClientCert
basic_auth_users:
  me: $2y$04$pIbO6vplLUa3eh01D8dwrOMqyhRkYK9NaCXcG4/JR.p5ut24QS6Cu
`);
    const client = identify('client');
    expect(await curl(url, '--user', 'me:secret', ...client)).toMatch(/^HTTP\/1.1 200/);
    expect(await curl(url, '--user', 'me:wrong', ...client)).toMatch(/^HTTP\/1.1 401/);
    expect(await curl(url, '--user', 'me:secret')).toBe('');
    expect(await curl(url, '--user', 'me:secret', ...identify('self-signed'))).toBe('');
  });

  test('trusts an intermediate CA that is added while it runs, but not its sibling', async () => {
    const url = `${await serve(TLS)}/-/healthy`;
    writeFileSync(
      join(tempDir, 'web.yml'),
      `${TLS}  client_ca_file: ${certificate('intermediate-ca.pem')}
  client_auth_type: RequireAndVerifyClientCert`,
    );
    await expect.poll(() => curl(url, ...identify('sibling-client'))).toBe('');
    expect(await curl(url, ...identify('intermediate-client'))).toContain('Healthy');
  });

  test.each([
    { setting: 'max_version: TLS12', accepted: ['--tlsv1.2'], rejected: '--tlsv1.3' },
    {
      setting: 'curve_preferences: [CurveP384]',
      accepted: ['--curves P-384'],
      rejected: '--curves X25519:P-256',
    },
    {
      setting: 'cipher_suites: [TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384]',
      accepted: ['--tls-max 1.2', '--tlsv1.3'],
      rejected: '--tls-max 1.2 --ciphers ECDHE-RSA-AES128-GCM-SHA256',
    },
    {
      setting: 'cipher_suites: [TLS_AES_256_GCM_SHA384]',
      accepted: ['--tlsv1.3'],
      rejected: '--tls-max 1.2',
    },
  ])('enforces $setting', async ({ setting, accepted, rejected }) => {
    const url = `${await serve(`${TLS}  ${setting}`)}/-/healthy`;
    for (const flags of accepted)
      expect(await curl(url, ...flags.split(' '))).toContain('Healthy');
    expect(await curl(url, ...rejected.split(' '))).toBe('');
  });
});
