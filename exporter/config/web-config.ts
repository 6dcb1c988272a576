import { validateHeaderName, validateHeaderValue } from 'node:http';
import { hasBcrypt } from '../../src/crypt.ts';
import { readTlsConfig, type TlsConfig } from './tls-config.ts';
import type { YamlSetting } from './yaml.ts';

/** The TLS settings, users and response headers from a file in exporter-toolkit's format. */
export interface WebConfig {
  readonly tls?: TlsConfig | undefined;
  /** The bcrypt hash of each user's password, by user name. */
  readonly users: ReadonlyMap<string, string>;
  readonly headers: ReadonlyMap<string, string>;
}

/**
 * The keys that the exporter supports in `web.config.file`. NAME stands for any user or
 * header name.
 */
const SUPPORTED_KEYS = [
  'tls_server_config.cert_file',
  'tls_server_config.key_file',
  'tls_server_config.client_ca_file',
  'tls_server_config.client_auth_type',
  'tls_server_config.min_version',
  'basic_auth_users.NAME',
  'http_server_config.headers.NAME',
  'http_server_config.http2',
];
/**
 * The keys of exporter-toolkit's web configuration that this exporter does not support, and
 * that the operator can remove without weakening access control.
 */
const REMOVABLE_KEYS = [
  'rate_limit',
  'tls_server_config.cipher_suites',
  'tls_server_config.curve_preferences',
  'tls_server_config.max_version',
  'tls_server_config.prefer_server_cipher_suites',
];
const BCRYPT_HASH = /^\$2[aby]\$\d\d\$[./\w]{53}$/;

/** Reads the file in `web.config.file`. Without one, there is no TLS and no authentication. */
export async function readWebConfig(file: string | undefined): Promise<WebConfig> {
  if (file === undefined) return { users: new Map(), headers: new Map() };
  const { readYamlSettings } = await import('./yaml.ts');
  const settings = (await readYamlSettings(file)).filter(validateSetting);
  return {
    tls: await readTlsConfig(file, selectSection('tls_server_config.', settings)),
    users: readUsers(selectSection('basic_auth_users.', settings)),
    headers: readHeaders(selectSection('http_server_config.headers.', settings)),
  };
}

/**
 * Validates one key of `web.config.file`, and throws a ConfigError if it is unsupported or
 * its value is a list. Returns true for a supported setting, and false for an empty section.
 */
function validateSetting({ key, value, error }: YamlSetting): boolean {
  const isSection = [...SUPPORTED_KEYS, 'rate_limit.'].some((name) =>
    name.startsWith(`${key}.`),
  );
  if (isSection && value === undefined) return false;
  const isName = SUPPORTED_KEYS.some(
    (name) =>
      key === name || (name.endsWith('NAME') && key.startsWith(name.slice(0, -4))),
  );
  if (!isName) throw error(explainUnsupportedKey(key, value));
  if (typeof value === 'object') throw error('write one value, not a list');
  return true;
}

/** Returns the remedy for an unsupported key. It never advises removing access control. */
function explainUnsupportedKey(key: string, value: YamlSetting['value']): string {
  if (/basic_?auth|user|password/i.test(key) || /\$2[aby]\$/.test(`${value}`))
    return 'write "basic_auth_users:", and below it, indented, NAME: HASH, with a space after the colon';
  if (REMOVABLE_KEYS.some((name) => `${key}.`.startsWith(`${name}.`)))
    return 'this exporter does not support it. Remove the line';
  const full = SUPPORTED_KEYS.find((name) => name.endsWith(`.${key}`));
  if (full) return `indent it below ${full.replace(/\..*/, '')}`;
  return `unknown setting. Use one of ${SUPPORTED_KEYS.join(', ')}`;
}

/** Returns the settings of a section, by their key within it. */
const selectSection = (
  prefix: string,
  settings: readonly YamlSetting[],
): ReadonlyMap<string, YamlSetting> =>
  new Map(
    settings
      .filter(({ key }) => key.startsWith(prefix))
      .map((setting) => [setting.key.slice(prefix.length), setting]),
  );

function readUsers(settings: ReadonlyMap<string, YamlSetting>): WebConfig['users'] {
  const users = new Map<string, string>();
  for (const [user, { value, error }] of settings) {
    if (!BCRYPT_HASH.test(`${value}`))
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
    // Node.js decides on keep-alive from the request.
    if (value === undefined || name.toLowerCase() === 'connection') continue;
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

/** Describes the protocol and the required credentials, such as "HTTPS, with a password". */
export function describeTlsAndAuthentication({ tls, users }: WebConfig): string {
  const credentials = [
    users.size > 0 && 'a password',
    tls?.requireClientCertificate && 'a client certificate',
  ];
  const access = credentials.filter(Boolean).join(' and ');
  return `${tls ? 'HTTPS' : 'HTTP'}, ${access ? `with ${access}` : 'without authentication'}`;
}
