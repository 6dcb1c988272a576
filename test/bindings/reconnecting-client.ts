// A client of the library that opens every kind of connection again whenever Corosync has ended.
// Each time it has connected, it prints a `ClientUsage` as one line of JSON. It needs --expose-gc.
import { readdirSync, readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  Cmap,
  CorosyncError,
  Cpg,
  DispatchMode,
  FlowControl,
  Quorum,
  TrackFlags,
  Votequorum,
} from '../../src/index.ts';

/** What the client holds while it is connected, after a garbage collection. */
export interface ClientUsage {
  readonly residentMb: number;
  readonly heapMb: number;
  readonly descriptors: number;
  readonly sharedMappings: number;
}

const RETRY_DELAY_MS = 20;

function measureUsage(): ClientUsage {
  globalThis.gc?.();
  const { rss, heapUsed } = process.memoryUsage();
  return {
    residentMb: rss / 1e6,
    heapMb: heapUsed / 1e6,
    descriptors: readdirSync('/proc/self/fd').length,
    sharedMappings:
      readFileSync('/proc/self/maps', 'utf8').split('/dev/shm/').length - 1,
  };
}

async function runUntilCorosyncEnds(): Promise<void> {
  await using quorum = await Quorum.connect();
  await using votequorum = await Votequorum.connect();
  await using cmap = await Cmap.connect();
  await using cpg = await Cpg.connect();
  await using _flowControl = await FlowControl.connect();
  await quorum.trackstart(TrackFlags.CS_TRACK_CHANGES);
  await votequorum.getinfo(0);
  await cmap.getMany(['totem.cluster_name']);
  await cpg.join('reconnecting');
  await cpg.mcastJoined('hello');
  for await (const event of cpg.events()) {
    if (event.kind !== 'deliver') continue;
    quorum.dispatch(DispatchMode.CS_DISPATCH_ALL);
    console.log(JSON.stringify(measureUsage()));
  }
}

for (;;) {
  await runUntilCorosyncEnds().catch((error: unknown) => {
    if (!(error instanceof CorosyncError)) throw error;
  });
  await sleep(RETRY_DELAY_MS);
}
