import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { assert, asyncProperty } from 'fast-check';
import { expect, test } from 'vitest';
import { readConfig } from '../../exporter/config/config.ts';
import { ConfigError } from '../../exporter/config/config-error.ts';
import { redactText } from '../../exporter/config/redact.ts';
import { ReloadingWebConfig } from '../../exporter/config/reloading-web-config.ts';
import { scaleRuns } from '../support/quick-run.ts';
import { tempDir } from '../support/temp-dir.ts';
import { findSecretParts, mistypedWebConfig } from './mistyped-web-config.ts';

const file = join(tempDir, 'web.yml');

test.each<[string, (text: string) => string, () => Promise<unknown>]>([
  ['as web.config.file', String, () => ReloadingWebConfig.open(file)],
  ['as config.file', String, () => readConfig({}, file)],
  [
    'in the place of its path',
    (text) => `web.config.file: ${JSON.stringify(text)}`,
    async () =>
      ReloadingWebConfig.open((await readConfig({}, file))['web.config.file']),
  ],
])(
  'the error about a mistyped web.yml %s has the line, and no secret',
  { timeout: 120_000 },
  async (_, wrap, read) => {
    await assert(
      asyncProperty(mistypedWebConfig, async (text) => {
        writeFileSync(file, wrap(text));
        await read().catch((error) => {
          expect(error).toBeInstanceOf(ConfigError);
          expect(findSecretParts(error.message), error.message).toEqual([]);
          expect(error.message).toMatch(/^\S+web.yml:\d+: .+$/);
        });
      }),
      { seed: 1, numRuns: scaleRuns(2_000) },
    );
  },
);

const withCertFile = (path: string): string =>
  `tls_server_config:\n  key_file: key\n  cert_file: ${path}`;

test.each([
  ['basic_auth_users: {me:password}', ':1: basic_auth_users.***: write a bcrypt'],
  ['basic_auth_users: {password: me}', ':1: basic_auth_users.***: write a bcrypt'],
  ['users: {me password}', ':1: users.me ***: write "basic_auth_users:"'],
  ['basic_auth_users:\n  me: |password', ':2: basic_auth_users.***: not valid YAML'],
  ['rate_limit: {}\npassword\n', ':2: not valid YAML'],
  ['tls_server_config:\n  key: | text', ':2: tls_server_config.key: not valid YAML'],
  ['tls_server_config: {key:text}', ':1: tls_server_config.key:***: write a space'],
  ['tls_server_config:\n  cert_fiel: a', ':2: tls_server_config.cert_fiel: unknown'],
  ['TLS-Server-Config:\n  certFile: a', ':2: TLS-Server-Config.certFile: unknown'],
  [withCertFile('/ect/node1/rootCA.pem'), ': /ect/node1/rootCA.pem cannot be read'],
  [
    withCertFile('/ect/PVE01a/MyCert+2.pem'),
    ': /ect/PVE01a/MyCert+2.pem cannot be read',
  ],
  [withCertFile('/ect/PVE01a/cert'), 'cert_file: *** cannot be read'],
  [withCertFile('$HOME/größe.pem'), `: ${tempDir}/$HOME/größe.pem cannot be read`],
  [withCertFile('a xYz/b.pem'), `: ${tempDir}/a xYz/b.pem cannot be read`],
  [withCertFile('a.pem\n    me:password'), `: ${tempDir}/a.pem *** cannot be read`],
])('an error repeats names and paths, but no password: %j', async (text, part) => {
  mkdirSync(join(tempDir, 'a xYz'), { recursive: true });
  writeFileSync(file, text);
  const { message } = await ReloadingWebConfig.open(file).catch((error) => error);
  expect(message).toContain(part);
  expect(message).not.toContain('password');
});

test.each(['TLS_RSA_WITH_3DES_EDE_CBC_SHA', 'CurveP224', 'X25519Kyber768Draft00'])(
  'an error can name the unsupported choice %s',
  (name) => expect(redactText(name)).toBe(name),
);
