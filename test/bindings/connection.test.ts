import { getEventListeners } from 'node:events';
import { closeSync } from 'node:fs';
import { setImmediate } from 'node:timers/promises';
import { afterAll, beforeEach, describe, expect, test, vi } from 'vitest';
import {
  Cmap,
  Cpg,
  type CpgEvent,
  CsError,
  DispatchMode,
  Quorum,
  Votequorum,
} from '../../src/index.ts';
import { type FakeHandle, libraries } from './fake-libraries.ts';

vi.mock('koffi', async (importOriginal) => {
  const { default: koffi } = await importOriginal<typeof import('koffi')>();
  const { createFakeKoffi } = await import('./fake-libraries.ts');
  return { default: createFakeKoffi(koffi) };
});

const { CS_OK, CS_ERR_LIBRARY, CS_ERR_TRY_AGAIN, CS_ERR_NO_SECTIONS } = CsError;
const {
  CS_DISPATCH_ONE,
  CS_DISPATCH_ALL,
  CS_DISPATCH_BLOCKING,
  CS_DISPATCH_ONE_NONBLOCKING,
} = DispatchMode;
const GROUP = { length: 5, value: Buffer.from('crmd\0 and the rest of the array') };

let cpg: Cpg;
let handle: FakeHandle;
beforeEach(async () => {
  libraries.responses = {};
  cpg = await Cpg.connect();
  handle = getLatestHandle();
  await cpg.join('test');
  libraries.calls.length = 0;
});
afterAll(() => {
  for (const { fd } of libraries.handles.values()) closeSync(fd);
});

function getLatestHandle(): FakeHandle {
  return libraries.handles.get(libraries.handles.size) as FakeHandle;
}

function deliver(...texts: string[]): void {
  for (const text of texts)
    handle.push('cpg_deliver_fn', GROUP, 1, 2, Buffer.from(text), text.length);
}

const getText = (event: CpgEvent): string =>
  event.kind === 'deliver' ? `${Buffer.from(event.message)}` : event.kind;

/** Resolves when a dispatch that has just started waits in poll(2). */
async function passTurns(): Promise<void> {
  for (let turn = 0; turn < 5; turn += 1) await setImmediate();
}

/** Resolves to whether a promise settles without the timeout of poll(2), which is 1 s. */
async function settlesAtOnce(promise: Promise<unknown>): Promise<boolean> {
  const startedAt = performance.now();
  await Promise.allSettled([promise]);
  return performance.now() - startedAt < 900;
}

function recordMessages(): string[] {
  const sent: string[] = [];
  libraries.responses.cpg_mcast_joined = (_, [{ iov_base, iov_len }]) => {
    const text = `${Buffer.from(iov_base.subarray(0, iov_len))}`;
    if (text === 'refused') return CS_ERR_TRY_AGAIN;
    sent.push(text);
    return CS_OK;
  };
  return sent;
}

