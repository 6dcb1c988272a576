import { readFile, stat } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import {
  createSecureContext,
  type SecureContextOptions,
  type SecureVersion,
} from 'node:tls';
import { withDeadline } from '../util/deadline.ts';
import { log } from '../util/log.ts';
import type { YamlSetting } from './yaml.ts';

/** How long a connection waits for the check for a renewed certificate, if the disk hangs. */
const RELOAD_TIMEOUT_MS = 500;

/** The TLS settings of the web server. */
export interface TlsConfig {
  readonly requireClientCertificate: boolean;
  /** The certificate, the key and the client CA, as they were at the start. */
  readonly initialOptions: SecureContextOptions;
  /**
   * Reloads the files if they have changed. Returns the same object as before if they have
   * not, if they cannot be used, or if the disk hangs.
   */
  readCurrentOptions(): Promise<SecureContextOptions>;
}

type Settings = ReadonlyMap<string, YamlSetting>;

/**
 * Validates the section `tls_server_config`, and loads its files once. Relative paths start
 * at the directory of `file`. Returns undefined if the section is empty.
 */
export async function readTlsConfig(
  file: string,
  all: Settings,
): Promise<TlsConfig | undefined> {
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
  const load = async (): Promise<SecureContextOptions> => {
    const options = {
      minVersion,
      cert: await read(cert, 'CERTIFICATE'),
      key: await read(key, 'PRIVATE KEY'),
      ...(ca && { ca: await read(ca, 'CERTIFICATE') }),
    };
    try {
      createSecureContext(options);
    } catch (error) {
      throw key.error(explainTlsError(`${error}`, options.key));
    }
    return options;
  };
  const files = [cert, key, ...(ca ? [ca] : [])].map(resolvePath);
  return { requireClientCertificate, ...(await loadAndTrack(files, load)) };
}

/** Calls `load` now, and again on request if one of the files has changed. */
async function loadAndTrack(
  files: readonly string[],
  load: () => Promise<SecureContextOptions>,
): Promise<Omit<TlsConfig, 'requireClientCertificate'>> {
  let loadedVersion = await readChangeTimes(files);
  let options = await load();
  const reloadIfChanged = withDeadline(RELOAD_TIMEOUT_MS, async () => {
    const version = await readChangeTimes(files);
    if (version === loadedVersion) return;
    loadedVersion = version;
    try {
      options = await load();
      log.info('Reloaded the TLS certificate');
    } catch (error) {
      log.warn('Cannot load the new TLS certificate; keeping the old one', {
        error: (error as Error).message,
      });
    }
  });
  return {
    initialOptions: options,
    readCurrentOptions: () => reloadIfChanged().then(() => options),
  };
}

/**
 * Returns the ctimes of the files as one string. Unlike mtime, ctime also changes when the
 * operator corrects the permissions.
 */
async function readChangeTimes(files: readonly string[]): Promise<string> {
  const times: (number | undefined)[] = [];
  // One at a time, so that a hanging disk blocks only one thread of the pool.
  for (const file of files)
    times.push((await stat(file).catch(() => undefined))?.ctimeMs);
  return times.join();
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

async function readPem(
  path: string,
  pemLabel: string,
  { error }: YamlSetting,
): Promise<string> {
  let text: string;
  try {
    text = await readFile(path, 'latin1');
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
