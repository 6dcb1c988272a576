import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  array,
  assert,
  constantFrom,
  oneof,
  property,
  record,
  string,
} from 'fast-check';
import { expect, test } from 'vitest';
import { ConfigError } from '../../exporter/config/config-error.ts';
import { ReloadingWebConfig } from '../../exporter/config/reloading-web-config.ts';
import {
  describeTlsAndAuthentication,
  type WebConfig,
} from '../../exporter/config/web-config.ts';
import { scaleRuns } from '../support/quick-run.ts';
import { tempDir } from '../support/temp-dir.ts';

for (const name of ['server.pem', 'server.key', 'ca.pem', 'client.key']) {
  copyFileSync(
    new URL(`../http/certificates/${name}`, import.meta.url),
    join(tempDir, name),
  );
}
const readWebConfig = async (file: string | undefined): Promise<WebConfig> =>
  (await ReloadingWebConfig.open(file)).current;
const hash = `$2y$10$${'a'.repeat(53)}`;
const addUsers =
  'write "basic_auth_users:", and below it, indented, NAME: HASH, with a space after the colon';
const tls = 'tls_server_config:\n  cert_file: server.pem\n  key_file: server.key\n';
const mutualTls = `${tls}  client_ca_file: ca.pem\n  client_auth_type: RequireAndVerifyClientCert\n`;

test('empty sections and values are ignored', async () => {
  const file = join(tempDir, 'web.yml');
  const empty =
    'tls_server_config:\nhttp_server_config:\n  http2: false\n  headers:\nrate_limit:\n';
  for (const text of [
    '',
    empty,
    'tls_server_config:\n  cert_file: ""\n  key_file:\n',
  ]) {
    writeFileSync(file, text);
    expect(await readWebConfig(file)).toEqual(await readWebConfig(undefined));
  }
});

test.each([
  ['', 'HTTP, without authentication'],
  [`basic_auth_users:\n  me: ${hash}\n`, 'HTTP, with a password'],
  [`${tls}  client_auth_type: RequireAnyClientCert`, 'HTTPS, without authentication'],
  [`${tls}  client_auth_type: NoClientCert`, 'HTTPS, without authentication'],
  [
    `${tls}  client_ca_file: ca.pem\n  client_auth_type: RequireAndVerifyClientCert`,
    'HTTPS, with a client certificate',
  ],
])(
  'describeAccess names the protocol and the credentials: %j',
  async (text, access) => {
    writeFileSync(join(tempDir, 'web.yml'), text);
    expect(
      describeTlsAndAuthentication(await readWebConfig(join(tempDir, 'web.yml'))),
    ).toBe(access);
  },
);

test.each([
  [
    'rate_limit:\n  burst: many',
    ':2: rate_limit.burst: write a number of requests, such as 20',
  ],
  [
    tls.replace('server.key', '|\n    -----BEGIN PRIVATE KEY-----\n    secret'),
    /^:3: tls_server_config.key_file: write a path. For the PEM text itself, use tls_server_config.key$/,
  ],
  ['rate_limit:\n  interval: 5', /^:2: rate_limit.interval: write a duration/],
  ['basic_auth_users:\n', /^:1: basic_auth_users: there is no user/],
  [`${tls}basic_auth_users: {}`, /^:4: basic_auth_users: there is no user/],
  ['http_server_config.headers.Content-Encoding: br', /sets this header itself/],
  ['http_server_config.headers.X-Frame-Options: never', /write deny or sameorigin/],
  ['http_server_config.headers.X-Content-Type-Options: 1', /write nosniff/],
  [`${tls}  client_allowed_sans: [a]`, /^:4: .*client_allowed_sans: set both/],
  [
    `${mutualTls.replace('AndVerify', 'Any')}  client_allowed_sans: [a]`,
    /^:6: .*client_allowed_sans: set both/,
  ],
  [`${mutualTls}  client_allowed_sans: []`, /^:6: .*write at least one name/],
  [`${mutualTls}  client_allowed_sans: ""`, /^:6: .*write a list/],
  [`${tls}  min_version: TLS13\n  max_version: TLS12`, /^:5: .*write TLS13/],
  [
    mutualTls.replace('_file: ca.pem', ': "-----BEGIN CERTIFICATE-----\\nMIID"'),
    /^:4: .*client_ca: a certificate is damaged or incomplete/,
  ],
  [tls.replace('key_file', 'key'), /^:3: .*use tls_server_config.key_file$/],
  [
    'http_server_config:\n  headers:\n    X Frame: deny',
    ':3: http_server_config.headers: write a valid HTTP header, in ASCII',
  ],
  ['basic_auth_users:\n  me:secret', `:1: basic_auth_users: ${addUsers}`],
  [`basic_auth_users:\nme: ${hash}`, `:2: ${addUsers}`],
  [`basic_auth:\n  username: me`, `:2: ${addUsers}`],
  [
    'tls_server_config:\ncert_file: server.pem',
    ':2: indent cert_file below tls_server_config',
  ],
  [
    'tls_config:\n  ca: ca.pem',
    /^:2: unknown setting. Use one of tls_server_config.cert_file, /,
  ],
  [
    'basic_auth_users:\n  me: secret',
    ':2: basic_auth_users: write a bcrypt hash, as htpasswd -nB prints it',
  ],
  [
    'tls_server_config:\n  cert_file: server.pem',
    ':2: tls_server_config.cert_file: TLS needs both cert_file and key_file',
  ],
  [
    `${tls}  client_auth_type: Require`,
    /^:4: .*client_auth_type: the value is not supported. Write one of RequireAndVerify/,
  ],
  [
    `${tls}  client_ca_file: ca.pem`,
    ':4: tls_server_config.client_ca_file: set both client_ca_file and client_auth_type: RequireAndVerifyClientCert, or neither',
  ],
  [
    `${tls}  cipher_suites: [RC4]`,
    /^:4: .*cipher_suites: entry 1 is not supported. Write one of TLS_/,
  ],
  [
    `${tls}  max_version: TLS11`,
    ':4: tls_server_config.max_version: the value is not supported. Write one of TLS12, TLS13',
  ],
  [
    'tls_server_config:\n  min_version: TLS13',
    ':2: tls_server_config.min_version: TLS needs both cert_file and key_file',
  ],
  [
    'basic_auth_users:\n  me:',
    ':2: basic_auth_users: write a bcrypt hash, as htpasswd -nB prints it',
  ],
  [
    tls.replace('.pem', '.KEY').replace('.key', '.pem').replace('.KEY', '.key'),
    `:2: tls_server_config.cert_file: write the path of a PEM file with a CERTIFICATE`,
  ],
  [
    tls.replace('server.key', 'ca.pem'),
    `:3: tls_server_config.key_file: write the path of a PEM file with a PRIVATE KEY`,
  ],
  [
    tls.replace('server.key', 'client.key'),
    ':3: tls_server_config.key_file: write the key that belongs to cert_file',
  ],
  [
    tls.replace('server.key', 'no.key'),
    `:3: tls_server_config.key_file: the file cannot be read (ENOENT). Check the path and the permissions`,
  ],
])(
  'an error in the web configuration names the line and the remedy: %j',
  async (text, message) => {
    const file = join(tempDir, 'web.yml');
    writeFileSync(file, text);
    const error = await readWebConfig(file).then(
      () => 'no error',
      (error: Error) => error.message,
    );
    expect(error.replace(file, '')).toEqual(
      typeof message === 'string' ? message : expect.stringMatching(message),
    );
  },
);

