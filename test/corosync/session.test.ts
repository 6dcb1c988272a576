import { expect, test } from 'vitest';
import { CorosyncSession } from '../../exporter/corosync/session.ts';
import { createDemoCorosync } from '../../exporter/demo/scenario.ts';
import { NamedStepExceptionGuard } from '../../exporter/util/exception-guard.ts';

test("listeners get the CPG event of a membership change before its quorum events, in Corosync's order", async () => {
  const corosync = createDemoCorosync();
  const session = new CorosyncSession(corosync, {
    joinsGroups: true,
    guard: new NamedStepExceptionGuard(() => {}),
  });
  await Promise.all([session.quorum.connect(), session.cpg.connect()]);
  session.drain();
  const kinds: string[] = [];
  session.subscribe({
    onPeerGroupEvent: ({ kind }) => kinds.push(kind),
    onQuorumEvent: ({ kind }) => kinds.push(kind),
  });
  corosync.join([1, 2, 3, 4]);
  session.drain();
  expect(kinds).toEqual(['confchg', 'nodelist', 'quorum']);
});
