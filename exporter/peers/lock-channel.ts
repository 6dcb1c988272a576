import type { CpgEvent } from '../../src/index.ts';
import type { CpgConnection } from '../corosync/client.ts';
import { DatagramReassembler, splitIntoDatagrams } from '../formats/datagrams.ts';
import { decodeLockGroupMessage } from '../formats/lock-messages.ts';
import { TokenBucket } from '../util/token-bucket.ts';
import type { PeerTrafficCounter } from './traffic-counter.ts';

const MESSAGES_PER_MINUTE = 60;
/** The part of the budget that new requests leave to the replies and releases of earlier ones. */
const RESERVED_MESSAGES = 30;

/**
 * Carries the messages of the reboot lock. They have a budget of their own, and wait neither
 * for reports nor for a calm network.
 */
export class LockChannel {
  readonly #traffic: PeerTrafficCounter;
  readonly #budget = new TokenBucket(MESSAGES_PER_MINUTE, () => MESSAGES_PER_MINUTE);
  readonly #reassembler = new DatagramReassembler();

  constructor(traffic: PeerTrafficCounter) {
    this.#traffic = traffic;
  }

  /** Multicasts a message. Resolves to false if Corosync or the budget does not allow it now. */
  async send(cpg: CpgConnection, text: string): Promise<boolean> {
    const kind = decodeLockGroupMessage(text)?.kind;
    const datagrams = splitIntoDatagrams(text);
    const reserved = kind === 'request' || kind === 'dryRun' ? RESERVED_MESSAGES : 0;
    if (this.#budget.available < datagrams.length + reserved) {
      this.#traffic.countDeferral('lock');
      return false;
    }
    for (const datagram of datagrams) {
      if (!(await this.#traffic.tryMulticast(cpg, 'lock', datagram))) return false;
      this.#budget.spend();
    }
    return datagrams.length > 0;
  }

  /** Returns an event of the lock's group with its whole message. Undefined if pieces are missing. */
  reassemble(event: CpgEvent): CpgEvent | undefined {
    if (event.kind !== 'deliver') return event;
    const text = this.#reassembler.add(
      event.nodeid,
      Buffer.from(event.message).toString(),
    );
    return text === undefined ? undefined : { ...event, message: Buffer.from(text) };
  }
}
