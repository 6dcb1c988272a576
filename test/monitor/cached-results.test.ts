import { expect, test } from 'vitest';
import {
  setSimulatedLinkState,
  simulateLinkPings,
} from '../../exporter/demo/scenario.ts';
import type { ClusterState } from '../../exporter/health/state.ts';
import {
  createMetricsScrapeFunction,
  type ScrapedClusterMonitor,
} from '../../exporter/metrics/exposition.ts';
import { CpgReason, CsError } from '../../src/index.ts';
import {
  cluster,
  corosync,
  pass,
  read,
  whileTimePasses,
} from '../support/simulation.ts';

const ALL = [1, 2, 3, 4, 5];
const LINK = 'stats.knet.node2.link0';

/** Each fault is followed by its repair, and counters rise more than once. */
const FAULTS: Readonly<Record<string, () => void>> = {
  pings: () => simulateLinkPings(corosync, 2, 0, { sent: 10 }),
  'lost pings': () => simulateLinkPings(corosync, 2, 0, { sent: 10, lost: 3 }),
  'slow link': () => {
    simulateLinkPings(corosync, 2, 0, { sent: 10 });
    corosync.setStats({ [`${LINK}.latency_ave`]: 900, [`${LINK}.mtu`]: 1100 });
  },
  'link down': () => setSimulatedLinkState(corosync, 3, 1, false),
  'link up': () => setSimulatedLinkState(corosync, 3, 1, true),
  retransmits: () => corosync.setStats({ 'stats.srp.mcast_retx': 500 }),
  pause: () =>
    corosync.setStats({
      'stats.schedmiss.0.timestamp': 5n,
      'stats.schedmiss.0.delay': 900,
    }),
  'daemon leaves': () => corosync.groups.get('stonith-ng\0')?.delete(4),
  'exporter stops': () => corosync.stopExporter(4, CpgReason.CPG_REASON_PROCDOWN),
  'node fails': () => corosync.join([1, 2, 3, 4]),
  'quorum lost': () => corosync.join([1]),
  'quorum regained': () => corosync.join(ALL),
  'node renamed': () => corosync.configure({ 'nodelist.node.1.name': 'other' }),
  'new version': () => corosync.configure({ 'totem.config_version': 8 }),
  'dispatch error': () => corosync.failNextDispatch('quorum', CsError.CS_ERR_TRY_AGAIN),
  'second dispatch error': () =>
    corosync.failNextDispatch('quorum', CsError.CS_ERR_TRY_AGAIN),
  'membership change': () => {
    corosync.condition = 'syncing';
    corosync.announceMembers([1, 2, 3]);
  },
  'change completed': () => {
    corosync.announceQuorum();
    corosync.condition = 'running';
  },
  frozen: () => {
    corosync.condition = 'frozen';
  },
  stopped: () => {
    corosync.condition = 'stopped';
  },
  restarted: () => {
    corosync.condition = 'running';
    corosync.join(ALL);
  },
};

/** Copies the arrays and plain objects in a value, so that no cache knows them. */
function copy<T>(value: T): T {
  if (Array.isArray(value)) return value.map(copy) as T;
  if (!value || Object.getPrototypeOf(value) !== Object.prototype) return value;
  // Checks are declarations, which are compared by identity.
  const entries = Object.entries(value).map(([key, each]) => [
    key,
    key === 'check' ? each : copy(each),
  ]);
  return Object.fromEntries(entries) as T;
}

/** Returns a scraper with caches of its own, which omits the metrics that are not in a snapshot. */
function createScraperFor(read: ScrapedClusterMonitor['read']): () => Promise<string> {
  const scrape = createMetricsScrapeFunction({ read, recordMetricErrors: () => {} });
  return async () => (await scrape()).join('').replace(/^(process|nodejs)_.*/gm, '');
}

test('through all faults, cached metrics equal those that are computed afresh', {
  tags: 'slow',
}, async () => {
  const scrapes: { fault: string; state: ClusterState; text: string }[] = [];
  let state = await read();
  const scrape = createScraperFor(async () => state);
  for (const [fault, inject] of Object.entries(FAULTS)) {
    inject();
    for (const seconds of [0, 11]) {
      await pass(seconds);
      state = await read();
      scrapes.push({ fault, state: copy(state), text: await scrape() });
    }
  }
  for (const { fault, state, text } of scrapes)
    expect(text, fault).toBe(await createScraperFor(async () => state)());
});

test('a finished snapshot does not change', { tags: 'slow' }, async () => {
  const snapshots: (readonly [ClusterState, ClusterState])[] = [];
  for (const inject of Object.values(FAULTS)) {
    inject();
    await pass(2);
    const state = await whileTimePasses(cluster.read());
    snapshots.push([state, copy(state)]);
  }
  // An event is the history's, and names a node as the latest configuration does.
  for (const [state, original] of snapshots)
    expect({ ...state, events: [] }).toEqual({ ...original, events: [] });
});
