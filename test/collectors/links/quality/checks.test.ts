import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { describeLinkQualityFault } from '../../../../exporter/collectors/corosync/links/quality/describe.ts';
import { listLinkQualityFaults } from '../../../../exporter/collectors/corosync/links/quality/faults.ts';
import { buildLinkQualityPeerReport } from '../../../../exporter/collectors/corosync/links/quality/peer-report.ts';
import { findSingleLinkHint } from '../../../../exporter/collectors/corosync/links/quality/single-link-hint.ts';
import {
  decodePeerGroupMessage,
  encodePeerGroupMessage,
} from '../../../../exporter/formats/peer-messages.ts';
import { selectProblemsAlertedByThisNode } from '../../../../exporter/health/ownership.ts';
import type { ClusterState } from '../../../../exporter/health/state.ts';
import type { ClusterEvent } from '../../../../exporter/model/event.ts';
import type { MeasuredLinkQuality } from '../../../../exporter/model/link-quality.ts';
import { formatProblemSummary } from '../../../../exporter/model/problem.ts';
import { findBlockingProblems } from '../../../../exporter/reboot/failing-checks.ts';
import { findProblems } from '../../../corosync/find-problems.ts';
import { evaluate, listProblems } from '../../../support/evaluate.ts';
import { scaleRuns } from '../../../support/quick-run.ts';
import { buildCluster, LOST_TOKENS } from '../../../support/states.ts';

/** Returns how a link differs from a healthy one, as the node `from` measures it. */
type Measure = (
  from: number,
  to: number,
  link: number,
) => Partial<MeasuredLinkQuality> | false;

const HEALTHY = {
  ...delay(0.2),
  lossEpisodes: 0,
  isLossRecurring: false,
  mtuBytes: 1397,
};
const LOSSY = { lossEpisodes: 6, isLossRecurring: true, lossRatio: 0.1 };
const PROXMOX = { proxmox: 'unwatched' } as const;

function delay(ms: number): Partial<MeasuredLinkQuality> {
  return { recentLatencySeconds: ms / 1000, sustainedLatencySeconds: ms / 1000 };
}

const atNode =
  (id: number, quality: Partial<MeasuredLinkQuality>): Measure =>
  (from, to, link) =>
    link === 1 && [from, to].includes(id) && quality;

/** Builds a cluster whose exporters have sent their measurements through the wire format. */
function buildMeasuredCluster(
  measure: Measure,
  options: Parameters<typeof buildCluster>[0] = {},
): ClusterState {
  const state = buildCluster(options);
  const nodes = state.configuration?.nodes ?? [];
  const reports = Object.entries(state.peerReports).map(([id, report]) => {
    const links = nodes
      .filter((node) => node.id !== Number(id))
      .flatMap((node) =>
        [0, 1].map((number) => ({
          node,
          number,
          connected: true,
          downCount: 0,
          quality: { ...HEALTHY, ...measure(Number(id), node.id, number) },
        })),
      );
    const { networkIsolationCount } = options;
    const linkQuality = buildLinkQualityPeerReport({ links, networkIsolationCount });
    return [
      id,
      decodePeerGroupMessage(
        encodePeerGroupMessage({ kind: 'report', report: { ...report, linkQuality } }),
      )?.report,
    ];
  });
  return { ...state, peerReports: Object.fromEntries(reports) };
}

const listSummaries = (state: ClusterState): string[] =>
  listProblems(state)
    .filter(({ check }) => /^Corosync(Link|Network|NodeDropping)/.test(check.id))
    .map(formatProblemSummary);

const listBlockedNodes = (state: ClusterState): string[] =>
  ['node1', 'node2', 'node3'].filter(
    (name) => findBlockingProblems([name], evaluate(state)).length > 0,
  );

