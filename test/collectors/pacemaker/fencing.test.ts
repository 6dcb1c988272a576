import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import {
  explainObstacleWithNextStep,
  type ResourceObstacleKind,
} from '../../../exporter/collectors/pacemaker/causes.ts';
import { parsePacemakerStatus } from '../../../exporter/collectors/pacemaker/parse/crm-mon.ts';
import { isResourceConfirmedDown } from '../../../exporter/collectors/pacemaker/resource-status.ts';
import { findFailoverBlockers } from '../../../exporter/collectors/pacemaker/services/failover.ts';
import { findFencingObstacle } from '../../../exporter/collectors/pacemaker/services/fencing.ts';
import type {
  PacemakerResource,
  PacemakerState,
} from '../../../exporter/collectors/pacemaker/state.ts';
import {
  buildPacemaker,
  buildPacemakerNode,
  buildResource,
} from '../../support/states.ts';
import { assess, formatIdentity } from './assess.ts';

const status = readFileSync(
  new URL('situations/cloned-group-status.xml', import.meta.url),
  'utf8',
);
const nvpairs = (values: Readonly<Record<string, string>>) =>
  Object.entries(values)
    .map(([name, value]) => `<nvpair name="${name}" value="${value}"/>`)
    .join('');

/** Parses a cluster whose only device is called `fence`, and returns how node1 can be fenced. */
function parseFencing(
  parameters: Readonly<Record<string, string>>,
  { topology = '', options = {}, agent = 'fence_azure_arm', moreSets = '' } = {},
) {
  const nodes = [1, 2, 3].map((id) => `<node id="${id}" uname="node${id}"/>`).join('');
  const device = `<primitive id="fence"><instance_attributes>${nvpairs(parameters)}</instance_attributes>${moreSets}</primitive>`;
  const state = parsePacemakerStatus(
    status.replace(/stonith:\w+/, `stonith:${agent}`),
    `<configuration><crm_config><set>${nvpairs(options)}</set></crm_config><nodes>${nodes}</nodes>
    <resources>${device}</resources><fencing-topology>${topology}</fencing-topology></configuration>`,
  ) as PacemakerState;
  const cause = findFencingObstacle('node1', { ...state, fencingEnabled: true });
  const uncertainty = cause?.kind === 'unknownTargets' ? cause : undefined;
  return {
    watchdog: state.watchdogFencing,
    hasDelay: state.hasFencingDelay,
    devices: state.nodes[0]?.fencedBy,
    uncertainty,
  };
}

const level = (target: string, devices = 'fence') =>
  `<fencing-level index="1" ${target} devices="${devices}"/>`;
const devicesWith = (topology: string) => parseFencing({}, { topology }).devices;

