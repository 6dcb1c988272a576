import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { type Arbitrary, array, constantFrom, nat, oneof, tuple } from 'fast-check';

const CERTIFICATE_FILE = resolve('test/http/certificates/server.pem');
const KEY = readFileSync('test/http/certificates/server.key', 'utf8').trim();
const KEY_LINES = KEY.split('\n').slice(1, -1);
const HASH = '$2y$10$nbtoF12Nxwj5Ew.rubd05u9m76xKv1X590kPnzzH0sN7Pj1Yj9QZe';
const SECRETS = [KEY_LINES.join(''), btoa(KEY), HASH, btoa(HASH)].join('\0');
/** A shorter part of a key can be in a message by chance. */
const PART_LENGTH = 6;

/** Lists the parts of the key and of the hash that a text contains. */
export const findSecretParts = (text: string): string[] =>
  Array.from({ length: text.length - PART_LENGTH + 1 }, (_, start) =>
    text.slice(start, start + PART_LENGTH),
  ).filter((part) => SECRETS.includes(part));

const keySetting = oneof(
  constantFrom('key', 'key_file'),
  constantFrom('key', 'keyfile', 'client_ca_file', 'min_version', 'cipher_suites'),
);
const keyText = constantFrom(
  `|\n${KEY.replace(/^/gm, '    ')}`,
  JSON.stringify(KEY),
  `|\n${KEY}`,
  `| ${KEY.replaceAll('\n', ' ')}`,
  KEY.replaceAll('\n', ' '),
  KEY_LINES.join(''),
  KEY_LINES.join('\n    '),
  `[${KEY_LINES.join(', ')}]`,
  btoa(KEY),
  HASH,
);
const hashText = constantFrom(HASH, `"${HASH}"`, `| ${HASH}`, `{${HASH}}`, btoa(HASH));
const colon = constantFrom(': ', ': ', ': ', ':', ' ', '=');

function formatSection(name: string, lines: string[], isFlow: boolean): string {
  return isFlow
    ? `${name}: {${lines.join(', ')}}\n`
    : `${name}:\n${lines.map((line) => `  ${line}\n`).join('')}`;
}

const flag = constantFrom(false, true);
const tlsSection = tuple(keySetting, colon, keyText, flag).map(
  ([setting, separator, text, isFlow]) =>
    formatSection(
      'tls_server_config',
      [
        `cert_file: ${CERTIFICATE_FILE}`,
        ...(setting.startsWith('key') ? [] : [`key: ${JSON.stringify(KEY)}`]),
        `${setting}${separator}${text}`,
      ],
      isFlow,
    ),
);
const userSection = tuple(
  constantFrom('basic_auth_users', 'basic_auth_users', 'users'),
  colon,
  hashText,
  flag,
).map(([name, separator, text, isFlow]) =>
  formatSection(name, [`prometheus${separator}${text}`], isFlow),
);

/** Deletes or inserts characters, at the edge of a word or anywhere. */
const typo = tuple(
  constantFrom(/(?<=\s)\S|[\s:]/g, /./g),
  nat(),
  nat(2),
  constantFrom('', ': ', ...' \t\n:,"\'\\|>{}[]!&*%-#'),
);

/** Generates the text of a web.yml with a key and a hash. Most texts have mistakes. */
export const mistypedWebConfig: Arbitrary<string> = tuple(
  tlsSection,
  userSection,
  flag,
  array(typo, { maxLength: 2 }),
).map(([tls, users, hasUsersFirst, typos]) =>
  typos.reduce(
    (text, [pattern, place, deletedCount, inserted]) => {
      const places = [...text.matchAll(pattern)];
      const index = places[place % places.length]?.index ?? 0;
      return text.slice(0, index) + inserted + text.slice(index + deletedCount);
    },
    hasUsersFirst ? users + tls : tls + users,
  ),
);
