import { CorosyncError, CsError } from '../../src/index.ts';
import type { CpgConnection } from '../corosync/client.ts';
import { logFailedCall } from '../corosync/ipc-log.ts';
import {
  PEER_MESSAGE_KINDS,
  type PeerMessageKind,
  type PeerTraffic,
  type PeerTrafficByKind,
} from '../model/peers.ts';

/** Sends the exporter's CPG messages, and counts them. No other code multicasts. */
export class PeerTrafficCounter {
  #counts = Object.fromEntries(
    PEER_MESSAGE_KINDS.map((kind) => [kind, { messages: 0, bytes: 0, deferrals: 0 }]),
  ) as PeerTrafficByKind;

  get counts(): PeerTrafficByKind {
    return this.#counts;
  }

  /** Multicasts a message once. Resolves to false if Corosync accepts no messages now. */
  async tryMulticast(
    cpg: CpgConnection,
    kind: PeerMessageKind,
    text: string,
  ): Promise<boolean> {
    const message = Buffer.from(text);
    try {
      await cpg.mcastJoined(message);
    } catch (error) {
      if (!(error instanceof CorosyncError && error.code === CsError.CS_ERR_TRY_AGAIN))
        throw error;
      logFailedCall('cpg', error);
      return false;
    }
    this.#add(kind, { messages: 1, bytes: message.byteLength, deferrals: 0 });
    return true;
  }

  /** Notes that a message was due, but had to wait for the budget or for a calm network. */
  countDeferral(kind: PeerMessageKind): void {
    this.#add(kind, { messages: 0, bytes: 0, deferrals: 1 });
  }

  #add(kind: PeerMessageKind, increase: PeerTraffic): void {
    const { messages, bytes, deferrals } = this.#counts[kind];
    this.#counts = {
      ...this.#counts,
      [kind]: {
        messages: messages + increase.messages,
        bytes: bytes + increase.bytes,
        deferrals: deferrals + increase.deferrals,
      },
    };
  }
}
