import { readFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import {
  createSecureContext,
  type SecureContextOptions,
  type SecureVersion,
} from 'node:tls';
import type { YamlSetting } from './yaml.ts';

/** The TLS settings of the web server. */
export interface TlsConfig {
  /** The paths of the certificate, the key and the client CA, if there is one. */
  readonly files: readonly string[];
  readonly requireClientCertificate: boolean;
  /** Reads the files from disk. Throws a ConfigError if they cannot be used. */
  load(): SecureContextOptions;
}

type Settings = ReadonlyMap<string, YamlSetting>;

/**
 * Validates the section `tls_server_config`, and loads its files once. Relative paths start
 * at the directory of `file`. Returns undefined if the section is empty.
 */
export function readTlsConfig(file: string, all: Settings): TlsConfig | undefined {
  const settings = new Map([...all].filter(([, { value }]) => value));
  const [first] = settings.values();
  if (first === undefined) return undefined;
  const [cert, key] = [settings.get('cert_file'), settings.get('key_file')];
  if (!cert || !key) throw first.error('TLS needs both cert_file and key_file');
  const ca = settings.get('client_ca_file');
  const requireClientCertificate = parseClientAuth(settings, first);
  const minVersion = parseMinVersion(settings);

  const resolvePath = ({ value }: YamlSetting) => resolve(dirname(file), `${value}`);
  const read = (setting: YamlSetting, pemLabel: string) =>
    readPem(resolvePath(setting), pemLabel, setting);
  const load = (): SecureContextOptions => {
    const options = {
      minVersion,
      cert: read(cert, 'CERTIFICATE'),
      key: read(key, 'PRIVATE KEY'),
      ...(ca && { ca: read(ca, 'CERTIFICATE') }),
    };
    try {
      createSecureContext(options);
    } catch (error) {
      throw key.error(explainTlsError(`${error}`, options.key));
    }
    return options;
  };
  load();
  const files = [cert, key, ...(ca ? [ca] : [])].map(resolvePath);
  return { files, requireClientCertificate, load };
}

function parseMinVersion(settings: Settings): SecureVersion {
  const setting = settings.get('min_version');
  if (setting === undefined || setting.value === 'TLS12') return 'TLSv1.2';
  if (setting.value === 'TLS13') return 'TLSv1.3';
  throw setting.error('write TLS12 or TLS13');
}

/**
 * Returns whether the TLS settings require a client certificate, and throws a ConfigError if
 * they are inconsistent. The error points to `first`, the section's first setting, if no more
 * specific setting exists.
 */
function parseClientAuth(settings: Settings, first: YamlSetting): boolean {
  const type = settings.get('client_auth_type');
  const isRequired = type?.value === 'RequireAndVerifyClientCert';
  if (type && !isRequired && type.value !== 'NoClientCert')
    throw type.error('write RequireAndVerifyClientCert or NoClientCert');
  const ca = settings.get('client_ca_file');
  if (isRequired === Boolean(ca)) return isRequired;
  throw (ca ?? type ?? first).error(
    'set both client_ca_file and client_auth_type: RequireAndVerifyClientCert, or neither',
  );
}

function readPem(path: string, pemLabel: string, { error }: YamlSetting): string {
  let text: string;
  try {
    text = readFileSync(path, 'latin1');
  } catch (reason) {
    const { code } = reason as NodeJS.ErrnoException;
    throw error(`${path} cannot be read (${code}). Check the path and the permissions`);
  }
  if (text.includes(`${pemLabel}-----`)) return text;
  throw error(`write a PEM file with a ${pemLabel}. ${path} has none`);
}

function explainTlsError(error: string, key: string): string {
  if (error.includes('mismatch')) return 'write the key that belongs to cert_file';
  if (key.includes('ENCRYPTED')) return 'remove the passphrase with openssl pkey';
  return `the certificate or the key cannot be used: ${error}`;
}
