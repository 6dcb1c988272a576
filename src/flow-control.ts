import { constants } from 'node:os';
import koffi from 'koffi';
import { CorosyncError } from './cs-error.ts';
import { lazily, type Pointer } from './ffi.ts';
import { loadCorosyncLibrary, sonames } from './library.ts';
import { structs } from './structs.ts';

/** The service that every release of corosync loads, with or without a quorum provider. */
const SERVICE = 'quorum';
/** The size of the connection's buffers, which stay empty. */
const BUFFER_BYTES = 8192;
/** QB_IPCS_RATE_OFF_2, the level at which corosync stops taking requests. */
const HOLDING_LEVEL = 2;
/** A request that no buffer can hold. libqb looks only at its length. */
const OVERSIZED_REQUEST = [{ iov_base: null, iov_len: 2 ** 30 }];

/**
 * Shows whether corosync holds back requests, as it does during a membership change. It is
 * a libqb connection on which nothing is ever sent, so it works with every release.
 */
export class FlowControl {
  #connection: Pointer | undefined;

  private constructor(connection: Pointer) {
    this.#connection = connection;
  }

  static connect(): Promise<FlowControl> {
    const { connect, setMaxLevel, toCsError } = native();
    return new Promise((resolve, reject) => {
      connect.async(SERVICE, BUFFER_BYTES, (error: unknown, opened: Pointer | null) => {
        if (error) return reject(error);
        if (opened === null)
          return reject(
            new CorosyncError('qb_ipcc_connect', toCsError(-koffi.errno())),
          );
        setMaxLevel(opened, HOLDING_LEVEL);
        resolve(new FlowControl(opened));
      });
    });
  }

  /**
   * Whether a request to any service but votequorum would wait now. It reads a flag in shared
   * memory, and never waits itself. Corosync sets the flag only on connections that exist
   * when a change begins, and leaves it set if it dies.
   */
  get isHoldingRequests(): boolean {
    if (this.#connection === undefined) return false;
    // libqb has no getter for the flag. But it tests the flag (EAGAIN) before the size of a
    // request (EMSGSIZE), and sends nothing in either case.
    const result = native().request(this.#connection, OVERSIZED_REQUEST, 1, null, 0, 0);
    return result === -constants.errno.EAGAIN;
  }

  /** Frees the connection, also if corosync has ended it. It sends no request. */
  close(): void {
    if (this.#connection !== undefined) native().disconnect(this.#connection);
    this.#connection = undefined;
  }

  /** Closes the connection at the end of the scope of `await using`. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.close();
  }
}

const native = lazily(() => {
  // dlsym(3) also searches the dependencies, so this is the libqb that libquorum uses.
  const library = loadCorosyncLibrary(sonames.quorum);
  structs();
  return {
    connect: library.func('void *qb_ipcc_connect(const char *name, size_t max_size)'),
    setMaxLevel: library.func('int qb_ipcc_fc_enable_max_set(void *c, uint32_t max)'),
    request: library.func(
      'intptr_t qb_ipcc_sendv_recv(void *c, iovec *iov, uint32_t iov_len, void *msg, size_t msg_len, int32_t timeout)',
    ),
    disconnect: library.func('void qb_ipcc_disconnect(void *c)'),
    toCsError: library.func('int qb_to_cs_error(int result)'),
  };
});
