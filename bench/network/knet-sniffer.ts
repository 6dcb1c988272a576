import { createDecipheriv } from 'node:crypto';
import type { Lab } from '../../test/lab/lab.ts';
import { pollUntil } from '../../test/lab/processes.ts';
import { forEachOutputLine } from '../scraping.ts';

/**
 * Prints the IP length and the first 32 bytes of payload of each datagram to port 5405 that
 * enters a port of the lab's switch. Node.js has no packet sockets.
 */
const CAPTURE = `
import socket
capture = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM, socket.htons(3))
print("ready", flush=True)
while True:
    packet, (port, protocol, direction, *_) = capture.recvfrom(65536)
    if not port.startswith("node") or protocol != 0x800 or direction == socket.PACKET_OUTGOING: continue
    if packet[9] == socket.IPPROTO_UDP and int.from_bytes(packet[22:24], "big") == 5405:
        print(len(packet), packet[28:60].hex(), flush=True)`;

/** Offsets and values in `struct knet_header` of knet 1.x. */
const HEADER = { version: 0, type: 1, fragmentCount: 11 } as const;
const PROTOCOL_VERSION = 1;
const TYPE_DATA = 0;

/** The datagrams with Totem's frames, as opposed to knet's pings and MTU probes. */
export interface DataDatagrams {
  count: number;
  /** The datagrams that carry only a part of a frame. */
  fragmentCount: number;
  /** The largest one, with its IP header. */
  largestBytes: number;
}

/**
 * Returns counters that follow the datagrams of a lab with `crypto_cipher: aes256`. A fragment
 * has the size of an MTU probe, so only the decrypted header tells them apart.
 */
export async function countDataDatagrams(
  lab: Lab,
  authkey: Buffer,
): Promise<Readonly<DataDatagrams>> {
  const datagrams: DataDatagrams = { count: 0, fragmentCount: 0, largestBytes: 0 };
  const capture = lab.spawnOutside('python3', ['-c', CAPTURE]);
  let isReady = false;
  forEachOutputLine(capture, (line) => {
    isReady = true;
    const [bytes, hex] = line.split(' ');
    if (hex === undefined) return;
    const header = decryptFirstBlock(Buffer.from(hex, 'hex'), authkey);
    if (header[HEADER.version] !== PROTOCOL_VERSION)
      throw new Error('Cannot decode a datagram of this knet release');
    if (header[HEADER.type] !== TYPE_DATA) return;
    datagrams.count += 1;
    if (header[HEADER.fragmentCount] !== 1) datagrams.fragmentCount += 1;
    datagrams.largestBytes = Math.max(datagrams.largestBytes, Number(bytes));
  });
  if (!(await pollUntil(() => isReady, 60_000)))
    throw new Error('The packet capture did not start');
  return datagrams;
}

/** A datagram begins with the initialization vector. The key is the start of the authkey. */
function decryptFirstBlock(payload: Buffer, authkey: Buffer): Buffer {
  return createDecipheriv(
    'aes-256-cbc',
    authkey.subarray(0, 32),
    payload.subarray(0, 16),
  )
    .setAutoPadding(false)
    .update(payload.subarray(16, 32));
}
