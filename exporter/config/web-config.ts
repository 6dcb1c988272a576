import { hasBcrypt } from '../../src/crypt.ts';
import { http } from '../util/node-http.ts';
import { parseDurationMs } from './duration.ts';
import { readTlsConfig, requiresVerifiedClient, type TlsConfig } from './tls-config.ts';
import type { YamlSetting } from './yaml.ts';

/** The TLS settings, users and response headers from a file in exporter-toolkit's format. */
export interface WebConfig {
  readonly tls?: TlsConfig | undefined;
  /** The bcrypt hash of each user's password, by user name. */
  readonly users: ReadonlyMap<string, string>;
  readonly headers: ReadonlyMap<string, string>;
  readonly rateLimit?: RateLimit | undefined;
  /** The keys that are set and can restrict access. All users together count as one. */
  readonly restrictions: readonly string[];
  /** Every request is refused, because the file may restrict access in a way that is not in effect. */
  readonly isClosed?: boolean;
}

/** Without `web.config.file`, there is no TLS and no authentication. */
export const NO_WEB_CONFIG: WebConfig = {
  users: new Map(),
  headers: new Map(),
  restrictions: [],
};

/** Allows one request per interval on average, and `burst` requests at once. */
export interface RateLimit {
  readonly intervalMs: number;
  readonly burst: number;
}

/** The keys of `web.config.file` whose value is a list. */
const LIST_KEYS = [
  'tls_server_config.client_allowed_sans',
  'tls_server_config.cipher_suites',
  'tls_server_config.curve_preferences',
];
/**
 * The keys that the exporter supports in `web.config.file`. NAME stands for any user or
 * header name.
 */
const SUPPORTED_KEYS = [
  'tls_server_config.cert_file',
  'tls_server_config.key_file',
  'tls_server_config.client_ca_file',
  'tls_server_config.cert',
  'tls_server_config.key',
  'tls_server_config.client_ca',
  'tls_server_config.client_auth_type',
  'tls_server_config.min_version',
  'tls_server_config.max_version',
  'tls_server_config.prefer_server_cipher_suites',
  ...LIST_KEYS,
  'basic_auth_users.NAME',
  'http_server_config.headers.NAME',
  'http_server_config.http2',
  'rate_limit.interval',
  'rate_limit.burst',
];
const KNOWN_KEYS = SUPPORTED_KEYS.map((key) => key.replace(/\.NAME$/, ''));
const BCRYPT_HASH = /^\$2[aby]\$\d\d\$[./\w]{53}$/;

/** Parses the text of `web.config.file`, and loads its certificates. Throws a ConfigError. */
export async function parseWebConfig(file: string, text: string): Promise<WebConfig> {
  const { parseYamlSettings } = await import('./yaml.ts');
  const all = parseYamlSettings(file, text, KNOWN_KEYS);
  const settings = all.filter(validateSetting);
  const users = selectSection('basic_auth_users.', settings);
  const emptySection = all.find(({ key }) => key === 'basic_auth_users');
  // The file can be cut off, or the users be commented out by mistake.
  if (emptySection && users.size === 0)
    throw emptySection.error('there is no user. Write NAME: HASH below it, indented');
  return {
    tls: await readTlsConfig(file, selectSection('tls_server_config.', settings)),
    users: readUsers(users),
    headers: readHeaders(selectSection('http_server_config.headers.', settings)),
    rateLimit: readRateLimit(selectSection('rate_limit.', settings)),
    restrictions: settings
      .filter(({ key, value }) => value && !key.startsWith('http_server_config.'))
      .map(({ key }) => key.replace(/^(basic_auth_users)\..*/s, '$1')),
  };
}

/**
 * Validates one key of `web.config.file`, and throws a ConfigError if it is unsupported or
 * has the wrong type. Returns true for a supported setting, and false for an empty section.
 */
function validateSetting({ key, value, error }: YamlSetting): boolean {
  const isSection = SUPPORTED_KEYS.some((name) => name.startsWith(`${key}.`));
  if (isSection && value === undefined) return false;
  const isName = SUPPORTED_KEYS.some(
    (name) =>
      key === name || (name.endsWith('NAME') && key.startsWith(name.slice(0, -4))),
  );
  if (!isName) throw error(explainUnsupportedKey(key, value));
  const isList = LIST_KEYS.includes(key);
  if (typeof value === 'string' && isList) throw error('write a list, as in [a, b]');
  if (typeof value === 'object' && !isList) throw error('write one value, not a list');
  return true;
}

/** Returns the remedy for an unsupported key. It never advises removing access control. */
function explainUnsupportedKey(key: string, value: YamlSetting['value']): string {
  if (/basic_?auth|user|password/i.test(key) || /\$2[aby]\$/.test(`${value}`))
    return 'write "basic_auth_users:", and below it, indented, NAME: HASH, with a space after the colon';
  if (key.includes(':')) return 'write a space after the colon';
  const full = KNOWN_KEYS.find((name) => name.endsWith(`.${key}`));
  if (full) return `indent ${key} below ${full.replace(/\..*/, '')}`;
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
    // The test computes a hash, so it is made for the first user only.
    if (users.size === 0 && !hasBcrypt())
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
      http.validateHeaderName(name);
      http.validateHeaderValue(name, `${value}`);
    } catch {
      throw error('write a valid HTTP header, in ASCII');
    }
    const remedy = explainInvalidHeader(name.toLowerCase(), `${value}`.toLowerCase());
    if (remedy) throw error(remedy);
    headers.set(name, `${value}`);
  }
  return headers;
}

/** Returns the remedy for a header that would corrupt responses, or that has no valid value. */
function explainInvalidHeader(name: string, value: string): string | undefined {
  if (/^(content-(type|length|encoding)|transfer-encoding)$/.test(name))
    return 'the exporter sets this header itself. Remove the line';
  if (name === 'x-content-type-options' && value !== 'nosniff') return 'write nosniff';
  if (name === 'x-frame-options' && !/^(deny|sameorigin|allow-from .+)$/.test(value))
    return 'write deny or sameorigin';
  return undefined;
}

function readRateLimit(
  settings: ReadonlyMap<string, YamlSetting>,
): RateLimit | undefined {
  const [interval, burst] = [settings.get('interval'), settings.get('burst')];
  if (burst && !/^\d+$/.test(`${burst.value ?? 0}`))
    throw burst.error('write a number of requests, such as 20');
  const intervalMs = parseDurationMs(`${interval?.value ?? 0}`);
  if (interval && !Number.isFinite(intervalMs))
    throw interval.error('write a duration, such as 1s');
  return intervalMs > 0 ? { intervalMs, burst: Number(burst?.value ?? 0) } : undefined;
}

/** Whether a client needs neither a password nor a certificate from the client CA. */
export const admitsEveryone = ({ tls, users }: WebConfig): boolean =>
  users.size === 0 && !requiresVerifiedClient(tls?.clientPolicy);

/** Describes the protocol and the required credentials, such as "HTTPS, with a password". */
export function describeTlsAndAuthentication({
  tls,
  users,
  isClosed,
}: WebConfig): string {
  const protocol = tls ? 'HTTPS' : 'HTTP';
  if (isClosed) return `${protocol}, refusing every request with status 503`;
  const credentials = [
    users.size > 0 && 'a password',
    requiresVerifiedClient(tls?.clientPolicy) && 'a client certificate',
  ];
  const access = credentials.filter(Boolean).join(' and ');
  return `${protocol}, ${access ? `with ${access}` : 'without authentication'}`;
}
