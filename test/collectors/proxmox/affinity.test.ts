import { describe, expect, test } from 'vitest';
import { assess, started, status } from './pve.ts';

const buildResourceRule = (affinity: string, ...vmids: number[]): string =>
  `resource-affinity: r\n\tresources ${vmids.map((id) => `vm:${id}`)}\n\taffinity ${affinity}\n\n`;

const buildNodeRule = (vmid: number, nodes: string, ...options: string[]): string =>
  `node-affinity: n${vmid}\n\t${[`resources vm:${vmid}`, `nodes ${nodes}`, ...options].join('\n\t')}\n\n`;

/** Returns the status of vm:100, given the number of the node of each guest from vm:100 on. */
function findStatus(nodes: readonly number[], rules: readonly string[], lrms = {}) {
  const guests = nodes.map((node, i) => [`vm:${100 + i}`, started(`node${node}`)]);
  const files = {
    ...status(Object.fromEntries(guests), {}, lrms),
    'ha/rules.cfg': rules.join(''),
  };
  return assess(files).services[0]?.status;
}

const node2InMaintenance = { node2: { mode: 'maintenance' } };

describe('resource affinity', () => {
  test('negative affinity extends to the guests that are kept together', () => {
    const rules = [
      buildResourceRule('positive', 100, 101),
      buildResourceRule('negative', 101, 102),
    ];
    expect(findStatus([1, 1, 3], rules)?.text).toBe('can fail over');
    expect(findStatus([1, 1, 3], rules, node2InMaintenance)).toMatchObject({
      text: 'cannot fail over',
      cause:
        'node2 is in maintenance mode, and negative affinity with vm:102 excludes every eligible node',
    });
  });

  // vm:100 to vm:104 are linked pair by pair, in an order that one pass cannot merge.
  const chain = [103, 100, 102, 101].map((id) =>
    buildResourceRule('positive', id, id + 1),
  );

  test('a node rule applies along a whole chain of positive rules', () => {
    const rules = [...chain, buildNodeRule(104, 'node1,node2', 'strict 1')];
    expect(findStatus([1, 1, 1, 1, 1], rules)?.text).toBe('can fail over');
    expect(findStatus([1, 1, 1, 1, 1], rules, node2InMaintenance)?.text).toBe(
      'cannot fail over',
    );
  });

  test('negative affinity applies along a whole chain of positive rules', () => {
    const rules = [...chain, buildResourceRule('negative', 104, 105)];
    const nodes = [1, 1, 1, 1, 1, 3];
    expect(findStatus(nodes, rules)?.text).toBe('can fail over');
    expect(findStatus(nodes, rules, node2InMaintenance)?.text).toBe('cannot fail over');
  });
});

describe('node affinity', () => {
  test('a strict negative rule excludes its nodes', () => {
    const rules = [buildNodeRule(100, 'node3', 'affinity negative', 'strict 1')];
    expect(findStatus([1], rules)?.text).toBe('can fail over');
    expect(findStatus([1], rules, node2InMaintenance)).toMatchObject({
      text: 'cannot fail over',
      cause:
        'node2 is in maintenance mode, and the HA rule n100 allows the guest only on node1 and node2',
    });
  });

  test('a negative rule that is not strict uses its nodes as a last resort', () => {
    const rules = [buildNodeRule(100, 'node3', 'affinity negative')];
    expect(findStatus([1], rules, node2InMaintenance)?.text).toBe('can fail over');
    // The dead LRM is irrelevant, because the guest would go to node2.
    expect(findStatus([1], rules, { node3: { timestamp: 0 } })?.text).toBe(
      'can fail over',
    );
  });

  test('a strict negative rule that leaves only the current node pins the guest', () => {
    const rules = [buildNodeRule(100, 'node2,node3', 'affinity negative', 'strict 1')];
    expect(findStatus([1], rules)?.text).toBe('pinned to its node');
  });

  test('a negative rule does not keep its guests apart from each other', () => {
    const rule = buildNodeRule(100, 'node3', 'affinity negative').replace(
      'vm:100',
      'vm:100,vm:101,vm:102',
    );
    expect(findStatus([1, 2, 3], [rule])?.text).toBe('can fail over');
  });

  test('an explicit "affinity positive" is an ordinary node rule', () => {
    const rules = [buildNodeRule(100, 'node1,node2', 'affinity positive', 'strict 1')];
    expect(findStatus([1], rules, node2InMaintenance)?.text).toBe('cannot fail over');
  });
});
