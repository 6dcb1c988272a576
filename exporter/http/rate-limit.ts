import type { RequestHandler } from 'express';
import type { RateLimit } from '../config/web-config.ts';
import { TokenBucket } from '../util/token-bucket.ts';

/** Creates middleware that limits the requests of all clients with one token bucket. */
export function limitRequestRate({ intervalMs, burst }: RateLimit): RequestHandler {
  const bucket = new TokenBucket(burst, () => 60_000 / intervalMs);
  return (_, response, next) => {
    if (bucket.available < 1)
      return void response.status(429).send('Too many requests\n');
    bucket.spend();
    next();
  };
}
