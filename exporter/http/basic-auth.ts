import { createHmac, randomBytes } from 'node:crypto';
import type { RequestHandler } from 'express';
import { isPasswordOf } from '../../src/crypt.ts';

/** The most password checks that can be queued. Further requests get status 503. */
const MAX_QUEUE_LENGTH = 10;

/**
 * Creates middleware that requires HTTP basic authentication. Prometheus sends the password
 * with every scrape, so accepted credentials are cached instead of being hashed again.
 */
export function requireBasicAuth(users: ReadonlyMap<string, string>): RequestHandler {
  const key = randomBytes(32);
  /** The HMAC of the last accepted credentials, by user name. */
  const accepted = new Map<string, string>();
  // An unknown user is checked against this hash, so that timing does not reveal user names.
  const [decoyHash = ''] = users.values();
  // Hashes run one at a time, so that wrong passwords cannot occupy the whole thread pool.
  let queue: Promise<unknown> = Promise.resolve();
  let queueLength = 0;

  return async ({ headers, socket }, response, next) => {
    const [, encoded = ''] = /^Basic +(\S+)$/i.exec(headers.authorization ?? '') ?? [];
    const text = Buffer.from(encoded, 'base64').toString();
    const [, user = '', password = ''] = /^([^:]*):(.*)$/s.exec(text) ?? [];
    const digest = createHmac('sha256', key).update(encoded).digest('hex');
    if (encoded && accepted.get(user) !== digest) {
      if (queueLength >= MAX_QUEUE_LENGTH)
        return void response.status(503).send('Too many passwords to check\n');
      const hash = users.get(user);
      const check = queue.then(
        () => !socket.destroyed && isPasswordOf(hash ?? decoyHash, password),
      );
      queueLength += 1;
      queue = check.catch(() => {}).finally(() => (queueLength -= 1));
      if ((await check) && hash) accepted.set(user, digest);
    }
    if (encoded && accepted.get(user) === digest) return next();
    response.set('WWW-Authenticate', 'Basic realm="corosync-exporter"');
    response.status(401).send('Unauthorized\n');
  };
}
