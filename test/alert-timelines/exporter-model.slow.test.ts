import { afterEach, describe, expect, test, vi } from 'vitest';
import { createDemoCorosync } from '../../exporter/demo/scenario.ts';
import type { SimulatedCorosync } from '../../exporter/demo/simulated-corosync.ts';
import { AlertTracker } from '../../exporter/health/alert-tracker.ts';
import { ClusterMonitor } from '../../exporter/monitor/cluster-monitor.ts';
import { createScraper } from '../support/expose-text.ts';
import { ExporterModel, type Scrape } from './exporter-model.ts';
import type { NodeState } from './ground-truth.ts';
import type { Timeline } from './timeline.ts';

const MODELLED =
  /^corosync_(up|quorum_quorate|quorum_losses_total|quorum_lost_seconds)$|^corosync_membership_member |to=inquorate|connects_total library=quorum|^corosync_node_info local=true|success collector=corosync|^corosync_health_check check=Corosync(NodeWithoutQuorum|NodeMissing|ExporterCollectorFailed) /;
const ALL = [1, 2, 3, 4, 5];
/** The members that node1 sees, or a fault of node1. */
type Step = readonly number[] | 'Corosync is dead' | 'the exporter restarts';
const repeat = (count: number, step: Step): Step[] => Array(count).fill(step);

/** Stories with one step every ten seconds. */
const STORIES: Readonly<Record<string, readonly Step[]>> = {
  'quorum is lost, flaps, and is lost again': [
    ALL,
    [1, 2, 3],
    ...repeat(3, [1]),
    [1, 2],
    ALL,
    [1],
    ...repeat(11, ALL),
    ...repeat(14, [1]),
  ],
  'Corosync dies with and without quorum, and returns': [
    'Corosync is dead',
    ALL,
    ...repeat(2, 'Corosync is dead'),
    ALL,
    'Corosync is dead',
    [1],
    ...repeat(2, 'Corosync is dead'),
    ...repeat(2, [1]),
    ...repeat(11, 'Corosync is dead'),
    [1],
    ...repeat(32, 'Corosync is dead'),
    [1],
    ALL,
  ],
  'the exporter restarts': [
    ALL,
    'the exporter restarts',
    ...repeat(3, [1]),
    'the exporter restarts',
    ...repeat(2, [1]),
    'Corosync is dead',
    'the exporter restarts',
    ALL,
  ],
};

function parseModelledSeries(text: string): Scrape {
  const series = Array.from(
    text.matchAll(/^(\w+)(?:\{(.*)\})? (\S+)$/gm),
    ([, name, labels = '', value]) => {
      const pairs = Array.from(
        labels.matchAll(
          /\b(check|collector|library|local|node|node_id|state|to)="(\w+)"/g,
        ),
        ([, label, text]) => `${label}=${text}`,
      );
      const byName = (pair: string): string => pair.replace('=', ' ');
      pairs.sort((a, b) => (byName(a) < byName(b) ? -1 : 1));
      return [[name, ...pairs].join(' '), Math.round(Number(value))] as const;
    },
  );
  return new Map([['up', 1], ...series.filter(([key]) => MODELLED.test(key))]);
}

/** Starts the real exporter without a state directory, and returns a function that scrapes it. */
function startExporter(
  corosync: SimulatedCorosync,
  override: Timeline['override'],
  failsEvaluation: boolean,
): () => Promise<string> {
  const alertTracker = new AlertTracker();
  if (failsEvaluation)
    alertTracker.update = () => {
      throw new Error('injected by the test');
    };
  const selector = { checkId: 'CorosyncNodeWithoutQuorum' };
  const overrides = override
    ? [{ key: '', selector, forSeconds: override === 'never' ? Infinity : override }]
    : [];
  return createScraper(
    new ClusterMonitor({
      corosync,
      joinsGroups: false,
      alertTracker,
      settings: { overrides },
    }),
  );
}

afterEach(() => vi.useRealTimers());

describe.each(Object.entries(STORIES))('when %s', (_, steps) => {
  test.each([
    ['by default', undefined, false],
    ['with a longer delay', 120, false],
    ['with a muted check', 'never', false],
    ['with a failing evaluation', undefined, true],
  ] as const)(
    'the model exposes what the exporter does %s',
    async (_, override, failsEvaluation) => {
      vi.useFakeTimers({ toFake: ['performance'] });
      const corosync = createDemoCorosync();
      const start = () => ({
        scrape: startExporter(corosync, override, failsEvaluation),
        model: new ExporterModel({
          size: 5,
          ...(override && { override }),
        }),
      });
      let exporter = start();
      let members: readonly number[] | undefined;
      for (const [index, step] of steps.entries()) {
        if (step === 'the exporter restarts') exporter = start();
        else members = step === 'Corosync is dead' ? undefined : step;
        const node: NodeState = {
          id: 1,
          daemon: members ? 'running' : 'crashed',
          hasPower: true,
          hasExporter: true,
          isReachable: true,
          network: '',
          failsEvaluation,
          ...(members && { members, quorate: members.length > 2 }),
        };
        corosync.condition = members ? 'running' : 'stopped';
        if (members) corosync.join(members);
        exporter.model.observe(node, [], 10 * index);
        expect(parseModelledSeries(await exporter.scrape()), `step ${index}`).toEqual(
          exporter.model.scrape(node, 10 * index),
        );
        vi.advanceTimersByTime(10_000);
      }
    },
  );
});
