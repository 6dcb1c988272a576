import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { get } from 'node:https';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { findFreePort } from '../support/free-port.ts';
import { tempDir } from '../support/temp-dir.ts';

// The exporter and a real Prometheus use the same web.yml, and must admit the same clients.

const EXPORTER = 'dist/exporter/main.js';
const CA = 'basicConstraints=critical,CA:true';
const CLIENT = ['basicConstraints=CA:false', 'subjectAltName=DNS:a.example.org'];
const path = (name: string): string => join(tempDir, name);
const read = (name: string): string => readFileSync(path(name), 'utf8');
const concat = (names: readonly string[]): string =>
  names.map((name) => read(`${name}.pem`)).join('');

/** Creates NAME.pem and NAME.key. Without an issuer, the certificate is self-signed. */
function issue(
  name: string,
  issuer: string | undefined,
  extensions: readonly string[],
): void {
  const args = [
    `req -x509 -config /dev/null -nodes -days 2 -subj /CN=${name}`,
    `-newkey ec -pkeyopt ec_paramgen_curve:P-256 -keyout ${name}.key -out ${name}.pem`,
    ...(issuer ? [`-CA ${issuer}.pem -CAkey ${issuer}.key`] : []),
    ...extensions.map((extension) => `-addext ${extension}`),
  ];
  execFileSync('openssl', args.join(' ').split(' '), { cwd: tempDir, stdio: 'pipe' });
}

/** Resolves to the status or the error code. `chain` starts with the client's certificate. */
function ask(
  port: number,
  chain: readonly string[],
): Promise<number | string | undefined> {
  const client = {
    cert: concat(chain),
    key: read(`${chain[0]}.key`),
    ca: read('server.pem'),
  };
  return new Promise((resolve) => {
    get(
      { host: '127.0.0.1', port, path: '/-/healthy', agent: false, ...client },
      (response) => resolve(response.resume().statusCode),
    ).on('error', ({ code }: NodeJS.ErrnoException) => resolve(code));
  });
}

const stops: (() => Promise<unknown>)[] = [];
afterAll(() => Promise.all(stops.map((stop) => stop())));

