import { existsSync } from 'node:fs';
import { basename, dirname, resolve } from 'node:path';

// A typo can move a private key, a hash or a password into any key or value of web.yml, and
// errors end up in the journal and in bug reports. So they repeat only what reads like a name.

const REDACTED = '***';
/** The characters of a name or a path. `$` can start a variable, but `$2` starts a hash. */
const NAME = /^(?:[\w./\\~@*%{}-]|\P{ASCII}|\$(?!\d)){0,255}$/u;
/** Matches `node1`, `TLSv1` and `myRootCA`, but not the random letter case of Base64. */
const WORD =
  /^(?=.{1,30}$)(?:[a-z\d]+|[A-Z]+v?\d*|[A-Z]?[a-z]{2,}(?:[A-Z][a-z]{2,})*(?:CA|IP|SSL|TLS|URL)?\d*)$/;
/** Matches the ID of a health check, which can be longer than a word. */
const CHECK_ID = /^(?:Corosync|Pacemaker|Proxmox|Drbd|Sbd)(?:[A-Z][a-z]+)+$/;
/** Matches the names of Go's cipher suites and curves, and the path of a PEM or YAML file. */
const TLS_NAME =
  /^(?:(?:TLS_|Curve|X25519)\w{1,45}|(?:[\w.+-]{0,30}\/){0,8}[\w.+-]{1,30}\.(?:pem|crt|key|ya?ml))$/;

/**
 * Returns what an error may repeat of a text: the name or path that it starts with, if any.
 * The rest can be the value of a mistyped line, as in `user:password`.
 */
export function redactText(text: string): string {
  if (TLS_NAME.test(text)) return text;
  const [, name = '', separator] = /^([^\s:]*)([\s:])?/.exec(text) ?? [];
  const words = name.match(/[a-z\d]+/gi) ?? [];
  const hasOnlyWords = words.every((word) => WORD.test(word) || CHECK_ID.test(word));
  if (!NAME.test(name) || !hasOnlyWords) return REDACTED;
  return separator ? `${name}${separator}${REDACTED}` : name;
}

/** Hides the credentials in each `https://user:password@host` or `user:password@host` of a text. */
export function redactUrls(text: string): string {
  // The last @ counts, because a password can contain one.
  return text.replace(/:\S+/g, (rest) =>
    rest.replace(/^(:\/\/|:).+@/, `$1${REDACTED}@`),
  );
}

/** Joins nested YAML keys with dots, up to the first one that an error may not repeat. */
export function redactKey(names: readonly string[]): string {
  const key = names.join('.');
  // A user cannot be told from a password.
  if (key.startsWith('basic_auth_users.')) return `basic_auth_users.${REDACTED}`;
  // These sections of exporter.yml have sentences and the names of resources as keys.
  if (/^(checks|problems)\./.test(key)) return key;
  const redacted = names.map(redactText);
  const last = redacted.findIndex((name) => name.endsWith(REDACTED));
  return (last < 0 ? redacted : redacted.slice(0, last + 1)).join('.');
}

/** Resolves a path for an error. A file or directory that exists is no secret, whatever its name. */
export function redactPath(directory: string, text: string): string {
  const path = resolve(directory, text);
  if (existsSync(path)) return path;
  if (existsSync(dirname(path)))
    return resolve(dirname(path), redactText(basename(path)));
  const redacted = redactText(text);
  return redacted === REDACTED ? REDACTED : resolve(directory, redacted);
}
