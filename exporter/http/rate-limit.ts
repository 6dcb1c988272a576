import type { RequestHandler } from 'express';
import type { RateLimit } from '../config/web-config.ts';

/** Creates middleware that limits the requests of all clients with one token bucket. */
export function limitRequestRate({ intervalMs, burst }: RateLimit): RequestHandler {
  let tokens = burst;
  let refilledAtMs = performance.now();
  return (_, response, next) => {
    const nowMs = performance.now();
    tokens = Math.min(burst, tokens + (nowMs - refilledAtMs) / intervalMs);
    refilledAtMs = nowMs;
    if (tokens < 1) return void response.status(429).send('Too many requests\n');
    tokens -= 1;
    next();
  };
}
