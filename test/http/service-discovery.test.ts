import { expect, test } from 'vitest';
import { selectScrapeTargetHost } from '../../exporter/http/service-discovery.ts';

const host = (name: string) =>
  selectScrapeTargetHost({
    id: 3,
    name,
    votes: 1,
    links: [{ number: 0, address: '192.0.2.9' }],
  });

test.each(['n3', 'n3.example.org', 'knöten_3', '192.0.2.3'])(
  'the target of a node named %j is that name',
  (name) => {
    expect(host(name)).toBe(name);
  },
);

test.each(['n3 # comment', 'n3:1', 'n3/a', 'n3?', '00:11:22:33:44:55', 'a b', ''])(
  'the target of a node named %j is its address, because that is no host name',
  (name) => {
    expect(host(name)).toBe('192.0.2.9');
  },
);
