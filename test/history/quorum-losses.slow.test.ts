import { afterEach, expect, test, vi } from 'vitest';
import { SimulatedCluster } from './simulated-cluster.ts';

// The simulated cluster must install its mocks first.
const { formatHistoryText } = await import('../../exporter/cli/history/text.ts');
const { serializeHistoryV1 } = await import('../../exporter/http/api/history-v1.ts');
const quorumPeriods = await import(
  '../../exporter/history/incidents/quorum-periods.ts'
);

afterEach(() => vi.useRealTimers());

/** With the polls and the detection of the next change, this loss lasts 21 seconds. */
const SPLIT = 'partition 1 | 2 | 3, 15 s';
const ISOLATE = 'partition 1 | 2 3, 15 s';

async function play(script: string, size = 3): Promise<SimulatedCluster> {
  const cluster = await SimulatedCluster.start(size);
  await cluster.run(`01:00, ${script}`);
  return cluster;
}

async function listLosses(cluster: SimulatedCluster, id = 1): Promise<string[]> {
  const { incidents } = serializeHistoryV1(await cluster.readState(id));
  return incidents.flatMap(
    ({ quorumLosses }) => quorumLosses?.map(({ text }) => text) ?? 'no key',
  );
}

test('the command, its JSON and the page say how long the cluster had no quorum', async () => {
  const cluster = await play(`${SPLIT}, heal`);
  const text = 'the cluster had no quorum for 21 s';
  for (const id of [1, 2, 3]) {
    const json = serializeHistoryV1(await cluster.readState(id));
    expect(json.incidents[0]?.quorumLosses).toEqual([
      { startedAt: '2026-07-15T01:00:03.100Z', seconds: 21, ongoing: false, text },
    ]);
    expect(formatHistoryText(json, { usesColor: false, columns: 80 })).toContain(
      `Quorum lost\n  Quorum:\n    01:00:03  ${text}\n`,
    );
    expect(await cluster.renderPage(id)).toMatch(
      new RegExp(`<summary>.*${text}.*</summary>`),
    );
  }
});

test('reading the state measures no loss, and an unchanged history is measured once', async () => {
  const measure = vi.spyOn(quorumPeriods, 'measureQuorumPeriods');
  const cluster = await play(`${SPLIT}, heal, 5 min`);
  await cluster.readState(1);
  expect(measure).not.toHaveBeenCalled();

  await listLosses(cluster);
  await listLosses(cluster);
  expect(measure).toHaveBeenCalledOnce();
  measure.mockRestore();
});

test.each<[string, string, RegExp]>([
  ['one node is isolated', `${ISOLATE}, heal`, /^node1 had no quorum for 21 s$/],
  ['the loss continues', ISOLATE, /^node1 has had no quorum for 18 s so far$/],
  [
    'only the isolated node has an exporter',
    `stopExporter 2, stopExporter 3, ${ISOLATE}, heal`,
    /^node1 had no quorum for 21 s$/,
  ],
  [
    'one node has no exporter',
    `stopExporter 3, ${SPLIT}, heal`,
    /^node1 and node2 had no quorum for 21 s$/,
  ],
  [
    'an exporter restarts meanwhile',
    `${SPLIT}, upgradeExporter 1, heal`,
    /^the cluster had no quorum for 24 s$/,
  ],
  [
    'the end is missed',
    `stopExporter 2, stopExporter 3, ${SPLIT}, stopExporter 1, heal, 5 min, startExporter 1, 5 s`,
    /^node1 had no quorum for at most 5 min \d+ s$/,
  ],
  [
    'the beginning is missed',
    `stopExporter 1, ${ISOLATE}, startExporter 1, 15 s`,
    /^$/,
  ],
  [
    'all nodes are reset',
    `${SPLIT}, crash 1 2 3, heal, boot 1 2 3`,
    /^the cluster had no quorum for at most \d+ s$/,
  ],
  ['the cluster is stopped', 'shutDown 3 2 1, 5 min, boot 1 2 3', /^$/],
  ['Corosync dies meanwhile', `${ISOLATE}, killCorosync 1`, /^$/],
  [
    'a clock is wrong',
    `setClock 2 -15000, 2 min, ${SPLIT}, heal`,
    /^the cluster had no quorum for (at most )?21 s$/,
  ],
  [
    'quorum is lost twice',
    `${SPLIT}, heal, 10 s, ${ISOLATE}, heal`,
    /^the cluster had no quorum for 21 s,node1 had no quorum for 21 s$/,
  ],
])(
  'a loss of quorum is stated as far as it was observed if %s',
  async (_, script, expected) => {
    expect((await listLosses(await play(script))).join()).toMatch(expected);
  },
);

test('two nodes that each keep quorum in a split have lost none', async () => {
  expect(await listLosses(await play('partition 1 | 2, 15 s, heal', 2))).toEqual([]);
});

test('the page summarizes many losses, and always shows one that continues', async () => {
  const cluster = await play(`${`${SPLIT}, heal, `.repeat(3)}settle, ${ISOLATE}`);
  expect(await cluster.renderPage(1)).toContain(
    'the cluster had no quorum 3 times, for at most 21 s each; node1 has had no quorum for 18 s so far',
  );
});

/** Returns the steps that take links between pairs of nodes down (0) or up (1). */
const setLinks = (pairs: string[], numbers: number[], state: 0 | 1): string =>
  `${pairs.flatMap((pair) => numbers.map((number) => `link ${pair} ${number} ${state}`)).join(', ')}, poll`;
const ALL = ['1 2', '1 3', '2 3'];
const CUT_NODE1 = setLinks(['1 2', '1 3'], [0, 1], 0);

test.each<[string, string, RegExp]>([
  [
    'all of them',
    `${setLinks(ALL, [0, 1], 0)}, ${SPLIT}`,
    /s, and all links were down$/,
  ],
  [
    'those of an isolated node',
    `${CUT_NODE1}, ${ISOLATE}`,
    /s, and all its links were down$/,
  ],
  ['those of some nodes', `${CUT_NODE1}, ${SPLIT}`, /\d s$/],
  [
    'one after the other',
    `${setLinks(ALL, [0], 0)}, ${setLinks(ALL, [0], 1)}, ${setLinks(ALL, [1], 0)}, ${SPLIT}`,
    /\d s$/,
  ],
  ['those to crashed nodes', `crash 2 3, ${CUT_NODE1}, boot 2 3`, /\d s$/],
])(
  'links are mentioned only if all were down between running nodes: %s',
  async (_, script, expected) => {
    expect(await listLosses(await play(`${script}, heal`))).toEqual([
      expect.stringMatching(expected),
    ]);
  },
);

test('a loss whose records have been closed keeps its events, and gets no duration', async () => {
  const cluster = await play(
    `${SPLIT}, heal, 1 h, shutDown 3, removeNode 3, 5 min, 5 min`,
  );
  expect(await cluster.getIncidents(1)).toContain('01:00 Quorum lost');
  expect(await listLosses(cluster)).toEqual([]);
});
