import { createPrivateKey, X509Certificate } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { createSecureContext, type SecureContextOptions } from 'node:tls';
import { parseChoices, parseTlsProtocolOptions } from './tls-protocol.ts';
import { createTrustAnchors, type TrustAnchors } from './trust-anchors.ts';
import type { YamlSetting } from './yaml.ts';

/** The TLS settings of the web server. */
export interface TlsConfig {
  /** Undefined if clients are not asked for a certificate. */
  readonly clientPolicy: ClientCertificatePolicy | undefined;
  /** The certificate, the key, the client CA and the protocol. */
  readonly options: SecureContextOptions;
  /** The paths of the certificates and the key. */
  readonly files: readonly string[];
  /** When the client CA must be loaded again even if unchanged, in milliseconds since the epoch. */
  readonly validUntilMs: number;
}

/** The conditions that the certificate of a client must meet. */
export interface ClientCertificatePolicy {
  readonly isRequired: boolean;
  /** Whether a certificate must come from the client CA. */
  readonly isVerified: boolean;
  /** If set, a certificate needs one of these subject alternative names. */
  readonly allowedSans?: readonly string[];
}

/** Whether a policy admits only clients with a certificate from the client CA. */
export const requiresVerifiedClient = (
  policy: ClientCertificatePolicy | undefined,
): boolean => policy?.isRequired === true && policy.isVerified;

const CLIENT_AUTH_TYPES: Readonly<Record<string, ClientCertificatePolicy | undefined>> =
  {
    RequireAndVerifyClientCert: { isRequired: true, isVerified: true },
    VerifyClientCertIfGiven: { isRequired: false, isVerified: true },
    RequireAnyClientCert: { isRequired: true, isVerified: false },
    RequireClientCert: { isRequired: true, isVerified: false },
    RequestClientCert: { isRequired: false, isVerified: false },
    NoClientCert: undefined,
  };

type Settings = ReadonlyMap<string, YamlSetting>;

/**
 * Validates the section `tls_server_config`, and loads its files. Relative paths start
 * at the directory of `file`. Returns undefined if the section is empty.
 */
export async function readTlsConfig(
  file: string,
  all: Settings,
): Promise<TlsConfig | undefined> {
  const settings = new Map([...all].filter(([, { value }]) => value));
  const [first] = settings.values();
  if (first === undefined) return undefined;
  // As in exporter-toolkit, a file takes precedence over inline text.
  const [cert, key, ca] = ['cert', 'key', 'client_ca'].map(
    (name) => settings.get(`${name}_file`) ?? settings.get(name),
  );
  if (!cert || !key) throw first.error('TLS needs both cert_file and key_file');
  const clientPolicy = parseClientPolicy(settings, ca);
  const protocolOptions = parseTlsProtocolOptions(settings);

  const resolvePath = ({ value }: YamlSetting) => resolve(dirname(file), `${value}`);
  const read = (setting: YamlSetting, pemLabel: string) =>
    namesFile(setting)
      ? readPem(dirname(file), pemLabel, setting)
      : getInlinePem(pemLabel, setting);
  const options = {
    ...protocolOptions,
    cert: await read(cert, 'CERTIFICATE'),
    key: await read(key, 'PRIVATE KEY'),
  };
  const anchors = ca && parseClientCa(await read(ca, 'CERTIFICATE'), ca);
  try {
    createSecureContext(options);
    // OpenSSL has compared the key only with a certificate of the same type, such as RSA.
    const privateKey = createPrivateKey(options.key);
    if (!new X509Certificate(options.cert).checkPrivateKey(privateKey))
      throw new Error('key type mismatch');
  } catch (error) {
    throw key.error(explainTlsError(`${error}`, options.key));
  }
  return {
    clientPolicy,
    options: { ...options, ...(anchors && { ca: anchors.pem }) },
    files: [cert, key, ...(ca ? [ca] : [])].filter(namesFile).map(resolvePath),
    validUntilMs: anchors?.validUntilMs ?? Number.POSITIVE_INFINITY,
  };
}

function parseClientCa(pem: string, { error }: YamlSetting): TrustAnchors {
  try {
    return createTrustAnchors(pem);
  } catch {
    throw error('a certificate is damaged or incomplete. Copy it again');
  }
}

/** Parses the settings for client certificates. Throws a ConfigError if they are inconsistent. */
function parseClientPolicy(
  settings: Settings,
  ca: YamlSetting | undefined,
): ClientCertificatePolicy | undefined {
  const type = settings.get('client_auth_type');
  const [policy] = parseChoices(type, CLIENT_AUTH_TYPES);
  const remedy =
    'set both client_ca_file and client_auth_type: RequireAndVerifyClientCert';
  if (ca && !policy) throw ca.error(`${remedy}, or neither`);
  if (type && !ca && requiresVerifiedClient(policy))
    throw type.error(`${remedy}, or neither`);

  const sans = settings.get('client_allowed_sans');
  if (sans?.value === undefined) return policy;
  if (!ca || !policy?.isVerified)
    throw sans.error(`${remedy}. Otherwise, a client can claim any name`);
  if (sans.value.length === 0) throw sans.error('write at least one name');
  return { ...policy, isRequired: true, allowedSans: [sans.value].flat() };
}

const namesFile = ({ key }: YamlSetting): boolean => key.endsWith('_file');

function getInlinePem(pemLabel: string, { key, value, error }: YamlSetting): string {
  if (`${value}`.includes(`${pemLabel}-----\n`)) return `${value}`;
  throw error(
    `write |, and below it, indented, a ${pemLabel} in PEM format. For a path, use ${key}_file`,
  );
}

async function readPem(
  directory: string,
  pemLabel: string,
  { key, value, error }: YamlSetting,
): Promise<string> {
  const path = resolve(directory, `${value}`);
  if (path.includes('-----BEGIN'))
    throw error(
      `write a path. For the PEM text itself, use ${key.replace(/_file$/, '')}`,
    );
  let text: string;
  try {
    text = await readFile(path, 'latin1');
  } catch (reason) {
    const { code } = reason as NodeJS.ErrnoException;
    throw error(
      `the file cannot be read (${code}). Check the path and the permissions`,
    );
  }
  if (text.includes(`${pemLabel}-----`)) return text;
  throw error(`write the path of a PEM file with a ${pemLabel}`);
}

function explainTlsError(error: string, key: string): string {
  if (error.includes('mismatch')) return 'write the key that belongs to cert_file';
  if (key.includes('ENCRYPTED')) return 'remove the passphrase with openssl pkey';
  return `the certificate or the key cannot be used: ${error}`;
}