describe('the targets of a fence device', () => {
  test.each([
    [
      `<instance_attributes><rule/>${nvpairs({ pcmk_host_list: 'node1' })}</instance_attributes>`,
      true,
    ],
    [
      `<instance_attributes><rule/>${nvpairs({ delay: '5' })}</instance_attributes>`,
      false,
    ],
  ])('with %s are unknown: %s', (moreSets, isUnknown) => {
    const { uncertainty } = parseFencing({ pcmk_host_list: 'node1' }, { moreSets });
    expect(uncertainty !== undefined).toBe(isUnknown);
  });

  test.each([
    [
      'include a node in pcmk_host_list, in any case',
      { pcmk_host_list: 'node2,Node1' },
      [['fence']],
    ],
    ['exclude a node that pcmk_host_list omits', { pcmk_host_list: 'node2,node3' }, []],
    [
      'include a node in pcmk_host_map',
      { pcmk_host_map: 'node1:1,2;node2:3' },
      [['fence']],
    ],
    [
      'exclude a node whose name is only a port in pcmk_host_map',
      { pcmk_host_map: 'node2:node1' },
      [],
    ],
    ['may include any node if there is no list', {}, [['fence']]],
    [
      'include the node that an agent parameter names',
      { hostname: 'node1' },
      [['fence']],
    ],
    [
      'exclude a node if an agent parameter names another one',
      { hostname: 'node2' },
      [],
    ],
    [
      'may include any node with pcmk_host_check=dynamic-list',
      { pcmk_host_list: 'node2', pcmk_host_check: 'dynamic-list' },
      [['fence']],
    ],
  ])('%s', (_, parameters, devices) => {
    expect(parseFencing(parameters as Record<string, string>).devices).toEqual(devices);
  });

  test.each([
    ['lists virtual machines', {}, 'fence_azure_arm'],
    ['has its own list parameter', { hostlist: 'node1:vm-0' }, 'external/libvirt'],
    [
      'queries the hardware',
      { pcmk_host_list: 'node1', pcmk_host_check: 'dynamic-list' },
      'fence_ipmilan',
    ],
  ])('are unknown if the agent %s', (_, parameters, agent) => {
    const { uncertainty } = parseFencing(parameters as Record<string, string>, {
      agent,
    });
    expect(uncertainty && explainObstacleWithNextStep(uncertainty)).toEqual({
      text: 'fence device fence has no static host list, so it is unknown whether it can fence node1',
      command: 'stonith_admin --list node1',
    });
  });

  test.each([
    ['pcmk_host_list has the node', { pcmk_host_list: 'node1' }, 'fence_azure_arm'],
    ['pcmk_host_check is none', { pcmk_host_check: 'none' }, 'fence_azure_arm'],
    ['pcmk_host_list omits the node', { pcmk_host_list: 'node2' }, 'fence_azure_arm'],
    ['the agent is fence_sbd', {}, 'fence_sbd'],
    ['the agent is external/sbd, as on SUSE', {}, 'external/sbd'],
  ])('are known if %s', (_, parameters, agent) => {
    const { uncertainty } = parseFencing(parameters as Record<string, string>, {
      agent,
    });
    expect(uncertainty).toBeUndefined();
  });

  test("follow the topology, where a level for the node's name takes precedence", () => {
    expect(devicesWith(level('target="node1"'))).toEqual([['fence']]);
    expect(devicesWith(level('target="node1"', 'gone'))).toEqual([]);
    expect(devicesWith(level('target="node1"', 'fence,gone'))).toEqual([]);
    expect(
      devicesWith(level('target-pattern="node"') + level('target="node1"', 'gone')),
    ).toEqual([]);
  });

  test('need all devices to work if a topology level uses a pattern or an attribute', () => {
    for (const target of [
      'target-pattern="node[12]"',
      'target-attribute="rack" target-value="1"',
    ]) {
      expect(devicesWith(level(target))).toEqual([['fence']]);
      expect(devicesWith(level(target, 'fence,gone'))).toEqual([]);
    }
    const other = { pcmk_host_list: 'node2' };
    const topology = level('target-pattern="node2"');
    expect(parseFencing(other, { topology }).devices).toEqual([]);
  });

  test('do not matter if Pacemaker relies on the watchdog', () => {
    expect(
      parseFencing({}, { options: { 'stonith-watchdog-timeout': '10s' } }).watchdog,
    ).toBe(true);
    expect(
      parseFencing({}, { options: { 'stonith-watchdog-timeout': '0' } }).watchdog,
    ).toBe(false);
    // Pacemaker 3.0.2 prefers the new name.
    const both = { 'stonith-watchdog-timeout': '10s', 'fencing-watchdog-timeout': '0' };
    expect(parseFencing({}, { options: both }).watchdog).toBe(false);
  });
});