async function start(command: string, ...args: string[]): Promise<number> {
  const port = await findFreePort();
  const flags = [
    `--web.listen-address=127.0.0.1:${port}`,
    `--web.config.file=${path('web.yml')}`,
  ];
  const child = spawn(command, [...args, ...flags], { stdio: 'ignore' });
  const closed = once(child, 'close');
  stops.push(async () => child.kill() && closed);
  while ((await ask(port, ['control'])) !== 200) {
    if (child.exitCode !== null) throw new Error(`${command} has exited`);
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
  return port;
}

const ports = { exporter: 0, prometheus: 0 };
beforeAll(async () => {
  issue('server', undefined, ['subjectAltName=IP:127.0.0.1']);
  issue('root', undefined, [CA]);
  issue('control', 'root', CLIENT);
  writeFileSync(path('ca.pem'), read('root.pem'));
  writeFileSync(path('prometheus.yml'), '');
  writeFileSync(
    path('web.yml'),
    `tls_server_config:
  cert_file: server.pem
  key_file: server.key
  client_ca_file: ca.pem
  client_auth_type: RequireAndVerifyClientCert\n`,
  );
  ports.exporter = await start(process.execPath, EXPORTER, '--demo');
  ports.prometheus = await start(
    'prometheus',
    `--config.file=${path('prometheus.yml')}`,
    `--storage.tsdb.path=${path('data')}`,
  );
});

/** Makes a bundle the client CA, and waits until the exporter uses it. */
async function trust(bundle: string): Promise<void> {
  issue('marker', undefined, CLIENT);
  writeFileSync(path('ca.pem'), bundle + read('marker.pem'));
  await expect
    .poll(() => ask(ports.exporter, ['marker']), { timeout: 30_000 })
    .toBe(200);
}

async function expectAdmitted(
  chain: readonly string[],
  isAdmitted: boolean,
): Promise<void> {
  expect({
    prometheus: (await ask(ports.prometheus, chain)) === 200,
    exporter: (await ask(ports.exporter, chain)) === 200,
  }).toEqual({ prometheus: isAdmitted, exporter: isAdmitted });
}

/** The extensions of an intermediate CA, and whether it admits its clients and those of a sub-CA. */
const INTERMEDIATES: readonly (readonly [string, boolean, boolean])[] = [
  [CA, true, true],
  [`${CA} extendedKeyUsage=serverAuth`, false, false],
  [`${CA} extendedKeyUsage=codeSigning,emailProtection`, false, false],
  [`${CA} extendedKeyUsage=serverAuth,clientAuth`, true, true],
  [`${CA} extendedKeyUsage=anyExtendedKeyUsage`, true, true],
  [`${CA} nameConstraints=critical,permitted;DNS:example.org`, true, true],
  [`${CA} nameConstraints=critical,permitted;DNS:example.com`, false, false],
  [`${CA} nameConstraints=critical,excluded;DNS:example.org`, false, false],
  [`${CA},pathlen:0`, true, false],
  [`${CA},pathlen:1`, true, true],
  [`${CA} keyUsage=critical,keyCertSign`, true, true],
  [`${CA} keyUsage=critical,digitalSignature`, false, false],
  [`${CA} 1.2.3.4=critical,DER:0500`, false, false],
  ['basicConstraints=CA:false', false, false],
  ['keyUsage=critical,keyCertSign', false, false],
  ['nsCertType=sslCA', false, false],
];

test.each(INTERMEDIATES)(
  'an intermediate CA with %s admits clients: %s, and those of a sub-CA: %s',
  async (extensions, admitsOwn, admitsIndirect) => {
    issue('intermediate', 'root', extensions.split(' '));
    issue('sub', 'intermediate', [CA]);
    issue('own', 'intermediate', CLIENT);
    issue('indirect', 'sub', CLIENT);
    for (const bundle of [['intermediate'], ['intermediate', 'root']]) {
      await trust(concat(bundle));
      await expectAdmitted(['own'], admitsOwn);
      await expectAdmitted(['own', 'intermediate'], admitsOwn);
      await expectAdmitted(['indirect', 'sub', 'intermediate'], admitsIndirect);
      await expectAdmitted(['control'], bundle.includes('root'));
    }
  },
);

test('an intermediate CA admits no certificate that is limited to servers', async () => {
  issue('intermediate', 'root', [CA]);
  issue('own', 'intermediate', [...CLIENT, 'extendedKeyUsage=serverAuth']);
  await trust(read('intermediate.pem'));
  await expectAdmitted(['own'], false);
});

test.each<[string, (root: string) => string, boolean]>([
  ['with CRLF', (root) => root.replaceAll('\n', '\r\n'), true],
  ['after a comment', (root) => `----- ROOT CERTIFICATE-----\n${root}`, true],
  ['after a key', (root) => read('control.key') + root, true],
  [
    'after a damaged CRL',
    (root) => `-----BEGIN X509 CRL-----\nM!\n-----END X509 CRL-----\n${root}`,
    true,
  ],
  ['that is commented out', (root) => root.replace(/^(?=.)/gm, '# '), false],
])('a CA %s is read as in Prometheus', async (_, format, isAdmitted) => {
  await trust(format(read('root.pem')));
  await expectAdmitted(['control'], isAdmitted);
});

test('unlike in Prometheus, the certificate of a client is no trust anchor unless it is self-signed', async () => {
  await trust(read('control.pem'));
  await expectAdmitted(['marker'], true);
  expect(await ask(ports.prometheus, ['control'])).toBe(200);
  expect(await ask(ports.exporter, ['control'])).not.toBe(200);
});

test('--config.check fails for an ECDSA certificate beside an RSA key', () => {
  const key = join(import.meta.dirname, 'certificates/server.key');
  const file = path('renewed.yml');
  writeFileSync(
    file,
    `tls_server_config:\n  cert_file: server.pem\n  key_file: ${key}\n`,
  );
  const args = [EXPORTER, '--config.check', `--web.config.file=${file}`];
  expect(spawnSync(process.execPath, args, { encoding: 'utf8' })).toMatchObject({
    status: 2,
    stderr: expect.stringContaining('write the key that belongs to cert_file'),
  });
});