test.each<[string, number, Measure]>([
  ['Link 1 of node2 is unstable', 3, atNode(2, LOSSY)],
  ['Link 1 of node7 is unstable', 16, atNode(7, LOSSY)],
  ['Link 1 between node1 and node2 is unstable', 2, atNode(2, LOSSY)],
  [
    'Link 1 between node2 and node3 is unstable',
    3,
    (a, b, link) => link === 1 && a + b === 5 && LOSSY,
  ],
  [
    'Link 0 is unstable between several nodes',
    3,
    (_from, _to, link) => link === 0 && LOSSY,
  ],
  ['Link 1 of node3 is slow', 3, atNode(3, delay(8))],
  ['Link 1 of node2 has a smaller MTU', 3, atNode(2, { mtuBytes: 1093 })],
  // With encryption, only the node itself notices.
  [
    'Link 1 of node3 has a smaller MTU',
    3,
    (from, _to, link) => link === 1 && from === 3 && { mtuBytes: 1093 },
  ],
])('"%s" is the only problem in %i nodes', (summary, nodes, measure) => {
  expect(listSummaries(buildMeasuredCluster(measure, { nodes, ...PROXMOX }))).toEqual([
    summary,
  ]);
});

test.each<[string, Measure]>([
  ['a healthy network', () => false],
  ['two losses', atNode(2, { lossEpisodes: 2 })],
  ['a paused node, which loses no pings itself', (_from, to) => to === 3 && LOSSY],
  ['one slow reading', atNode(2, { recentLatencySeconds: 0.05 })],
  ['a delay that only one end measures', (from) => from === 2 && delay(50)],
  [
    'different MTUs on different links',
    (_from, _to, link) => link === 1 && { mtuBytes: 8885 },
  ],
  ['an MTU that is a few bytes smaller', atNode(2, { mtuBytes: 1381 })],
])('%s is no problem', (_name, measure) => {
  expect(listSummaries(buildMeasuredCluster(measure, PROXMOX))).toEqual([]);
});

test('the first pair to be confirmed is not blamed alone, and a stray loss does not widen the fault', () => {
  const state = buildMeasuredCluster((from, to, link) => {
    if (link === 0) return false;
    if (from + to === 4) return { lossEpisodes: 3, isLossRecurring: from === 1 };
    return { lossEpisodes: from + to === 5 ? 2 : 1 };
  });
  expect(listSummaries(state)).toEqual(['Link 1 of node3 is unstable']);
});

test('a node whose exporter is too old to report is named by the others', () => {
  const state = buildMeasuredCluster(atNode(3, LOSSY));
  const peerReports = { ...state.peerReports, 3: { quorate: true } };
  expect(listSummaries({ ...state, peerReports })).toEqual([
    'Link 1 of node3 is unstable',
  ]);
});

test('without Proxmox VE, the latency limit follows the token timeout of 3 s', () => {
  const find = (ms: number) =>
    findProblems(buildMeasuredCluster(atNode(3, delay(ms))), 'CorosyncLinkSlow');
  expect(find(140)).toEqual([]);
  expect(find(160)).toMatchObject([
    {
      cause: expect.stringContaining('150 ms'),
      command: 'ping -c 10 192.0.2.1',
      blocksRebootOf: [],
    },
  ]);
});

test('one exporter raises the alert for an unstable link, and none the unspecific one', () => {
  const state = buildMeasuredCluster(atNode(3, LOSSY), {
    recentTotemErrors: { ...LOST_TOKENS, retransmits: 500 },
  });
  const alerts = [1, 2, 3].flatMap((localId) => {
    const seenThere = { ...state, localId };
    return selectProblemsAlertedByThisNode(seenThere, listProblems(seenThere));
  });
  expect(alerts.map(formatProblemSummary)).toEqual(['Link 1 of node3 is unstable']);
});

test('the remaining nodes are not blamed after a node with an unstable link has dropped out', () => {
  const state = buildCluster({
    absent: [3],
    recentTotemErrors: LOST_TOKENS,
  });
  const links = state.links?.map((link) =>
    link.node.id === 3 ? { ...link, quality: LOSSY } : link,
  );
  expect(listSummaries(state)).toEqual(['Corosync on node1 is losing packets']);
  expect(listSummaries({ ...state, links })).toEqual([]);
});

