import { afterEach, expect, onTestFinished, test, vi } from 'vitest';
import { ReconnectingIpcConnection } from '../../exporter/corosync/connection.ts';
import { CorosyncError, CsError } from '../../src/index.ts';

afterEach(() => vi.useRealTimers());

/** Creates a connection whose dispatch call returns this code and two queued events. */
function createConnection(dispatchCode: number) {
  const handled: string[] = [];
  const queued = ['first', 'second'];
  const native = {
    dispatch: vi.fn(() => ({ code: dispatchCode, events: queued.splice(0) })),
    close: vi.fn(async () => CsError.CS_OK),
    fdGet: () => 0,
    endDispatch: () => {},
  };
  const connection = new ReconnectingIpcConnection<typeof native, string>('cpg', {
    connect: async () => ({ ...native }),
    handle: (event) => handled.push(event),
  });
  return { connection, native, handled };
}

const failWith = (code: number) => async () => {
  throw new CorosyncError('cpg_mcast_joined', code);
};

test('a call that finds the connection dead is followed by one last dispatch', async () => {
  const { connection, native, handled } = createConnection(CsError.CS_ERR_LIBRARY);
  expect(await connection.use(failWith(CsError.CS_ERR_LIBRARY))).toBeUndefined();
  connection.drain();
  expect(handled).toEqual(['first', 'second']);
  expect(connection.stats).toEqual({
    connected: false,
    connects: 1,
    dispatches: 1,
    dispatchErrors: { CS_ERR_LIBRARY: 1 },
    callErrors: { cpg_mcast_joined: { CS_ERR_LIBRARY: 1 } },
  });
  expect(native.close).toHaveBeenCalledOnce();
});

test('no dispatch error is counted if the last dispatch succeeds', async () => {
  const { connection, handled } = createConnection(CsError.CS_OK);
  await connection.use(failWith(CsError.CS_ERR_LIBRARY));
  expect(handled).toEqual(['first', 'second']);
  expect(connection.connected).toBe(false);
  expect(connection.stats.dispatchErrors).toEqual({});
});

test('a connection that a dispatch found dead during a call is counted and closed once', async () => {
  const { connection, native } = createConnection(CsError.CS_ERR_LIBRARY);
  await connection.use(() => {
    connection.drain();
    return failWith(CsError.CS_ERR_LIBRARY)();
  });
  expect(connection.stats.dispatchErrors).toEqual({ CS_ERR_LIBRARY: 1 });
  expect(native.close).toHaveBeenCalledOnce();
});

test('a temporary call error keeps the connection open and its events queued', async () => {
  const { connection, handled } = createConnection(CsError.CS_OK);
  await connection.use(failWith(CsError.CS_ERR_TRY_AGAIN));
  expect(connection.connected).toBe(true);
  expect(handled).toEqual([]);
});

/** Starts a call, and lets Corosync die during it. The call hangs until `release()`. */
async function hangCall({ connection }: ReturnType<typeof createConnection>) {
  let release = () => {};
  const result = connection.use(
    () => new Promise<void>((resolve) => (release = resolve)),
  );
  await vi.advanceTimersByTimeAsync(1_000);
  connection.drain();
  onTestFinished(() => release());
  return { result, release };
}

test('a call that hangs after Corosync has died is abandoned, and the next one reconnects', async () => {
  vi.useFakeTimers();
  const cpg = createConnection(CsError.CS_ERR_LIBRARY);
  const { result, release } = await hangCall(cpg);
  const next = cpg.connection.use(async () => 'next');
  await vi.advanceTimersByTimeAsync(6_000);
  expect([await result, await next]).toEqual([undefined, 'next']);
  expect(cpg.native.close).not.toHaveBeenCalled();
  release();
  await vi.advanceTimersByTimeAsync(0);
  expect(cpg.native.close).toHaveBeenCalledOnce();
  expect(cpg.connection.stats).toMatchObject({ connected: true, connects: 2 });
});

test('the process ends only when abandoned calls hold most of the thread pool', async () => {
  vi.useFakeTimers();
  vi.stubEnv('UV_THREADPOOL_SIZE', '8');
  const cpg = createConnection(CsError.CS_ERR_LIBRARY);
  for (const returnsLater of [true, false, true, false, false, false]) {
    const { release } = await hangCall(cpg);
    await vi.advanceTimersByTimeAsync(6_000);
    if (returnsLater) release();
  }
  await hangCall(cpg);
  await expect(vi.advanceTimersByTimeAsync(6_000)).rejects.toThrow('5 of 8 threads');
});
