import { afterAll, beforeAll, expect, test } from 'vitest';
import { CsError } from '../../src/index.ts';
import { Lab } from '../lab/lab.ts';
import { runOnNode, waitUntilReady } from '../lab/run-on-node.ts';

let lab: Lab;
beforeAll(async () => {
  lab = await Lab.up({ nodes: 2 });
});
afterAll(() => lab?.down());

test('a CPG group receives messages of any size, and the reason for each join and leave', async () => {
  const listener = runOnNode(lab, 1, async ({ Cpg, CpgReason }) => {
    const cpg = await Cpg.connect({ initialTotemConf: true });
    await cpg.join('talk');
    ready();
    const received: string[] = [];
    const nodes: number[][] = [];
    while (!received.includes('1 CPG_REASON_LEAVE')) {
      for (const event of (await cpg.dispatchWaiting(1)).events) {
        if (event.kind === 'totem_confchg') nodes.push([...event.members]);
        if (event.kind === 'deliver') {
          received.push(`${event.nodeid} ${event.message.length} bytes`);
          ready();
        }
        if (event.kind !== 'confchg') continue;
        for (const { nodeid, reason } of [...event.joined, ...event.left]) {
          received.push(
            `${nodeid} ${Object.entries(CpgReason).find(([, value]) => value === reason)?.[0]}`,
          );
          if (reason === CpgReason.CPG_REASON_NODEDOWN) await cpg.leave('talk');
        }
      }
    }
    return { received, nodes: nodes[0] };
  });
  await waitUntilReady(lab, 1);
  const speaker = runOnNode(lab, 2, async ({ Cpg, Quorum }) => {
    const connections = [await Cpg.connect(), await Quorum.connect()] as const;
    await connections[0].join('talk');
    await connections[0].mcastJoined(new Uint8Array(2_500_000));
    const ends = await Promise.all(
      connections.map((connection) => connection.dispatchWaiting(3)),
    );
    const error = await Quorum.connect().catch(({ message }: Error) => message);
    return [...ends.map(({ code }) => code), error];
  });
  await waitUntilReady(lab, 1);
  await lab.node(2).kill();
  const { CS_ERR_LIBRARY } = CsError;
  const refused = 'quorum_model_initialize returned CS_ERR_LIBRARY (2)';
  expect(await speaker).toEqual([CS_ERR_LIBRARY, CS_ERR_LIBRARY, refused]);
  expect(await listener).toEqual({
    received: [
      '1 CPG_REASON_JOIN',
      '2 CPG_REASON_JOIN',
      '2 2500000 bytes',
      '2 CPG_REASON_NODEDOWN',
      '1 CPG_REASON_LEAVE',
    ],
    nodes: [1, 2],
  });
  await lab.node(2).start();
  await lab.waitForMembership(1, [1, 2]);
});

test('groups are listed without joining them, whatever bytes are in their names', async () => {
  const seen = await runOnNode(lab, 1, async ({ Cpg }) => {
    const name = 'crmd\0';
    const [member, visitor] = [await Cpg.connect(), await Cpg.connect({ model: 0 })];
    await member.join(name);
    await member.dispatchWaiting(1);
    const lists = [
      await visitor.iterate(1),
      await visitor.iterate(2, name),
      await visitor.iterate(3),
    ];
    return {
      lists: lists.map((list) => list.filter(({ group }) => group === name)),
      pid: process.pid,
    };
  });
  const entry = { group: 'crmd\0', nodeid: 1, pid: seen.pid };
  expect(seen.lists).toEqual([[{ ...entry, nodeid: 0, pid: 0 }], [entry], [entry]]);
});

