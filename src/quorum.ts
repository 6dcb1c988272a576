import koffi from 'koffi';
import { daemonKnows } from './cmap.ts';
import {
  Callbacks,
  Connection,
  callsOf,
  type Handle,
  openHandle,
  type ServiceCalls,
} from './connection.ts';
import {
  bind,
  hasFunction,
  lazily,
  type Out,
  type Pointer,
  type Prototype,
  type Wide,
} from './ffi.ts';
import { copyWords } from './libc.ts';
import { loadCorosyncLibrary, sonames } from './library.ts';
import { structs } from './structs.ts';
import type { QuorumEvent, RingId } from './types.ts';

const QUORUM_SET = 1;

/** A connection to corosync's quorum service: quorum_overview(3). */
export class Quorum extends Connection<QuorumEvent> {
  /**
   * 1: `quorum` and `nodelist` events. 0: only `quorum` events (corosync before 3.1.0).
   */
  readonly model: 0 | 1;
  /** Without a quorum provider corosync calls every node quorate. */
  readonly provider: boolean;

  private constructor(
    calls: ServiceCalls,
    handle: Handle,
    callbacks: Callbacks<QuorumEvent>,
    model: 0 | 1,
    provider: boolean,
  ) {
    super(calls, handle, callbacks);
    this.model = model;
    this.provider = provider;
  }

  /**
   * quorum_model_initialize(3), or quorum_initialize(3) if corosync or libquorum has no
   * models or `model` is 0.
   */
  static async connect({
    model = 1,
  }: {
    readonly model?: 0 | 1;
  } = {}): Promise<Quorum> {
    const { calls, modelInitialize, initialize, protos } = native();
    const hasModels =
      model === 1 &&
      modelInitialize !== undefined &&
      (await daemonKnows('quorum_model_initialize'));
    const callbacks = new Callbacks<QuorumEvent>();
    const type: Out<number> = [null];
    const handle = await openHandle(calls, callbacks, (out) => {
      const register = (proto: Prototype) => callbacks.register(proto, quorumEvent);
      if (!hasModels)
        return initialize(out, { quorum_notify_fn: register(protos.quorumV0) }, type);
      const functions = {
        quorum_notify_fn: register(protos.quorumV1),
        nodelist_notify_fn: callbacks.register(protos.nodelist, nodelistEvent),
      };
      return modelInitialize(out, 1, { model: 1, ...functions }, type, null);
    });
    const hasProvider = type[0] === QUORUM_SET;
    return new Quorum(calls, handle, callbacks, hasModels ? 1 : 0, hasProvider);
  }

  /** Whether this node's partition has quorum. */
  async getquorate(): Promise<boolean> {
    const quorate: Out<number> = [null];
    await this.queue.run(() => native().getquorate(this.handle, quorate));
    return quorate[0] === 1;
  }

  /**
   * Asks for events; `flags` are TrackFlags. Except with CS_TRACK_CHANGES_ONLY, the
   * current nodelist and quorum are due when this resolves.
   */
  trackstart(flags: number): Promise<void> {
    return this.queue.run(() => native().trackstart(this.handle, flags));
  }

  trackstop(): Promise<void> {
    return this.queue.run(() => native().trackstop(this.handle));
  }
}

// quorum.h

const native = lazily(() => {
  const library = loadCorosyncLibrary(sonames.quorum);
  structs();
  return {
    calls: callsOf(library, 'quorum'),
    initialize: bind<[Out<Wide>, object, Out<number>]>(
      library,
      'quorum_initialize(_Out_ uint64_t *handle, quorum_callbacks_t *callbacks, _Out_ uint32_t *quorum_type)',
    ),
    modelInitialize: hasFunction(library, 'quorum_model_initialize')
      ? bind<[Out<Wide>, number, object, Out<number>, null]>(
          library,
          'quorum_model_initialize(_Out_ uint64_t *handle, int model, quorum_model_v1_data_t *model_data, _Out_ uint32_t *quorum_type, void *context)',
        )
      : undefined,
    getquorate: bind<[Handle, Out<number>]>(
      library,
      'quorum_getquorate(uint64_t handle, _Out_ int *quorate)',
    ),
    trackstart: bind<[Handle, number]>(
      library,
      'quorum_trackstart(uint64_t handle, unsigned int flags)',
    ),
    trackstop: bind<[Handle]>(library, 'quorum_trackstop(uint64_t handle)'),
    protos: {
      quorumV0: koffi.proto(
        'void quorum_notification_fn_t(uint64_t handle, uint32_t quorate, uint64_t ring_seq, uint32_t view_list_entries, void *view_list)',
      ),
      quorumV1: koffi.proto(
        'void quorum_v1_quorum_notification_fn_t(uint64_t handle, uint32_t quorate, quorum_ring_id ring_id, uint32_t member_list_entries, void *member_list)',
      ),
      nodelist: koffi.proto(
        'void quorum_v1_nodelist_notification_fn_t(uint64_t handle, quorum_ring_id ring_id, uint32_t member_list_entries, void *member_list, uint32_t joined_list_entries, void *joined_list, uint32_t left_list_entries, void *left_list)',
      ),
    },
  };
});

/** Model 0 has only the number. */
type NativeRingId = Wide | { readonly nodeid: number; readonly seq: Wide };

const ringId = (ring: NativeRingId): RingId =>
  typeof ring === 'object'
    ? { nodeid: ring.nodeid, seq: BigInt(ring.seq) }
    : { nodeid: undefined, seq: BigInt(ring) };

const quorumEvent = (
  _handle: Wide,
  quorate: number,
  ring: NativeRingId,
  entries: number,
  members: Pointer | null,
): QuorumEvent => ({
  kind: 'quorum',
  quorate: quorate !== 0,
  ringId: ringId(ring),
  members: copyWords(members, entries),
});

function nodelistEvent(
  _handle: Wide,
  ring: NativeRingId,
  memberEntries: number,
  members: Pointer | null,
  joinedEntries: number,
  joined: Pointer | null,
  leftEntries: number,
  left: Pointer | null,
): QuorumEvent {
  return {
    kind: 'nodelist',
    ringId: ringId(ring),
    members: copyWords(members, memberEntries),
    joined: copyWords(joined, joinedEntries),
    left: copyWords(left, leftEntries),
  };
}
