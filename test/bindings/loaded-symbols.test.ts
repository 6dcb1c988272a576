import { readdirSync } from 'node:fs';
import { expect, test, vi } from 'vitest';

const { symbols, loaders } = vi.hoisted(() => ({
  symbols: new Set<string>(),
  loaders: [] as (() => unknown)[],
}));

// These libraries have every symbol, and record those that are looked up.
vi.mock('koffi', () => {
  const lookUp = (declaration: string) => {
    const name = /(\w+)\s*\(/.exec(declaration)?.[1] ?? declaration;
    symbols.add(name);
    return Object.assign(() => 0, { info: { name } });
  };
  const load = () => ({ func: lookUp, symbol: lookUp });
  return {
    default: new Proxy({}, { get: (_, key) => (key === 'load' ? load : () => ({})) }),
  };
});

vi.mock('../../src/ffi.ts', async (importOriginal) => ({
  ...(await importOriginal<object>()),
  lazily: (load: () => unknown) => {
    loaders.push(load);
    return load;
  },
}));

const COMMON = 'initialize finalize dispatch fd_get context_get context_set';
const ALLOWED_BY_PREFIX = {
  quorum_: `${COMMON} model_initialize getquorate trackstart trackstop`,
  votequorum_: `${COMMON} getinfo`,
  cpg_: `${COMMON} model_initialize join leave mcast_joined membership_get local_get`,
  cpg_iteration_: 'initialize next finalize',
  cmap_: `${COMMON} initialize_map get iter_init iter_next iter_finalize track_add`,
  qb_: 'ipcc_connect ipcc_fc_enable_max_set ipcc_sendv_recv ipcc_disconnect to_cs_error',
  '': '_exit close connect crypt_r eventfd flock getpeername mallopt memcpy poll sendto shutdown socket',
};

test('the bindings load no function that modifies the cluster', async () => {
  for (const file of readdirSync('src').filter((name) => name.endsWith('.ts')))
    await import(`../../src/${file.slice(0, -3)}.ts`);
  for (const load of loaders) load();
  const allowed = Object.entries(ALLOWED_BY_PREFIX).flatMap(([prefix, names]) =>
    names.split(' ').map((name) => prefix + name),
  );
  expect([...symbols].sort()).toEqual(allowed.sort());
});
