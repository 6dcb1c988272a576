import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { assert, property } from 'fast-check';
import { expect, test } from 'vitest';
import { readConfig } from '../../exporter/config/config.ts';
import { ConfigError } from '../../exporter/config/config-error.ts';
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
      property(mistypedWebConfig, async (text) => {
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
  ['basic_auth_users: {me:Pumpkin}', ':1: basic_auth_users: write a bcrypt'],
  ['basic_auth_users: {Pumpkin: me}', ':1: basic_auth_users: write a bcrypt'],
  ['users: {me Pumpkin}', ':1: write "basic_auth_users:"'],
  ['basic_auth_users:\n  Pumpkin: |Pumpkin', ':2: basic_auth_users: not valid YAML'],
  ['rate_limit: {}\nPumpkin\n', ':2: not valid YAML'],
  ['Pumpkin: prometheus', ':1: unknown setting'],
  ['Pumpkin: 1\nPumpkin: 2', ':2: appears twice'],
  ['tls_server_config:\n  key: | Pumpkin', ':2: tls_server_config.key: not valid YAML'],
  ['tls_server_config: {key:Pumpkin}', ':1: tls_server_config: write a space'],
  ['tls_server_config:\n  Pumpkin: a', ':2: tls_server_config: unknown'],
  [
    'http_server_config.headers.Pumpkin: ä€',
    ':1: http_server_config.headers: write a valid',
  ],
  [withCertFile('Pumpkin'), ':3: tls_server_config.cert_file: the file cannot be read'],
  [
    `${withCertFile('a')}\n  min_version: Pumpkin`,
    'min_version: the value is not supported',
  ],
  [
    `${withCertFile('a')}\n  curve_preferences: [X25519, Pumpkin]`,
    'entry 2 is not supported',
  ],
])(
  'an error has the line and the known key, and no other text of the file: %j',
  async (text, part) => {
    writeFileSync(file, text);
    const { message } = await ReloadingWebConfig.open(file).catch((error) => error);
    expect(message).toContain(part);
    expect(message).not.toContain('Pumpkin');
  },
);
