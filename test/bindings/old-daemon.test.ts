import { expect, test, vi } from 'vitest';
import { Cmap, CmapMap, CsError, Quorum } from '../../src/index.ts';

// Current libraries with an older daemon, as in a container on an old host.
const daemon = vi.hoisted(() => ({ keys: [] as string[], alive: true }));

vi.mock('koffi', () => {
  const { CS_OK, CS_ERR_NOT_EXIST, CS_ERR_LIBRARY } = {
    CS_OK: 1,
    CS_ERR_NOT_EXIST: 12,
    CS_ERR_LIBRARY: 2,
  };
  const has = (key: string) => daemon.keys.includes(key);
  /**
   * Simulates how the daemon handles the requests of a call. An unknown request
   * crashes it.
   */
  const calls: Record<string, (...args: never[]) => number> = {
    cmap_initialize_map: () =>
      has('runtime.config.totem.knet_pmtud_interval') ? CS_OK : die(),
    quorum_model_initialize: () => (has('runtime.services.cfg.4.tx') ? CS_OK : die()),
    cmap_get: (_handle: never, key: string) => (has(key) ? CS_OK : CS_ERR_NOT_EXIST),
  };
  const die = () => {
    daemon.alive = false;
    return CS_ERR_LIBRARY;
  };
  const func = (prototype: string) => {
    const name = /(\w+)\(/.exec(prototype)?.[1] ?? prototype;
    const call = (...args: never[]) => {
      if (/initialize/.test(name)) (args as unknown[][])[0]?.splice(0, 1, 7);
      return daemon.alive ? (calls[name]?.(...args) ?? CS_OK) : CS_ERR_LIBRARY;
    };
    const async = (...args: unknown[]) => {
      const done = args.pop() as (error: unknown, code: number) => void;
      done(undefined, call(...(args as never[])));
    };
    return Object.assign(call, { info: { name }, async });
  };
  const nothing = () => ({});
  const koffi = {
    config: nothing,
    load: () => ({ func }),
    struct: nothing,
    array: nothing,
    pointer: nothing,
  };
  return {
    default: { ...koffi, proto: nothing, register: nothing, unregister: nothing },
  };
});

test.each([
  ['2.4', [], 0, false],
  ['3.0', ['runtime.config.totem.knet_pmtud_interval'], 0, true],
  [
    '3.1',
    ['runtime.config.totem.knet_pmtud_interval', 'runtime.services.cfg.4.tx'],
    1,
    true,
  ],
])('Corosync %s survives newer libraries', async (_, keys, model, hasStatistics) => {
  daemon.keys = keys;
  expect((await Quorum.connect()).model).toBe(model);
  const statistics = Cmap.connect(CmapMap.CMAP_MAP_STATS).then(
    () => true,
    ({ code }) => code !== CsError.CS_ERR_NOT_SUPPORTED,
  );
  expect(await statistics).toBe(hasStatistics);
  expect(daemon.alive).toBe(true);
});