test('values have the types that corosync gives them, and changes are announced with the new value', async () => {
  const seen = await runOnNode(lab, 1, async ({ Cmap, CmapMap, CmapTrack }) => {
    const cmap = await Cmap.connect();
    const stats = await Cmap.connect(CmapMap.CMAP_MAP_STATS);
    await stats.track('stats.srp.orf_token_rx', CmapTrack.CMAP_TRACK_MODIFY);
    const [announced] = (await stats.dispatchWaiting(1)).events;
    return {
      announced: [announced?.key, typeof announced?.value],
      links: (await stats.keys('stats.knet.node2.')).filter((key) =>
        key.endsWith('.connected'),
      ),
      values: [
        await cmap.get('totem.cluster_name'),
        await cmap.get('nodelist.node.0.nodeid'),
        await cmap.get('no'),
      ],
    };
  });
  expect(seen).toEqual({
    announced: ['stats.srp.orf_token_rx', 'bigint'],
    links: ['stats.knet.node2.link0.connected'],
    values: ['lab', 1, undefined],
  });
});

test('calls that would hang or crash Corosync are refused', async () => {
  const seen = await runOnNode(lab, 1, async ({ Cmap, CmapMap, CmapTrack, Cpg }) => {
    const text = ({ message }: Error) => message;
    const [cpg, stats] = [
      await Cpg.connect(),
      await Cmap.connect(CmapMap.CMAP_MAP_STATS),
    ];
    await cpg.join('once');
    await cpg.dispatchWaiting(1);
    const members = (await cpg.membershipGet('once')).map(({ nodeid, reason }) => [
      nodeid,
      reason,
    ]);
    await cpg.leave('once');
    const name =
      (await stats.keys('stats.ipcs.')).find((key) => key.endsWith('.procname')) ?? '';
    return [
      members,
      await cpg.join('twice').catch(text),
      await stats.track(name, CmapTrack.CMAP_TRACK_MODIFY).catch(text),
    ];
  });
  const refusals = [
    'cpg_join returned CS_ERR_BUSY (10)',
    'cmap_track_add returned CS_ERR_NOT_SUPPORTED (19)',
  ];
  expect(seen).toEqual([[[1, 0]], ...refusals]);
});

test('votequorum returns the votes of each node, and rejects an unknown node', async () => {
  const [own, unknown] = await runOnNode(lab, 1, async ({ Votequorum }) => {
    const votequorum = await Votequorum.connect();
    return [
      await votequorum.getinfo(0),
      await votequorum.getinfo(9).catch(({ message }: Error) => message),
    ];
  });
  expect(own).toMatchObject({
    nodeid: 1,
    nodeVotes: 1,
    nodeExpectedVotes: 2,
    totalVotes: 2,
    quorum: 2,
  });
  expect(unknown).toBe('votequorum_getinfo returned CS_ERR_NOT_EXIST (12)');
});

test('connections leave no descriptor, callback, or shared memory behind', async () => {
  const [before, after] = await runOnNode(
    lab,
    1,
    async ({ Quorum, Votequorum, Cpg, Cmap }) => {
      const { readdirSync } = process.getBuiltinModule('node:fs');
      const { createRequire } = process.getBuiltinModule('node:module');
      const koffi: typeof import('koffi') = createRequire(`${process.cwd()}/`)('koffi');
      const memory = () =>
        readdirSync('/dev/shm').filter((name) => name.includes(`-${process.pid}-`))
          .length;
      /**
       * Open descriptors, once corosync has removed its side of the closed connections.
       */
      const descriptors = async () => {
        while (memory() > 0) await new Promise((resolve) => setTimeout(resolve, 20));
        return readdirSync('/proc/self/fd').length;
      };
      const round = async (i: number) => {
        const quorum = await Quorum.connect();
        await quorum.trackstart(3);
        const cpg = await Cpg.connect();
        // Corosync lets a process join a group again only after it has notified all members
        // that the process left.
        await cpg.join(`leak ${i}`);
        for (const connection of [
          quorum,
          cpg,
          await Cmap.connect(),
          await Votequorum.connect(),
        ])
          await connection.close();
      };
      await round(0);
      // koffi has slots for 8192 callbacks. Each round takes six: leave enough for a
      // few.
      const type = koffi.pointer(koffi.proto('void f()'));
      for (let i = 0; i < 8_150; i += 1) koffi.register(() => {}, type);
      const before = await descriptors();
      for (let i = 1; i <= 50; i += 1) await round(i);
      return [before, await descriptors()];
    },
  );
  expect(after).toEqual(before);
});