describe('the dispatch modes', () => {
  test('the modes that never wait return one or all of the pending events', () => {
    deliver('a', 'b', 'c');
    const [ONE, ALL] = [CS_DISPATCH_ONE_NONBLOCKING, CS_DISPATCH_ALL];
    const results = [ONE, ALL, ALL, ONE, CS_DISPATCH_ONE as never].map((mode) =>
      cpg.dispatch(mode),
    );
    expect(results.map(({ code, events }) => [code, ...events.map(getText)])).toEqual([
      [CS_OK, 'a'],
      [CS_OK, 'b', 'c'],
      [CS_OK],
      [CS_ERR_TRY_AGAIN],
      [CsError.CS_ERR_INVALID_PARAM],
    ]);
  });

  test('a mode that never waits is invalid for dispatchWaiting()', async () => {
    deliver('a');
    expect(await cpg.dispatchWaiting(CS_DISPATCH_ALL as never)).toEqual({
      code: CsError.CS_ERR_INVALID_PARAM,
      events: [],
    });
  });

  test('an event that cannot be decoded is an error, and not just missing', () => {
    handle.push('cpg_deliver_fn', undefined);
    expect(() => cpg.dispatch(CS_DISPATCH_ALL)).toThrow(TypeError);
    expect(cpg.dispatch(CS_DISPATCH_ALL).code).toBe(CS_OK);
  });

  test('CS_DISPATCH_ONE waits for one event, and returns none for a fragment', async () => {
    const first = cpg.dispatchWaiting(CS_DISPATCH_ONE);
    await passTurns();
    deliver('a');
    handle.push();
    deliver('b');
    expect((await first).events.map(getText)).toEqual(['a']);
    expect(await cpg.dispatchWaiting(CS_DISPATCH_ONE)).toEqual({
      code: CS_OK,
      events: [],
    });
    expect(handle.pending).toHaveLength(1);
  });

  test('CS_DISPATCH_BLOCKING delivers events until the connection ends', async () => {
    const texts: string[] = [];
    const ended = cpg.dispatchWaiting(CS_DISPATCH_BLOCKING, (event) => {
      texts.push(getText(event));
      if (texts.length === 2) void passTurns().then(() => deliver('c'));
      if (texts.length === 3) handle.end();
    });
    deliver('a', 'b');
    expect(() => cpg.dispatch(CS_DISPATCH_ALL)).toThrow('already waiting');
    await expect(cpg.events().next()).rejects.toThrow('already waiting');
    expect(await ended).toEqual({ code: CS_ERR_LIBRARY, events: [] });
    expect(texts).toEqual(['a', 'b', 'c']);
  });

  test('a flood of events neither starves the event loop nor waits for it each time', async () => {
    deliver(...Array(640).fill('a'));
    const ended = cpg.dispatchWaiting(CS_DISPATCH_BLOCKING, () => {});
    let turns = 0;
    for (; handle.pending.length > 0 && turns < 100; turns += 1) await setImmediate();
    expect(turns).toBe(10);
    await Promise.all([cpg.close(), ended]);
  });

  test.each([
    [CS_DISPATCH_ONE, CS_OK],
    [CS_DISPATCH_BLOCKING, CS_ERR_LIBRARY],
  ] as const)(
    'a listener that throws in mode %i rejects the dispatch, and the next returns %i',
    async (mode, code) => {
      deliver('a');
      const ended = cpg.dispatchWaiting(mode, () => {
        throw new Error('not now');
      });
      await expect(ended).rejects.toThrow('not now');
      expect(cpg.dispatch(CS_DISPATCH_ALL).code).toBe(code);
    },
  );
});

describe('events()', () => {
  test('takes no event before the loop asks, and leaving the loop loses none', async () => {
    handle.push();
    deliver('a', 'b', 'c');
    for await (const event of cpg.events()) {
      await passTurns();
      expect([getText(event), handle.pending.length]).toEqual(['a', 2]);
      break;
    }
    expect(cpg.dispatch(CS_DISPATCH_ALL).events.map(getText)).toEqual(['b', 'c']);
  });

  test('throws if Corosync dies', async () => {
    const next = cpg.events().next();
    handle.end();
    await expect(next).rejects.toMatchObject({
      call: 'cpg_dispatch',
      code: CS_ERR_LIBRARY,
    });
  });
});

describe.each([
  [
    'CS_DISPATCH_ONE',
    (signal?: AbortSignal) =>
      cpg.dispatchWaiting(CS_DISPATCH_ONE, undefined, { signal }),
    { code: CS_ERR_LIBRARY },
  ],
  [
    'CS_DISPATCH_BLOCKING',
    (signal?: AbortSignal) =>
      cpg.dispatchWaiting(CS_DISPATCH_BLOCKING, () => {}, { signal }),
    { code: CS_ERR_LIBRARY },
  ],
  ['events()', (signal?: AbortSignal) => cpg.events({ signal }).next(), { done: true }],
])('a wait in %s', (_, wait, closed) => {
  test('ends at an abort, which keeps the connection and its events', async () => {
    const controller = new AbortController();
    const waiting = wait(controller.signal);
    await passTurns();
    controller.abort('enough');
    expect(await settlesAtOnce(waiting)).toBe(true);
    await expect(waiting).rejects.toBe('enough');
    expect(getEventListeners(controller.signal, 'abort')).toEqual([]);
    deliver('a');
    await expect(wait(controller.signal)).rejects.toBe('enough');
    expect(cpg.dispatch(CS_DISPATCH_ALL).events.map(getText)).toEqual(['a']);
  });

  test('ends at close(), which loses none of the earlier messages', async () => {
    const sent = recordMessages();
    const waiting = wait();
    await passTurns();
    const results = Promise.all([
      cpg.mcastJoined('a'),
      cpg.mcastJoined('b'),
      cpg.close(),
    ]);
    expect(await settlesAtOnce(waiting)).toBe(true);
    expect(await waiting).toMatchObject(closed);
    expect(await results).toEqual([undefined, undefined, CS_OK]);
    expect(sent).toEqual(['a', 'b']);
  });
});

