import { createHmac, randomBytes } from 'node:crypto';
import type { RequestHandler } from 'express';
import { isPasswordOf } from '../../src/crypt.ts';

/** More passwords than this do not wait to be checked. */
const MAX_WAITING = 10;

/**
 * Lets in users by their password. Prometheus sends it with every scrape, so a password
 * that was right is not hashed again.
 */
export function basicAuth(users: ReadonlyMap<string, string>): RequestHandler {
  const key = randomBytes(32);
  /** What each user has sent when it was right. */
  const accepted = new Map<string, string>();
  // Checked for unknown users, so that they take as long as known ones.
  const [anyHash = ''] = users.values();
  // One hash at a time, or a flood of wrong passwords would take all threads.
  let idle: Promise<unknown> = Promise.resolve();
  let waiting = 0;

  return async ({ headers, socket }, response, next) => {
    const [, encoded = ''] = /^Basic +(\S+)$/i.exec(headers.authorization ?? '') ?? [];
    const text = Buffer.from(encoded, 'base64').toString();
    const [, user = '', password = ''] = /^([^:]*):(.*)$/s.exec(text) ?? [];
    const digest = createHmac('sha256', key).update(encoded).digest('hex');
    if (encoded && accepted.get(user) !== digest) {
      if (waiting >= MAX_WAITING)
        return void response.status(503).send('Too many passwords to check\n');
      const hash = users.get(user);
      const check = idle.then(
        () => !socket.destroyed && isPasswordOf(hash ?? anyHash, password),
      );
      waiting += 1;
      idle = check.catch(() => {}).finally(() => (waiting -= 1));
      if ((await check) && hash) accepted.set(user, digest);
    }
    if (encoded && accepted.get(user) === digest) return next();
    response.set('WWW-Authenticate', 'Basic realm="corosync-exporter"');
    response.status(401).send('Unauthorized\n');
  };
}