const ca = readFileSync(join(tempDir, 'ca.pem'), 'utf8');

function readWithBundle(bundle: string): Promise<WebConfig> {
  writeFileSync(join(tempDir, 'bundle.pem'), bundle);
  writeFileSync(join(tempDir, 'web.yml'), mutualTls.replace('ca.pem', 'bundle.pem'));
  return readWebConfig(join(tempDir, 'web.yml'));
}

test.each([
  ['has lost a line', ca.replace(/\n.*\n/, '\n')],
  ['has lost its first line', ca.replace(/.*\n/, '')],
  ['has lost its last line', ca.replace(/.*\n$/, '')],
  ['has lost its last dash', ca.replace(/-\n$/, '\n')],
  ['has a character that is not Base64', ca.replace('\nMII', '\nM-I')],
  ['has no line break before the next', `${ca.trim()}${ca}`],
])(
  'a CA in a bundle that %s is an error that names the setting',
  async (_, damaged) => {
    for (const bundle of [damaged + ca, ca + damaged + ca, ca + damaged])
      await expect(readWithBundle(bundle)).rejects.toThrow(
        `:4: tls_server_config.client_ca_file: a certificate is damaged or incomplete`,
      );
  },
);

test('a bundle of files with byte order marks is read like one without them', async () => {
  const { tls: expected } = await readWithBundle(ca + ca);
  expect(expected).toBeDefined();
  expect((await readWithBundle(`\uFEFF${ca}\uFEFF${ca}`)).tls).toEqual(expected);
});

test('a malformed user entry never results in a server without authentication', async () => {
  const file = join(tempDir, 'web.yml');
  const text = record({
    group: constantFrom('basic_auth_users', 'basic_auth', 'rate_limit', 'users').chain(
      (name) =>
        constantFrom(name, `${name}:`, `- ${name}:`, `"${name}": `, `# ${name}:`),
    ),
    indent: constantFrom('', '  ', '\t', '- ', '  - ', '\xA0\xA0'),
    user: string({ maxLength: 5 }),
    colon: constantFrom(': ', ':', ' = ', ' : '),
    end: constantFrom('\n', '\r\n', '\n\n---\n', '\n  '),
  }).filter(({ user }) => !/[#&!]/.test(user));
  await assert(
    property(text, async ({ group, indent, user, colon, end }) => {
      writeFileSync(file, `${group}\n${indent}${user}${colon}${hash}${end}`);
      const result = await readWebConfig(file).catch((error) => error);
      if (result instanceof ConfigError) {
        expect(result.message).toMatch(/^\S+web.yml:\d+: [^\n]+$/);
        expect(result.message).not.toMatch(/remove/i);
      } else {
        expect(result.users.size).toBe(1);
      }
    }),
    { seed: 1, numRuns: scaleRuns(200) },
  );
});

test('any value of a TLS setting is accepted, or refused in one line that names it', async () => {
  const file = join(tempDir, 'web.yml');
  const keys = constantFrom(
    'client_allowed_sans',
    'cipher_suites',
    'curve_preferences',
    'max_version',
  );
  const word = oneof(
    constantFrom('X25519', 'TLS12', 'TLS_AES_128_GCM_SHA256', 'constructor', 'a\nb'),
    string(),
  );
  await assert(
    property(keys, oneof(word, array(word, { maxLength: 3 })), async (key, value) => {
      writeFileSync(file, `${mutualTls}  ${key}: ${JSON.stringify(value)}\n`);
      const result = await readWebConfig(file).catch((error) => error);
      if (result instanceof Error)
        expect(result.message).toMatch(new RegExp(`^\\S+:6: \\S+${key}: .+$`));
      else if (key === 'client_allowed_sans')
        expect(result.tls.clientPolicy.allowedSans).toEqual(value);
    }),
    { seed: 1, numRuns: scaleRuns(200) },
  );
});
