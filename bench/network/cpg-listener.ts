// Prints "NODEID BYTES" for each message of the exporters' CPG group, after a line "ready".
//
// The exporters would take a member of their group for a peer, and might send more because of
// it. So the listener leaves the group again before they start: Corosync keeps delivering a
// group's messages to a connection that has left it.
import { Cpg, DispatchMode } from '../../src/index.ts';

const GROUP = 'corosync-exporter';

const cpg = await Cpg.connect();
await cpg.join(GROUP);
await cpg.leave(GROUP);
await cpg.dispatchWaiting(DispatchMode.CS_DISPATCH_BLOCKING, (event) => {
  if (event.kind === 'confchg' && event.left.some(({ pid }) => pid === process.pid))
    console.log('ready');
  if (event.kind === 'deliver') console.log(event.nodeid, event.message.byteLength);
});