test('a signal that two connections share ends the wait of one after the other had an event', async () => {
  const controller = new AbortController();
  const { signal } = controller;
  const idle = (await Cpg.connect()).events({ signal }).next();
  const active = cpg.events({ signal }).next();
  await passTurns();
  deliver('a');
  await active;
  await passTurns();
  controller.abort();
  expect(await settlesAtOnce(idle)).toBe(true);
});

describe('the order of calls', () => {
  test('each service starts a call only when the one before it has returned', async () => {
    const cpgHandle = libraries.handles.size;
    const [quorum, votequorum, cmap] = [
      await Quorum.connect(),
      await Votequorum.connect(),
      await Cmap.connect(),
    ];
    libraries.responses = {
      cmap_iter_init: (_, out) => void out.fill(1),
      cmap_iter_next: () => CS_ERR_NO_SECTIONS,
      cpg_iteration_initialize: (_type, _group, out) => void out.fill(cpgHandle),
      cpg_iteration_next: () => CS_ERR_NO_SECTIONS,
    };
    const services: Record<string, () => Promise<unknown>[]> = {
      'quorum_: getquorate trackstart trackstop finalize': () => [
        quorum.getquorate(),
        quorum.trackstart(1),
        quorum.trackstop(),
        quorum.close(),
      ],
      'votequorum_: getinfo getinfo finalize': () => [
        votequorum.getinfo(1),
        votequorum.getinfo(2),
        votequorum.close(),
      ],
      'cmap_: get get get iter_init iter_next iter_finalize track_add finalize': () => [
        cmap.get('a'),
        cmap.getMany(['b', 'c']),
        cmap.keys('d'),
        cmap.track('e', 1),
        cmap.close(),
      ],
      'cpg_: local_get join iteration_initialize iteration_next iteration_finalize membership_get mcast_joined leave finalize':
        () => [
          cpg.localGet(),
          cpg.join('test'),
          cpg.iterate(1),
          cpg.membershipGet('test'),
          cpg.mcastJoined('a'),
          cpg.leave('test'),
          cpg.close(),
        ],
    };
    for (const [expected, start] of Object.entries(services)) {
      const [prefix, names = ''] = expected.split(': ');
      libraries.calls.length = 0;
      const results = start();
      expect(libraries.calls).toHaveLength(1);
      await Promise.all(results);
      expect(libraries.calls).toEqual(names.split(' ').map((name) => prefix + name));
    }
  });

  test('cmap connections are finalized one at a time', async () => {
    const maps = [await Cmap.connect(), await Cmap.connect()];
    libraries.calls.length = 0;
    const codes = Promise.all(maps.map((map) => map.close()));
    expect(libraries.calls).toEqual(['cmap_finalize']);
    expect(await codes).toEqual([CS_OK, CS_OK]);
    expect(libraries.calls).toEqual(['cmap_finalize', 'cmap_finalize']);
  });

  test('concurrent get() calls return the values of their own keys', async () => {
    const cmap = await Cmap.connect();
    libraries.responses.cmap_get = async (key, value, length, type) => {
      [length[0], type[0]] = [BigInt(value.write(`${key}\0`)), 11];
      await setImmediate();
    };
    const keys = ['b', 'c'];
    const values = Promise.all([cmap.get('a'), cmap.getMany(keys), cmap.get('d')]);
    keys.length = 0;
    expect(await values).toEqual(['a', ['b', 'c'], 'd']);
  });

  test('a call that fails does not affect the next, and one that hangs no other connection', async () => {
    const sent = recordMessages();
    libraries.responses.cpg_local_get = () => new Promise(() => {});
    void (await Cpg.connect()).localGet();
    const results = ['a', 'refused', 'b'].map((text) => cpg.mcastJoined(text));
    await expect(results[1]).rejects.toMatchObject({ code: CS_ERR_TRY_AGAIN });
    await results[2];
    expect(sent).toEqual(['a', 'b']);
  });

  test('endDispatch() does not wait for the earlier calls, and makes them fail', async () => {
    const calls = Promise.allSettled([cpg.localGet(), cpg.mcastJoined('a')]);
    const closed = cpg.close();
    cpg.endDispatch();
    expect(await calls).toMatchObject(
      Array(2).fill({ reason: { code: CS_ERR_LIBRARY } }),
    );
    expect(await closed).toBe(CS_ERR_LIBRARY);
  });
});

