// Joins the exporters' CPG groups on a node, and prints each whole message as "SENDER TEXT".

import { DatagramReassembler } from '../../exporter/formats/datagrams.ts';
import {
  PEER_REPORT_CPG_GROUP,
  REBOOT_LOCK_CPG_GROUP,
} from '../../exporter/model/peers.ts';
import { Cpg } from '../../src/index.ts';

async function printMessages(group: string): Promise<void> {
  const cpg = await Cpg.connect();
  await cpg.join(group);
  const reassembler = new DatagramReassembler();
  for await (const event of cpg.events()) {
    if (event.kind !== 'deliver') continue;
    const text = reassembler.add(event.nodeid, Buffer.from(event.message).toString());
    if (text !== undefined) console.log(event.nodeid, text);
  }
}

await Promise.all([PEER_REPORT_CPG_GROUP, REBOOT_LOCK_CPG_GROUP].map(printMessages));
