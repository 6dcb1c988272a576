import { readFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import {
  createSecureContext,
  type SecureContextOptions,
  type SecureVersion,
} from 'node:tls';
import type { YamlSetting } from './yaml.ts';

export interface TlsConfig {
  readonly files: readonly string[];
  readonly requireClientCertificate: boolean;
  /** Reads the files again. Throws ConfigError if they cannot be used. */
  load(): SecureContextOptions;
}

type Settings = ReadonlyMap<string, YamlSetting>;

/** Reads `tls_server_config`. Its files are relative to the folder of `file`. */
export function readTlsConfig(file: string, all: Settings): TlsConfig | undefined {
  const settings = new Map([...all].filter(([, { value }]) => value));
  const [first] = settings.values();
  if (first === undefined) return undefined;
  const [cert, key] = [settings.get('cert_file'), settings.get('key_file')];
  if (!cert || !key) throw first.error('TLS needs both cert_file and key_file');
  const ca = settings.get('client_ca_file');
  const requireClientCertificate = requiresCertificate(settings, first);
  const minVersion = minVersionOf(settings);

  const pathOf = ({ value }: YamlSetting) => resolve(dirname(file), `${value}`);
  const read = (setting: YamlSetting, content: string) =>
    readPem(pathOf(setting), content, setting);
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
      throw key.error(remedyFor(`${error}`, options.key));
    }
    return options;
  };
  load();
  const files = [cert, key, ...(ca ? [ca] : [])].map(pathOf);
  return { files, requireClientCertificate, load };
}

function minVersionOf(settings: Settings): SecureVersion {
  const setting = settings.get('min_version');
  if (setting === undefined || setting.value === 'TLS12') return 'TLSv1.2';
  if (setting.value === 'TLS13') return 'TLSv1.3';
  throw setting.error('write TLS12 or TLS13');
}

/** `first` is where an error is reported if nothing else is there. */
function requiresCertificate(settings: Settings, first: YamlSetting): boolean {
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

function readPem(path: string, content: string, { error }: YamlSetting): string {
  let text: string;
  try {
    text = readFileSync(path, 'latin1');
  } catch (reason) {
    const { code } = reason as NodeJS.ErrnoException;
    throw error(`${path} cannot be read (${code}). Check the path and the permissions`);
  }
  if (text.includes(`${content}-----`)) return text;
  throw error(`write a PEM file with a ${content}. ${path} has none`);
}

function remedyFor(error: string, key: string): string {
  if (error.includes('mismatch')) return 'write the key that belongs to cert_file';
  if (key.includes('ENCRYPTED')) return 'remove the password with openssl pkey';
  return `the certificate or the key cannot be used: ${error}`;
}