describe('mcastJoined()', () => {
  test('sends the bytes that a message had at the time of the call', async () => {
    const sent = recordMessages();
    const bytes = new TextEncoder().encode('abcd');
    const messages = [
      'grüß',
      bytes.subarray(1, 3),
      Buffer.from(bytes.buffer, 2),
      new Uint16Array(bytes.buffer),
      bytes.buffer,
    ];
    const results = messages.map((message) => cpg.mcastJoined(message as Uint8Array));
    bytes.fill(0);
    await Promise.all(results);
    expect(sent).toEqual(['grüß', 'bc', 'cd', 'abcd', 'abcd']);
  });

  test.each([[7], [[1, 2]], [{}], [undefined]])('refuses %j', async (message) => {
    await expect(cpg.mcastJoined(message as never)).rejects.toThrow(TypeError);
  });

  test('fails outside a group, where Corosync would discard the message', async () => {
    const sent = recordMessages();
    const other = await Cpg.connect();
    const results = await Promise.allSettled([
      other.mcastJoined('before'),
      other.join('test'),
      other.mcastJoined('inside'),
      other.leave('test'),
      other.mcastJoined('after'),
    ]);
    const refused = { reason: { code: CsError.CS_ERR_NOT_EXIST } };
    expect(results).toMatchObject([refused, {}, {}, {}, refused]);
    expect(sent).toEqual(['inside']);
  });
});

describe('closing', () => {
  test.each([
    ['close()', () => cpg.close(), 'cpg_local_get'],
    ['`await using`', () => cpg[Symbol.asyncDispose](), 'cpg_leave'],
  ])(
    '%s disconnects only after a full buffer has been read',
    async (_, close, call) => {
      await cpg.mcastJoined('a');
      const codes = [CS_ERR_TRY_AGAIN, CS_ERR_TRY_AGAIN];
      libraries.responses[call] = () => codes.pop();
      await close();
      expect(libraries.calls.slice(1)).toEqual([call, call, call, 'cpg_finalize']);
    },
  );

  test('a second close() waits for the first, and a closed connection has a bad handle', async () => {
    void cpg.close();
    expect(await cpg.close()).toBe(CS_OK);
    expect(libraries.calls).toEqual(['cpg_finalize']);
    const code = CsError.CS_ERR_BAD_HANDLE;
    expect(handle.code).toBe(code);
    await expect(cpg.mcastJoined('a')).rejects.toMatchObject({ code });
    expect(await cpg.dispatchWaiting(CS_DISPATCH_ONE)).toEqual({ code, events: [] });
    expect(() => cpg.contextGet()).toThrow('CS_ERR_BAD_HANDLE');
  });

  test.each(['runs', 'has died'])(
    '`await using` leaves the group and closes, if Corosync %s',
    async (state) => {
      if (state === 'has died') handle.end();
      {
        await using _votequorum = await Votequorum.connect();
        await using _cpg = cpg;
        libraries.calls.length = 0;
      }
      expect(libraries.calls).toEqual([
        'cpg_leave',
        'cpg_finalize',
        'votequorum_finalize',
      ]);
    },
  );
});

