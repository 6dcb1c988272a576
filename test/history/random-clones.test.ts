import * as fc from 'fast-check';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { summarizePacemakerServicesAndNodes } from '../../exporter/collectors/pacemaker/services/services.ts';
import { EventHistory } from '../../exporter/history/history.ts';
import { ServiceDowntimeCalculator } from '../../exporter/history/incidents/downtime.ts';
import { HistoryStore } from '../../exporter/history/storing/store.ts';
import type { ResourceManagerEvent } from '../../exporter/model/service.ts';
import { buildPacemaker, buildResource } from '../support/states.ts';

beforeEach(() => vi.useFakeTimers({ toFake: ['Date'] }));
afterEach(() => vi.useRealTimers());

const NODES = ['node1', 'node2'];
const OPTIONS = {
  numRuns: Number(process.env.RUNS ?? 100),
  seed: Number(process.env.SEED ?? 47),
};

type InstanceState = 'working' | 'failed' | 'stopped' | 'starting';

/** The states that can follow each state. */
const NEXT_STATES: Record<InstanceState, readonly InstanceState[]> = {
  working: ['stopped', 'failed'],
  failed: ['stopped', 'stopped'],
  stopped: ['starting', 'working'],
  starting: ['working', 'failed'],
};

/** What can keep the history from seeing a step as it happened. */
const GAPS = ['missedOperation', 'missedStatus', 'refresh', 'exporterRestart'] as const;

interface Step {
  readonly node: string;
  readonly choice: number;
  readonly delayMs: number;
  readonly gaps: readonly (typeof GAPS)[number][];
}

const generateSteps = (gaps: fc.Arbitrary<Step['gaps']>): fc.Arbitrary<Step[]> =>
  fc.array(
    fc.record({
      node: fc.constantFrom(...NODES),
      choice: fc.nat(1),
      delayMs: fc.constantFrom(5_000, 20_000, 100_000),
      gaps,
    }),
    { maxLength: 20, size: 'max' },
  );

function listOperations(
  node: string,
  from: InstanceState,
  to: InstanceState,
): ResourceManagerEvent[] {
  const event = { time: Date.now(), resource: 'proxy', node };
  const task = from === 'starting' ? 'start' : 'monitor';
  if (to === 'starting') return [];
  if (to === 'failed') return [{ ...event, kind: 'failed', task, reason: task }];
  return [{ ...event, kind: to === 'working' ? 'started' : 'stopped' }];
}

function buildStatus(states: ReadonlyMap<string, InstanceState>) {
  const listNodes = (state: InstanceState) =>
    NODES.filter((node) => states.get(node) === state);
  const nodes = [...listNodes('working'), ...listNodes('failed')];
  const resources = [
    buildResource('proxy', [], {
      clone: 'proxy-clone',
      starting: listNodes('starting'),
      active: nodes.map((node) => ({
        node,
        promoted: false,
        failed: states.get(node) === 'failed',
      })),
    }),
  ];
  return summarizePacemakerServicesAndNodes(
    buildPacemaker(resources, { isSimulationPending: states.size < NODES.length }),
    [{ name: 'proxy', resources, nodes, promoted: [], status: { kind: 'ready' } }],
    [],
  );
}

/** Plays steps on a clone whose instances are older than the history. */
function play(steps: readonly Step[]) {
  vi.setSystemTime(0);
  const store = new HistoryStore();
  let history = new EventHistory({ store });
  const states = new Map<string, InstanceState>(NODES.map((node) => [node, 'working']));
  const seenWorkingAt: number[] = [];
  let trueDowntimeMs = 0;
  const report = (visible = states) => {
    history.setResourceManager(buildStatus(visible));
    if ([...visible.values()].includes('working')) seenWorkingAt.push(Date.now());
  };
  const wait = (ms: number) => {
    if (![...states.values()].includes('working')) trueDowntimeMs += ms;
    vi.setSystemTime(Date.now() + ms);
  };
  report();
  for (const { node, choice, delayMs, gaps } of steps) {
    wait(1_000);
    const from = states.get(node) as InstanceState;
    const to = NEXT_STATES[from][choice] as InstanceState;
    states.set(node, to);
    if (gaps.includes('exporterRestart')) history = new EventHistory({ store });
    if (!gaps.includes('missedOperation'))
      history.recordServiceEvents(listOperations(node, from, to));
    wait(1_000);
    // A refresh hides the other instance until it has been probed.
    if (gaps.includes('refresh')) report(new Map([[node, to]]));
    else if (!gaps.includes('missedStatus')) report();
    wait(delayMs);
    if (!gaps.includes('missedStatus')) report();
  }
  const calculator = new ServiceDowntimeCalculator({
    services: buildStatus(states).services,
    events: history.timeline,
    now: Date.now(),
    lacksQuorum: false,
  });
  const downtimes = history.timeline.flatMap(
    (event) => calculator.measure([event]).downtimes,
  );
  return { downtimes, seenWorkingAt, trueDowntimeMs };
}

test('the downtime of a clone never covers a status with a working instance', async () => {
  const gaps = fc.oneof(fc.constant([]), fc.subarray([...GAPS]));
  await fc.assert(
    fc.property(generateSteps(gaps), (steps) => {
      const { downtimes, seenWorkingAt } = play(steps);
      for (const { startedAt, durationMs } of downtimes)
        expect(
          seenWorkingAt.filter(
            (time) => time > startedAt && time < startedAt + durationMs,
          ),
        ).toEqual([]);
    }),
    OPTIONS,
  );
});

test('a history that has missed nothing lists the whole downtime of a clone', async () => {
  await fc.assert(
    fc.property(generateSteps(fc.constant([])), (steps) => {
      const { downtimes, trueDowntimeMs } = play(steps);
      expect(downtimes.reduce((sum, each) => sum + each.durationMs, 0)).toBe(
        trueDowntimeMs,
      );
    }),
    OPTIONS,
  );
});
