import {
  Callbacks,
  Connection,
  callsOf,
  type Handle,
  openHandle,
} from './connection.ts';
import { bind, lazily, type Out, type Wide } from './ffi.ts';
import { loadCorosyncLibrary, sonames } from './library.ts';
import { structs } from './structs.ts';
import type { VotequorumInfo } from './types.ts';

/**
 * votequorum_callbacks_t without callbacks. Corosync after 3.1.10 reads it without a
 * check for NULL.
 */
const noCallbacks = Buffer.alloc(24);

/**
 * A connection to corosync's votequorum service. Its changes arrive as events of
 * Quorum.
 */
export class Votequorum extends Connection<never> {
  /** CS_ERR_LIBRARY also means that votequorum is not the quorum provider. */
  static async connect(): Promise<Votequorum> {
    const { calls, initialize } = native();
    const callbacks = new Callbacks<never>();
    return new Votequorum(
      calls,
      await openHandle(calls, callbacks, (out) => initialize(out, noCallbacks)),
      callbacks,
    );
  }

  /**
   * The votes and state of a node; 0 is the local node. Corosync answers this call even
   * while it agrees on a new membership. CS_ERR_NOT_EXIST: corosync has not seen that
   * node since it started.
   */
  async getinfo(nodeid: number): Promise<VotequorumInfo> {
    const info: Out<VotequorumInfo> = [null];
    await this.queue.run(() => native().getinfo(this.handle, nodeid, info));
    return info[0] as VotequorumInfo;
  }
}

// votequorum.h

const native = lazily(() => {
  const library = loadCorosyncLibrary(sonames.votequorum);
  structs();
  return {
    calls: callsOf(library, 'votequorum'),
    initialize: bind<[Out<Wide>, Buffer]>(
      library,
      'votequorum_initialize(_Out_ uint64_t *handle, void *callbacks)',
    ),
    getinfo: bind<[Handle, number, Out<VotequorumInfo>]>(
      library,
      'votequorum_getinfo(uint64_t handle, unsigned int nodeid, _Out_ votequorum_info *info)',
    ),
  };
});