test('a token that is lost while a node gets no CPU time is not packet loss', () => {
  const state = buildCluster({ recentTotemErrors: LOST_TOKENS });
  const { time } = state;
  const pause = {
    kind: 'pause',
    seconds: 4,
    time,
    from: { id: 3, name: 'node3', time },
  } as const;
  expect(listSummaries(state)).toHaveLength(1);
  expect(listSummaries({ ...state, events: [pause] })).toEqual([]);
});

test('an unstable link blocks the reboot of the other nodes only if no other link works', () => {
  expect(listBlockedNodes(buildMeasuredCluster(atNode(3, LOSSY)))).toEqual([]);
  const withLink0Down = buildMeasuredCluster(atNode(3, LOSSY), { broken: [[1, 3]] });
  expect(listBlockedNodes(withLink0Down)).toEqual(['node1', 'node2']);
  const bothUnstable = buildMeasuredCluster(
    (from, to) => [from, to].includes(3) && LOSSY,
  );
  expect(listBlockedNodes(bothUnstable)).toEqual(['node1', 'node2']);
});

test('an unstable link stays the first problem while it is down for a moment', () => {
  const state = buildMeasuredCluster(
    (from, to, link) => link === 0 && [from, to].includes(3) && LOSSY,
    { broken: [[1, 3]] },
  );
  expect(listSummaries(state)).toEqual([
    'Link 0 of node3 is unstable',
    'Link 0 between node1 and node3 is down',
  ]);
});

test('a single slow pair waits for further reports, unless it is the whole cluster', () => {
  const delays = [2, 3].map((nodes) => {
    const state = buildMeasuredCluster(
      (a, b, link) => link === 0 && a + b === 3 && delay(500),
      { nodes },
    );
    return findProblems(state, 'CorosyncLinkSlow')[0]?.forSeconds;
  });
  expect(delays).toEqual([0, 20]);
});

test('a node with a smaller MTU is refused a reboot, but the others are not', () => {
  const state = buildMeasuredCluster(atNode(2, { mtuBytes: 1093 }));
  expect(findProblems(state, 'CorosyncLinkMtuMismatch')).toMatchObject([
    { blocksRebootOf: ['node2'] },
  ]);
});

test('a smaller MTU between two sites never fires', () => {
  const state = buildMeasuredCluster(
    (from, to, link) => link === 0 && from <= 2 !== to <= 2 && { mtuBytes: 1200 },
    { nodes: 4 },
  );
  expect(findProblems(state, 'CorosyncLinkMtuMismatch')).toMatchObject([
    { severity: 'info', blocksRebootOf: [] },
  ]);
});

test('a node drops out because of the network only if its own exporter and the history agree', () => {
  const build = (
    networkIsolationCount: number,
    agesSeconds: number[],
    { boot = false, died = false }: { boot?: false | string; died?: boolean } = {},
  ) => {
    const events = agesSeconds.map(
      (age): ClusterEvent => ({
        kind: 'loss',
        time: buildCluster().time - 1000 * age,
        node: { id: 3, name: 'node3', boot },
        died,
        resources: [],
      }),
    );
    return buildMeasuredCluster(() => false, { networkIsolationCount, events });
  };
  // The node's own history shows that it kept its boot, but arrives only on a calm network.
  const withoutItsHistory = { boot: 'a1' };
  for (const state of [build(2, [10, 50]), build(2, [10, 50], withoutItsHistory)]) {
    expect(listSummaries(state)).toEqual(['The network keeps cutting off node3']);
    expect(listBlockedNodes(state)).toEqual(['node1', 'node2']);
  }
  for (const state of [
    build(0, [10, 50]),
    build(0, [10, 50], withoutItsHistory),
    build(2, [10]),
    build(2, [10, 50], { boot: 'a1', died: true }),
    build(2, [300, 340]),
  ])
    expect(listSummaries(state)).toEqual([]);
});