describe('a failover needs working fencing', () => {
  const vip = buildResource('vip', ['node1']);
  const device = (id: string, options: Partial<PacemakerResource> = {}) =>
    buildResource(id, ['node2'], { agent: 'stonith:fence_ipmilan', ...options });
  const withStoppedDevice = (kind: ResourceObstacleKind, ...nodes: string[]) => ({
    resources: [
      device('a'),
      device('b', { active: [], cause: { kind, name: 'b', nodes } }),
      vip,
    ],
  });
  const both = [device('a'), device('b'), vip];
  const disabled = device('b', {
    active: [],
    disabled: true,
    disabledBy: { kind: 'disabled', name: 'b' },
  });

  test.each([
    [
      'one of two alternative devices is enough',
      [['a'], ['b']],
      withStoppedDevice('failed', 'node2', 'node3'),
      undefined,
    ],
    [
      'both devices for two power supplies are needed',
      [['a', 'b']],
      withStoppedDevice('failed', 'node2', 'node3'),
      /because b failed on node2/,
    ],
    [
      'a failed device prevents it',
      [['b']],
      withStoppedDevice('failed', 'node2', 'node3'),
      /^its fence device is unusable/,
    ],
    [
      'a device that is starting is enough',
      [['b']],
      withStoppedDevice('soon'),
      undefined,
    ],
    [
      'an unmanaged device is enough',
      [['b']],
      withStoppedDevice('unmanaged'),
      undefined,
    ],
    [
      'a device whose start waits for an ordering is enough',
      [['b']],
      withStoppedDevice('order'),
      undefined,
    ],
    [
      'an unmanaged device that is also disabled prevents it',
      [['b']],
      {
        resources: [
          device('b', {
            active: [],
            cause: { kind: 'unmanaged', others: [{ kind: 'disabled', name: 'b' }] },
          }),
          vip,
        ],
      },
      /because b is disabled$/,
    ],
    [
      'a disabled device prevents it',
      [['b']],
      { resources: [device('a'), disabled, vip] },
      /because b is disabled$/,
    ],
    [
      'a device that is banned from the other nodes prevents it',
      [['b']],
      withStoppedDevice('ban', 'node2', 'node3'),
      /because b is banned/,
    ],
    [
      'a missing device prevents it',
      [],
      { resources: both },
      /^no fence device can fence node1$/,
    ],
  ])('%s', (_, fencedBy, options, reason) => {
    const nodes = [
      buildPacemakerNode(1, { fencedBy }),
      buildPacemakerNode(2),
      buildPacemakerNode(3),
    ];
    const now = buildPacemaker([], { nodes, ...options });
    const simulation = { node: 'node1', causes: new Map(), quorate: true };
    const losses = findFailoverBlockers(now, simulation);
    expect(losses.map(({ resources }) => resources)).toEqual(reason ? [['vip']] : []);
    if (reason) expect(losses[0]?.cause).toMatch(reason);
  });

  test('it is uncertain if only the device knows its targets', () => {
    const unknown = device('b', { targets: 'unknown' });
    const getStatus = (fencedBy: string[][], ...services: PacemakerResource[]) => {
      const nodes = [buildPacemakerNode(1, { fencedBy }), buildPacemakerNode(2)];
      const state = buildPacemaker([], {
        nodes,
        resources: [device('a'), unknown, ...services],
      });
      const { services: found } = assess(state);
      return [found[0]?.status.text, found[0]?.status.command];
    };
    const command = 'stonith_admin --list node1';
    expect(getStatus([['b']], vip)).toEqual(['might not fail over', command]);
    expect(getStatus([['a', 'b']], vip)).toEqual(['might not fail over', command]);
    expect(getStatus([['a'], ['b']], vip)).toEqual(['can fail over', undefined]);
    // A clone continues on node2, whatever happens to node1.
    const everywhere = buildResource('ping', ['node1', 'node2']);
    expect(getStatus([['b']], everywhere)).toEqual(['can fail over', undefined]);
  });

  const failed = (node: string) =>
    ({ kind: 'fencingFailed', time: 1, node, by: 'node3' }) as const;

  test.each<[string, string[][], Partial<PacemakerState>, string | undefined]>([
    ['fencing is disabled', [], { fencingEnabled: false }, undefined],
    ['the watchdog fences', [], { watchdogFencing: true }, undefined],
    [
      'there is no device, which the simulation reports',
      [],
      { resources: [vip] },
      undefined,
    ],
    [
      'its device is disabled, and has failed before',
      [['b']],
      { events: [failed('node1')] },
      'disabled',
    ],
    [
      'its first level is disabled, and the second uncertain',
      [['b'], ['c']],
      {},
      'unknownTargets',
    ],
    [
      'one of its devices has failed for another node',
      [['fence', 'a']],
      { events: [failed('node2')] },
      'fencingFailed',
    ],
    [
      'it has only the watchdog, and a device has failed',
      [],
      { watchdogFencing: true, events: [failed('node2')] },
      undefined,
    ],
    [
      'a retry has worked within the second',
      [['a']],
      { events: [{ ...failed('node1'), kind: 'fenced' }, failed('node1')] },
      undefined,
    ],
    [
      'that retry is listed last',
      [['a']],
      { events: [failed('node1'), { ...failed('node1'), kind: 'fenced' }] },
      undefined,
    ],
  ])('the obstacle to fencing a node if %s', (_, fencedBy, options, kind) => {
    const state = buildPacemaker(
      [device('a'), disabled, device('c', { targets: 'unknown' })],
      {
        nodes: [buildPacemakerNode(1, { fencedBy }), buildPacemakerNode(2)],
        ...options,
      },
    );
    expect(findFencingObstacle('node1', state)?.kind).toBe(kind);
  });

  test.each([
    [{}, true],
    [{ fencingEnabled: false }, false],
    [{ maintenance: true }, false],
  ])('with %j, a disabled device is reported: %s', (options, isReported) => {
    const identities = assess(buildPacemaker([disabled], options)).problems.map(
      formatIdentity,
    );
    expect(identities.includes('PacemakerFenceDeviceUnavailable b')).toBe(isReported);
  });

  test.each<[string, PacemakerResource, boolean]>([
    ['is disabled', disabled, true],
    [
      'has failed',
      device('b', { active: [], cause: { kind: 'failed', name: 'b' } }),
      true,
    ],
    [
      'waits for a node in standby',
      device('b', { active: [], cause: { kind: 'standby', name: 'node2' } }),
      false,
    ],
  ])(
    'a device that prevents a failover has its own alert only for a fault: it %s',
    (_, b, isReported) => {
      const nodes = [
        buildPacemakerNode(1, { fencedBy: [['b']] }),
        buildPacemakerNode(2),
      ];
      const state = buildPacemaker([b, vip], { nodes });
      const failoverBlockers = findFailoverBlockers(state, {
        node: 'node1',
        causes: new Map(),
        quorate: true,
      });
      const { problems } = assess(state, () => ({
        blockedResources: ['vip'],
        failoverBlockers,
      }));
      expect(problems.map(formatIdentity)).toEqual([
        ...(isReported ? ['PacemakerFenceDeviceUnavailable b'] : []),
        'PacemakerFailoverNotReady vip node1',
      ]);
    },
  );

  test('a vote that is always needed does not hide a device that the other node cannot use', () => {
    const findDevice = (online: boolean) => {
      const nodes = [
        buildPacemakerNode(1, { fencedBy: [['a']] }),
        buildPacemakerNode(2, { online }),
      ];
      return findFailoverBlockers(buildPacemaker([device('a'), vip], { nodes }), {
        node: 'node1',
        causes: new Map([['a', { kind: 'failed', name: 'a', nodes: ['node2'] }]]),
        quorate: false,
      })[0]?.fenceDevice;
    };
    expect([true, false].map(findDevice)).toEqual(['a', undefined]);
  });

  test('a stopped device is down only if it cannot run, because Pacemaker still uses it', () => {
    const cause = { kind: 'failed', name: 'b' } as const;
    const state = buildPacemaker([]);
    expect(isResourceConfirmedDown(device('b', { active: [], cause }), state)).toBe(
      true,
    );
    expect(isResourceConfirmedDown(device('b', { active: [] }), state)).toBe(false);
  });

  test('a failed device is reported even while a node is unclean', () => {
    const nodes = [
      buildPacemakerNode(1, { unclean: true }),
      buildPacemakerNode(2),
      buildPacemakerNode(3),
    ];
    const state = buildPacemaker([], {
      nodes,
      ...withStoppedDevice('failed', 'node2'),
    });
    const { problems } = assess(state);
    expect(problems.map(formatIdentity)).toEqual([
      'PacemakerNodeUnclean/unfenced node1',
      'PacemakerFenceDeviceUnavailable b',
    ]);
    expect(problems[1]?.cause).toMatch(/^b failed on node2/);
  });

  test('fence_kdump alone cannot fence a node', () => {
    const xml = status.replace(/stonith:\w+/, 'stonith:fence_kdump');
    expect(parsePacemakerStatus(xml, '')?.nodes[0]?.fencedBy).toEqual([]);
  });
});

test.each([
  [{ delay: '15' }, true],
  [{ pcmk_delay_max: '10s' }, true],
  [{ pcmk_delay_base: '5s' }, true],
  [{ delay: '0' }, false],
  [{}, false],
])('the device parameters %o count as a fencing delay: %s', (parameters, expected) => {
  expect(parseFencing(parameters).hasDelay).toBe(expected);
});

test('a fencing delay that depends on a rule is not reported as missing', () => {
  const moreSets = `<instance_attributes><rule/>${nvpairs({ pcmk_delay_base: '5' })}</instance_attributes>
    <instance_attributes>${nvpairs({ pcmk_delay_base: '0' })}</instance_attributes>`;
  expect(parseFencing({}, { moreSets }).hasDelay).toBe(true);
});
