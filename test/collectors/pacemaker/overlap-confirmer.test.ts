import { expect, test, vi } from 'vitest';
import { OverlapConfirmer } from '../../../exporter/collectors/pacemaker/reading/overlap-confirmer.ts';
import { pass } from '../../support/simulation.ts';
import { buildPacemaker, buildResource } from '../../support/states.ts';

const events = [
  { kind: 'duplicate', time: 0, resource: 'web', node: 'node1', other: 'node2' },
];
const buildOverlap = (more = {}) =>
  buildPacemaker([
    buildResource('web', ['node1', 'node2'], {
      duplicates: ['node1', 'node2'],
      ...more,
    }),
  ]);

test.each([{ managed: false }, { blocked: true }])(
  'with %o, an overlap counts only after a fresh status',
  async (more) => {
    const refresh = vi.fn(async () => true);
    const confirmer = new OverlapConfirmer(refresh);
    expect(confirmer.filter(events, buildOverlap(more), ['node1'])).toEqual([]);
    await pass(16);
    expect(refresh).toHaveBeenCalledOnce();
    expect(confirmer.filter(events, buildOverlap(more), ['node1'])).toEqual(events);
    confirmer.filter([], buildPacemaker([buildResource('web', ['node2'])]), []);
    expect(confirmer.filter(events, buildOverlap(more), ['node1'])).toEqual([]);
  },
);

test('an overlap that Pacemaker ends by itself counts at once', () => {
  expect(
    new OverlapConfirmer(async () => true).filter(events, buildOverlap(), []),
  ).toEqual(events);
});

test('a blocked overlap of nodes that were only cut off counts at once', () => {
  const confirmer = new OverlapConfirmer(async () => true);
  const state = buildOverlap({ blocked: true });
  expect(confirmer.filter(events, state, ['node1', 'node2'])).toEqual(events);
});