test('the report of a healthy node does not change with its measurements', () => {
  const [one, other] = [0.2, 3].map(
    (ms) => buildMeasuredCluster(() => delay(ms)).peerReports,
  );
  expect(one?.[2]?.linkQuality?.conspicuousLinks).toEqual([]);
  expect(one).toEqual(other);
});

test('any link quality in a received report is rejected, or gives faults with valid figures', async () => {
  const state = buildMeasuredCluster(atNode(2, { ...LOSSY, ...delay(50) }), PROXMOX);
  const orJunk = (valid: fc.Arbitrary<unknown>) =>
    fc.oneof(
      { arbitrary: valid, weight: 20 },
      fc.jsonValue({ maxDepth: 1 }),
      fc.constant(-1),
    );
  const figure = orJunk(fc.nat(2_000));
  const path = fc.record(
    {
      to: orJunk(fc.nat(3)),
      link: orJunk(fc.nat(1)),
      rtt: figure,
      minRtt: figure,
      loss: figure,
      episodes: figure,
      recurring: orJunk(fc.boolean()),
      mtu: figure,
    },
    { requiredKeys: ['to', 'link'] },
  );
  const wireLinks = fc.record({
    mtu: orJunk(
      fc.dictionary(fc.constantFrom('0', '1', '1', 'x'), figure, { maxKeys: 2 }),
    ),
    paths: orJunk(fc.array(orJunk(path), { maxLength: 3 })),
    isolations: figure,
  });
  let accepted = 0;
  await fc.assert(
    fc.property(orJunk(wireLinks), (links) => {
      const report = decodePeerGroupMessage(
        JSON.stringify({ quorate: true, links }),
      )?.report;
      if (report === undefined) return;
      accepted += 1;
      const peerReports = { ...state.peerReports, 1: report };
      for (const { kind, link, pairs } of listLinkQualityFaults({
        ...state,
        peerReports,
      })) {
        expect(Number.isInteger(link)).toBe(true);
        for (const { quality } of pairs)
          expect(describeLinkQualityFault(kind, quality)).not.toMatch(
            /NaN|null|undefined|Infinity|-/,
          );
      }
    }),
    { seed: 65, numRuns: scaleRuns(400) },
  );
  expect(accepted).toBeGreaterThan(scaleRuns(50));
});

test('in two nodes, the survivor of repeated crashes and reboots does not drop out, nor does its peer', () => {
  const { time } = buildCluster();
  const node2 = { id: 2, name: 'node2' };
  const events = [false as const, false as const, 'a1', 'a2'].map(
    (boot, index): ClusterEvent => ({
      kind: 'loss',
      time: time - 30_000 * index,
      node: { ...node2, boot },
      resources: [],
    }),
  );
  // node1 has lost half of the cluster each time, and node2 has started afresh.
  const state = buildMeasuredCluster(() => false, {
    nodes: 2,
    networkIsolationCount: 4,
    events,
  });
  const restarted = buildMeasuredCluster(() => false, { nodes: 2 }).peerReports[2];
  const peerReports = { ...state.peerReports, ...(restarted && { 2: restarted }) };
  expect(listSummaries({ ...state, peerReports })).toEqual([]);
});

test('a single knet link gets a hint, but no problem', () => {
  const state = buildCluster();
  const { configuration: twoLinks } = state;
  const configuration = twoLinks && {
    ...twoLinks,
    nodes: twoLinks.nodes.map((node) => ({ ...node, links: node.links.slice(0, 1) })),
  };
  expect(findSingleLinkHint(state)).toBeUndefined();
  expect(findSingleLinkHint({ ...state, configuration })).toContain('only one link');
  // The only link can have any number.
  expect(findSingleLinkHint({ ...state, configuration })).not.toMatch(/ring\d_addr/);
  expect(listProblems({ ...state, configuration })).toEqual([]);
});

test('the membership changes that a bad link causes do not hide that link', () => {
  const state = buildMeasuredCluster(atNode(2, LOSSY), { isGathering: true });
  expect(findProblems(state, 'CorosyncSyncStuck')).toHaveLength(1);
  expect(listSummaries(state)).toEqual(['Link 1 of node2 is unstable']);
});
