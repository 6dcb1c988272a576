import type { SecureContextOptions, SecureVersion } from 'node:tls';
import type { YamlSetting } from './yaml.ts';

/** Translates the names of Go, which exporter-toolkit uses, to the values for Node.js. */
type Choices<Value> = Readonly<Record<string, Value>>;

const MAX_VERSIONS: Choices<SecureVersion> = { TLS12: 'TLSv1.2', TLS13: 'TLSv1.3' };
/** OpenSSL refuses older versions at the security level of Node.js. */
const MIN_VERSIONS: Choices<SecureVersion> = {
  ...MAX_VERSIONS,
  TLS10: 'TLSv1.2',
  TLS11: 'TLSv1.2',
};
const CURVES: Choices<string> = {
  CurveP256: 'P-256',
  CurveP384: 'P-384',
  CurveP521: 'P-521',
  X25519: 'X25519',
};
const CIPHER_SUITES: Choices<string> = {
  TLS_AES_128_GCM_SHA256: 'TLS_AES_128_GCM_SHA256',
  TLS_AES_256_GCM_SHA384: 'TLS_AES_256_GCM_SHA384',
  TLS_CHACHA20_POLY1305_SHA256: 'TLS_CHACHA20_POLY1305_SHA256',
  TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256: 'ECDHE-ECDSA-AES128-GCM-SHA256',
  TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384: 'ECDHE-ECDSA-AES256-GCM-SHA384',
  TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA: 'ECDHE-ECDSA-AES128-SHA',
  TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA: 'ECDHE-ECDSA-AES256-SHA',
  TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256: 'ECDHE-ECDSA-CHACHA20-POLY1305',
  TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256: 'ECDHE-RSA-AES128-GCM-SHA256',
  TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384: 'ECDHE-RSA-AES256-GCM-SHA384',
  TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA: 'ECDHE-RSA-AES128-SHA',
  TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA: 'ECDHE-RSA-AES256-SHA',
  TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256: 'ECDHE-RSA-CHACHA20-POLY1305',
  TLS_RSA_WITH_AES_128_GCM_SHA256: 'AES128-GCM-SHA256',
  TLS_RSA_WITH_AES_256_GCM_SHA384: 'AES256-GCM-SHA384',
  TLS_RSA_WITH_AES_128_CBC_SHA: 'AES128-SHA',
  TLS_RSA_WITH_AES_256_CBC_SHA: 'AES256-SHA',
};
const BOOLEANS: Choices<boolean> = { true: true, false: false, yes: true, no: false };

/** Parses the versions, cipher suites and curves in the section `tls_server_config`. */
export function parseTlsProtocolOptions(
  settings: ReadonlyMap<string, YamlSetting>,
): SecureContextOptions {
  const max = settings.get('max_version');
  const [minVersion = 'TLSv1.2'] = parseChoices(
    settings.get('min_version'),
    MIN_VERSIONS,
  );
  const [maxVersion = 'TLSv1.3'] = parseChoices(max, MAX_VERSIONS);
  const [honorCipherOrder = true] = parseChoices(
    settings.get('prefer_server_cipher_suites'),
    BOOLEANS,
  );
  const ciphers = parseChoices(settings.get('cipher_suites'), CIPHER_SUITES);
  const curves = parseChoices(settings.get('curve_preferences'), CURVES);
  // In OpenSSL, only the names of TLS 1.3 start with TLS_.
  const needsTls13 =
    minVersion === 'TLSv1.3' ||
    (ciphers.length > 0 && ciphers.every((name) => name.startsWith('TLS_')));
  if (max && needsTls13 && maxVersion !== 'TLSv1.3')
    throw max.error('write TLS13, because min_version or cipher_suites excludes TLS12');
  return {
    minVersion: needsTls13 ? 'TLSv1.3' : minVersion,
    maxVersion,
    honorCipherOrder,
    ...(ciphers.length > 0 && { ciphers: ciphers.join(':') }),
    ...(curves.length > 0 && { ecdhCurve: curves.join(':') }),
  };
}

/** Translates each name in a setting, and throws a ConfigError for an unknown one. */
export function parseChoices<Value>(
  setting: YamlSetting | undefined,
  choices: Choices<Value>,
): Value[] {
  if (setting === undefined) return [];
  const values = [setting.value ?? []].flat().map((name, index) => {
    if (Object.hasOwn(choices, name)) return choices[name] as Value;
    const subject = Array.isArray(setting.value) ? `entry ${index + 1}` : 'the value';
    throw setting.error(
      `${subject} is not supported. Write one of ${Object.keys(choices).join(', ')}`,
    );
  });
  return [...new Set(values)];
}
