import { expect, test } from 'vitest';
import { evaluateChecks } from '../../../exporter/health/evaluate.ts';
import { buildCluster } from '../../support/states.ts';

test.each([
  [1, '127.0.0.1', true],
  [1, '127.0.1.1', true],
  [1, '::1', true],
  [1, '192.0.2.1', false],
  [3, '127.0.0.1', false],
])(
  '%i nodes on %s are reported as a stock configuration: %s',
  (count, address, isReported) => {
    const state = buildCluster({ nodes: count });
    const nodes = state.configuration.nodes.map((node) => ({
      ...node,
      links: [{ number: 0, address }],
    }));
    const configuration = { ...state.configuration, nodes };
    const { problems } = evaluateChecks({ ...state, configuration });
    expect(problems.some(({ check }) => check.id === 'CorosyncLoopbackOnly')).toBe(
      isReported,
    );
  },
);
