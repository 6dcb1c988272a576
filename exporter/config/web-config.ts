import { validateHeaderName, validateHeaderValue } from 'node:http';
import { hasBcrypt } from '../../src/crypt.ts';
import { readTlsConfig, type TlsConfig } from './tls-config.ts';
import type { YamlSetting } from './yaml.ts';

/** TLS, users and headers from a file in the format of Prometheus' exporter-toolkit. */
export interface WebConfig {
  readonly tls?: TlsConfig | undefined;
  /** bcrypt hashes by user. */
  readonly users: ReadonlyMap<string, string>;
  readonly headers: ReadonlyMap<string, string>;
}

/** NAME stands for any name. */
const names = [
  'tls_server_config.cert_file',
  'tls_server_config.key_file',
  'tls_server_config.client_ca_file',
  'tls_server_config.client_auth_type',
  'tls_server_config.min_version',
  'basic_auth_users.NAME',
  'http_server_config.headers.NAME',
  'http_server_config.http2',
];
/** The format has these, too. Without them, nobody else gets in. */
const dispensable =
  /^(rate_limit|tls_server_config\.(cipher_suites|curve_preferences|max_version|prefer_server_cipher_suites))\b/;
const bcrypt = /^\$2[aby]\$\d\d\$[./\w]{53}$/;

/** Without a file everybody who reaches the port gets in. */
export async function readWebConfig(file: string | undefined): Promise<WebConfig> {
  if (file === undefined) return { users: new Map(), headers: new Map() };
  const { readYamlSettings } = await import('./yaml.ts');
  const settings = (await readYamlSettings(file)).filter(isKnown);
  return {
    tls: readTlsConfig(file, below('tls_server_config.', settings)),
    users: readUsers(below('basic_auth_users.', settings)),
    headers: readHeaders(below('http_server_config.headers.', settings)),
  };
}

/** False for the name of a group with nothing below it. Throws for anything else. */
function isKnown({ key, value, error }: YamlSetting): boolean {
  const isGroup = [...names, 'rate_limit.'].some((name) => name.startsWith(`${key}.`));
  if (isGroup && value === undefined) return false;
  const isName = names.some(
    (name) => key === name || (/NAME$/.test(name) && key.startsWith(name.slice(0, -4))),
  );
  if (!isName) throw error(remedyFor(key, value));
  if (typeof value === 'object') throw error('write one value, not a list');
  return true;
}

/** Never says to remove what keeps people out. */
function remedyFor(key: string, value: YamlSetting['value']): string {
  if (/basic_?auth|user|password/i.test(key) || /\$2[aby]\$/.test(`${value}`))
    return 'write "basic_auth_users:", and below it, indented, NAME: HASH, with a space after the colon';
  if (dispensable.test(key))
    return 'this exporter does not support it. Remove the line';
  const full = names.find((name) => name.endsWith(`.${key}`));
  if (full) return `indent it below ${full.replace(/\..*/, '')}`;
  return `unknown setting. Use one of ${names.join(', ')}`;
}

/** The settings of a group, by the rest of their names. */
const below = (group: string, settings: readonly YamlSetting[]) =>
  new Map(
    settings
      .filter(({ key }) => key.startsWith(group))
      .map((setting) => [setting.key.slice(group.length), setting]),
  );

function readUsers(settings: ReadonlyMap<string, YamlSetting>): WebConfig['users'] {
  const users = new Map<string, string>();
  for (const [user, { value, error }] of settings) {
    if (!bcrypt.test(`${value}`))
      throw error('write a bcrypt hash, as htpasswd -nB prints it');
    if (!hasBcrypt())
      throw error(
        'this system cannot check passwords. Install libcrypt1 (Debian, Ubuntu, SUSE) or libxcrypt (RHEL, Fedora)',
      );
    users.set(user, `${value}`);
  }
  return users;
}

function readHeaders(settings: ReadonlyMap<string, YamlSetting>): WebConfig['headers'] {
  const headers = new Map<string, string>();
  for (const [name, { value, error }] of settings) {
    if (value === undefined) continue;
    try {
      validateHeaderName(name);
      validateHeaderValue(name, `${value}`);
    } catch {
      throw error('write a valid HTTP header, in ASCII');
    }
    headers.set(name, `${value}`);
  }
  return headers;
}

/** What a client needs to get in. */
export function describeAccess({ tls, users }: WebConfig): string {
  const needs = [
    users.size > 0 && 'a password',
    tls?.requireClientCertificate && 'a client certificate',
  ];
  const access = needs.filter(Boolean).join(' and ');
  return `${tls ? 'HTTPS' : 'HTTP'}, ${access ? `with ${access}` : 'open to everybody who reaches the port'}`;
}
