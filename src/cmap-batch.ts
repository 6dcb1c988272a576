import koffi from 'koffi';
import { CallChain, type ChainedArguments } from './call-chain.ts';
import type { Handle } from './connection.ts';
import type { Pointer } from './ffi.ts';

/** The most keys in one batch: enough for the counters of 42 links. */
export const MAX_BATCH_KEYS = 128;

/** With less, corosync overruns its own heap on keys of the statistics map. */
const VALUE_SIZE = 512;
/** CMAP_KEYNAME_MAXLEN and the NUL. */
export const KEY_SIZE = 256;
/** Where the arguments of one cmap_get lie in its slot. The value comes first. */
const LENGTH_OFFSET = VALUE_SIZE;
const TYPE_OFFSET = LENGTH_OFFSET + 8;
const KEY_OFFSET = TYPE_OFFSET + 8;
const SLOT_SIZE = KEY_OFFSET + KEY_SIZE;

/** By cmap_value_types_t, which begins with 1. */
export const numberArrays = [
  Int8Array,
  Uint8Array,
  Int16Array,
  Uint16Array,
  Int32Array,
  Uint32Array,
  BigInt64Array,
  BigUint64Array,
  Float32Array,
  Float64Array,
];

/** Reads the numbers of several keys with cmap_get, in one job of Node's thread pool. */
export class CmapBatch {
  readonly #slots = new ArrayBuffer(MAX_BATCH_KEYS * SLOT_SIZE);
  readonly #bytes = Buffer.from(this.#slots);
  readonly #words = new Uint32Array(this.#slots);
  readonly #numbers = numberArrays.map((List) => new List(this.#slots));
  readonly #chain: CallChain;

  constructor(cmapGet: Pointer, handle: Handle) {
    const start = koffi.address(this.#bytes);
    const calls = Array.from({ length: MAX_BATCH_KEYS }, (_, i): ChainedArguments => {
      const at = (offset: number) => start + BigInt(i * SLOT_SIZE + offset);
      return [handle, at(KEY_OFFSET), at(0), at(LENGTH_OFFSET), at(TYPE_OFFSET)];
    });
    this.#chain = new CallChain(cmapGet, calls);
  }

  /** A result is undefined if its call has failed, or if the value is not a number. */
  async read(keys: readonly string[]): Promise<(number | bigint | undefined)[]> {
    keys.forEach((key, i) => {
      const slot = i * SLOT_SIZE;
      const length = this.#bytes.write(key, slot + KEY_OFFSET, KEY_SIZE);
      // A key that is too long would be cut off, and could then name another one.
      this.#bytes[slot + KEY_OFFSET + (length < KEY_SIZE - 4 ? length : 0)] = 0;
      this.#words[(slot + LENGTH_OFFSET) / 4] = VALUE_SIZE;
      // cmap_get sets the type only if it succeeds.
      this.#words[(slot + TYPE_OFFSET) / 4] = 0;
    });
    await this.#chain.run(keys.length);
    return keys.map((_, i) => {
      const slot = i * SLOT_SIZE;
      const list = this.#numbers[Number(this.#words[(slot + TYPE_OFFSET) / 4]) - 1];
      return list?.[slot / list.BYTES_PER_ELEMENT];
    });
  }
}