describe('decoding', () => {
  test.each([
    [1, Int8Array.of(-128), -128],
    [2, Uint8Array.of(255), 255],
    [3, Int16Array.of(-32_768), -32_768],
    [4, Uint16Array.of(65_535), 65_535],
    [5, Int32Array.of(-(2 ** 31)), -(2 ** 31)],
    [6, Uint32Array.of(2 ** 32 - 1), 2 ** 32 - 1],
    [7, BigInt64Array.of(-(2n ** 63n)), -(2n ** 63n)],
    [8, BigUint64Array.of(2n ** 64n - 1n), 2n ** 64n - 1n],
    [9, Float32Array.of(-1.5), -1.5],
    [10, Float64Array.of(0.1), 0.1],
    [11, new TextEncoder().encode('grüß\0'), 'grüß'],
    [12, Uint8Array.of(1, 0, 2), Uint8Array.of(1, 0, 2)],
  ])(
    'a cmap value of type %i is the same in get() and in an event',
    async (type, { buffer }, value) => {
      const data = Buffer.from(buffer);
      const cmap = await Cmap.connect();
      const map = getLatestHandle();
      libraries.responses = {
        cmap_get: (_key, into, length, types) => {
          [length[0], types[0]] = [BigInt(data.copy(into)), type];
        },
        cmap_track_add: (key, _type, notify) => {
          map.callbacks.notify = notify;
          for (const change of [4, 2, 1])
            map.push('notify', 0, change, key, { type, len: data.length, data });
        },
      };
      expect(await cmap.get('key')).toEqual(value);
      await cmap.track('key', 7);
      expect(cmap.dispatch(CS_DISPATCH_ALL).events).toEqual([
        { kind: 'cmap', key: 'key', change: 'add', value },
        { kind: 'cmap', key: 'key', change: 'modify', value },
        { kind: 'cmap', key: 'key', change: 'delete', value: undefined },
      ]);
    },
  );

  /** A list of integers, as a count and a pointer. */
  const list = (...words: number[]) => [words.length, Uint32Array.from(words)];
  const ring = { nodeid: 1, seq: 8 };
  const ringId = { nodeid: 1, seq: 8n };

  test('quorum events have their ring and their lists of nodes', async () => {
    const quorum = await Quorum.connect();
    getLatestHandle().push(
      'nodelist_notify_fn',
      ring,
      ...list(1, 2),
      ...list(2),
      ...list(3),
    );
    getLatestHandle().push('quorum_notify_fn', 1, ring, ...list(1, 2));
    const old = await Quorum.connect({ model: 0 });
    getLatestHandle().push('quorum_notify_fn', 0, 8, 0, null);
    expect(
      [quorum, old].flatMap((each) => each.dispatch(CS_DISPATCH_ALL).events),
    ).toEqual([
      { kind: 'nodelist', ringId, members: [1, 2], joined: [2], left: [3] },
      { kind: 'quorum', ringId, members: [1, 2], quorate: true },
      { kind: 'quorum', ringId: { seq: 8n }, members: [], quorate: false },
    ]);
  });

  test('CPG events have their group, their sender and their lists of processes', () => {
    const addresses = [
      [1, 10, 0],
      [2, 20, 5],
      [3, 30, 1],
    ];
    deliver('a');
    handle.push(
      'cpg_confchg_fn',
      GROUP,
      ...addresses.flatMap((words) => [Uint32Array.from(words), 1]),
    );
    handle.push('cpg_totem_confchg_fn', ring, ...list(1, 3));
    expect(cpg.dispatch(CS_DISPATCH_ALL).events).toEqual([
      {
        kind: 'deliver',
        group: 'crmd\0',
        nodeid: 1,
        pid: 2,
        message: Uint8Array.of(97),
      },
      {
        kind: 'confchg',
        group: 'crmd\0',
        members: [{ nodeid: 1, pid: 10, reason: 0 }],
        left: [{ nodeid: 2, pid: 20, reason: 5 }],
        joined: [{ nodeid: 3, pid: 30, reason: 1 }],
      },
      { kind: 'totem_confchg', ringId, members: [1, 3] },
    ]);
  });
});
