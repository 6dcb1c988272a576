import { afterEach, expect, test, vi } from 'vitest';
import { createDemoCorosync } from '../../exporter/demo/scenario.ts';
import { AlertTracker } from '../../exporter/health/alert-tracker.ts';
import { ClusterMonitor } from '../../exporter/monitor/cluster-monitor.ts';
import { createScraper } from '../support/expose-text.ts';
import { ExporterModel, type Scrape } from './exporter-model.ts';
import type { NodeState } from './ground-truth.ts';

const MODELLED =
  /^corosync_(up|quorum_quorate|quorum_lost_seconds)$|^corosync_membership_member |to=inquorate|^corosync_node_info local=true|success collector=corosync|^corosync_health_check check=Corosync(NodeWithoutQuorum|ExporterCollectorFailed) .*state=firing/;
const ALL = [1, 2, 3, 4, 5];
/** The members that node1 sees, every ten seconds. Quorum is lost, flaps, and is lost again. */
const MEMBERS = [
  ALL,
  [1, 2, 3],
  [1],
  [1],
  [1],
  [1, 2],
  ALL,
  [1],
  ...Array(11).fill(ALL),
  ...Array(14).fill([1]),
];

function parseModelledSeries(text: string): Scrape {
  const series = Array.from(
    text.matchAll(/^(\w+)(?:\{(.*)\})? (\S+)$/gm),
    ([, name, labels = '', value]) => {
      const pairs = Array.from(
        labels.matchAll(/\b(check|collector|local|node|node_id|state|to)="(\w+)"/g),
        ([, label, text]) => `${label}=${text}`,
      );
      const byName = (pair: string): string => pair.replace('=', ' ');
      pairs.sort((a, b) => (byName(a) < byName(b) ? -1 : 1));
      return [[name, ...pairs].join(' '), Math.round(Number(value))] as const;
    },
  );
  return new Map([['up', 1], ...series.filter(([key]) => MODELLED.test(key))]);
}

afterEach(() => vi.useRealTimers());

test.each([
  ['by default', undefined, false],
  ['with a longer delay', 120, false],
  ['with a muted check', 'never', false],
  ['when the evaluation fails', undefined, true],
] as const)(
  'the model exposes what the exporter does %s',
  async (_, override, failsEvaluation) => {
    vi.useFakeTimers({ toFake: ['performance'] });
    const corosync = createDemoCorosync();
    const alertTracker = new AlertTracker();
    if (failsEvaluation)
      alertTracker.update = () => {
        throw new Error('injected by the test');
      };
    const selector = { checkId: 'CorosyncNodeWithoutQuorum' };
    const overrides = override
      ? [{ key: '', selector, forSeconds: override === 'never' ? Infinity : override }]
      : [];
    const scrape = createScraper(
      new ClusterMonitor({
        corosync,
        joinsGroups: false,
        alertTracker,
        settings: { overrides },
      }),
    );
    const model = new ExporterModel({
      size: 5,
      oldExporters: [],
      ...(override && { override }),
    });
    for (const [step, members] of MEMBERS.entries()) {
      const node: NodeState = {
        id: 1,
        daemon: 'running',
        hasPower: true,
        hasExporter: true,
        isReachable: true,
        network: '',
        failsEvaluation,
        members,
        quorate: members.length > 2,
      };
      corosync.join(members);
      model.observe(node, 10 * step);
      expect(parseModelledSeries(await scrape()), `step ${step}`).toEqual(
        model.scrape(node, 10 * step),
      );
      vi.advanceTimersByTime(10_000);
    }
  },
);
