import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { explainCause } from '../../../exporter/collectors/pacemaker/causes.ts';
import { lossesIn } from '../../../exporter/collectors/pacemaker/failover.ts';
import { whyUnfenceable } from '../../../exporter/collectors/pacemaker/fencing.ts';
import { parseStatus } from '../../../exporter/collectors/pacemaker/parse/crm-mon.ts';
import { isDown } from '../../../exporter/collectors/pacemaker/resource-status.ts';
import { managerOf } from '../../../exporter/collectors/pacemaker/services.ts';
import type {
  PacemakerState,
  Resource,
} from '../../../exporter/collectors/pacemaker/state.ts';
import { buildPacemaker, pacemakerNode, resource } from '../../support/states.ts';

const status = readFileSync(
  new URL('situations/cloned-group-status.xml', import.meta.url),
  'utf8',
);
const nvpairs = (values: Readonly<Record<string, string>>) =>
  Object.entries(values)
    .map(([name, value]) => `<nvpair name="${name}" value="${value}"/>`)
    .join('');

/** Which devices can fence node1, if the only one is called `fence`. */
function fencingOf(
  parameters: Readonly<Record<string, string>>,
  { topology = '', options = {}, agent = 'fence_azure_arm' } = {},
) {
  const nodes = [1, 2, 3].map((id) => `<node id="${id}" uname="node${id}"/>`).join('');
  const device = `<primitive id="fence"><instance_attributes>${nvpairs(parameters)}</instance_attributes></primitive>`;
  const state = parseStatus(
    status.replace(/stonith:\w+/, `stonith:${agent}`),
    `<configuration><crm_config><set>${nvpairs(options)}</set></crm_config><nodes>${nodes}</nodes>
    <resources>${device}</resources><fencing-topology>${topology}</fencing-topology></configuration>`,
  ) as PacemakerState;
  const cause = whyUnfenceable('node1', { ...state, fencing: true });
  const doubt = cause?.kind === 'unknownTargets' ? cause : undefined;
  return { watchdog: state.watchdog, devices: state.nodes[0]?.fencedBy, doubt };
}

const level = (target: string, devices = 'fence') =>
  `<fencing-level index="1" ${target} devices="${devices}"/>`;
const devicesWith = (topology: string) => fencingOf({}, { topology }).devices;

describe('a fence device is for a node', () => {
  test.each([
    ['that is in its list', { pcmk_host_list: 'node2,Node1' }, [['fence']]],
    ['that is not', { pcmk_host_list: 'node2,node3' }, []],
    ['that has a port', { pcmk_host_map: 'node1:1,2;node2:3' }, [['fence']]],
    ['unless it is only the port of another one', { pcmk_host_map: 'node2:node1' }, []],
    ['if it has no list', {}, [['fence']]],
    ['that one of its own parameters names', { hostname: 'node1' }, [['fence']]],
    ['unless that names another one', { hostname: 'node2' }, []],
    [
      'if it asks the hardware',
      { pcmk_host_list: 'node2', pcmk_host_check: 'dynamic-list' },
      [['fence']],
    ],
  ])('%s', (_, parameters, devices) => {
    expect(fencingOf(parameters as Record<string, string>).devices).toEqual(devices);
  });

  test.each([
    ['one that lists virtual machines', {}, 'fence_azure_arm'],
    ['one with a list of its own', { hostlist: 'node1:vm-0' }, 'external/libvirt'],
    [
      'one that asks the hardware',
      { pcmk_host_list: 'node1', pcmk_host_check: 'dynamic-list' },
      'fence_ipmilan',
    ],
  ])('and only the device knows which: %s', (_, parameters, agent) => {
    const { doubt } = fencingOf(parameters as Record<string, string>, { agent });
    expect(doubt && explainCause(doubt)).toEqual({
      text: 'only fence itself knows whether it can switch off node1',
      command: 'stonith_admin --list node1',
    });
  });

  test.each([
    ['its list says it', { pcmk_host_list: 'node1' }, 'fence_azure_arm'],
    ['it is for every node', { pcmk_host_check: 'none' }, 'fence_azure_arm'],
    ['it is not for this one', { pcmk_host_list: 'node2' }, 'fence_azure_arm'],
    ['each node tells SBD its name', {}, 'fence_sbd'],
    ['and also on SUSE', {}, 'external/sbd'],
  ])('which is known if %s', (_, parameters, agent) => {
    const { doubt } = fencingOf(parameters as Record<string, string>, { agent });
    expect(doubt).toBeUndefined();
  });

  test('as the topology says, by name first', () => {
    expect(devicesWith(level('target="node1"'))).toEqual([['fence']]);
    expect(devicesWith(level('target="node1"', 'gone'))).toEqual([]);
    expect(devicesWith(level('target="node1"', 'fence,gone'))).toEqual([]);
    expect(
      devicesWith(level('target-pattern="node"') + level('target="node1"', 'gone')),
    ).toEqual([]);
  });

  test('and all devices have to work if a pattern or an attribute chooses them', () => {
    for (const target of [
      'target-pattern="node[12]"',
      'target-attribute="rack" target-value="1"',
    ]) {
      expect(devicesWith(level(target))).toEqual([['fence']]);
      expect(devicesWith(level(target, 'fence,gone'))).toEqual([]);
    }
    const other = { pcmk_host_list: 'node2' };
    const topology = level('target-pattern="node2"');
    expect(fencingOf(other, { topology }).devices).toEqual([]);
  });

  test('and a watchdog is enough if Pacemaker relies on it', () => {
    expect(
      fencingOf({}, { options: { 'stonith-watchdog-timeout': '10s' } }).watchdog,
    ).toBe(true);
    expect(
      fencingOf({}, { options: { 'stonith-watchdog-timeout': '0' } }).watchdog,
    ).toBe(false);
    // Pacemaker 3.0.2 prefers the new name.
    const both = { 'stonith-watchdog-timeout': '10s', 'fencing-watchdog-timeout': '0' };
    expect(fencingOf({}, { options: both }).watchdog).toBe(false);
  });
});

describe('nothing runs again if the node cannot be fenced', () => {
  const vip = resource('vip', ['node1']);
  const device = (id: string, options: Partial<Resource> = {}) =>
    resource(id, ['node2'], { agent: 'stonith:fence_ipmilan', ...options });
  const because = (kind: string, ...nodes: string[]) => ({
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
      'a device of two has failed',
      [['a'], ['b']],
      because('failed', 'node2', 'node3'),
      undefined,
    ],
    [
      'two power supplies, and one switch has failed',
      [['a', 'b']],
      because('failed', 'node2', 'node3'),
      /as b has failed on node2/,
    ],
    [
      'its own device has failed',
      [['b']],
      because('failed', 'node2', 'node3'),
      /^its fence device would not work/,
    ],
    ['its own device is being started', [['b']], because('soon'), undefined],
    [
      'its own device is disabled',
      [['b']],
      { resources: [device('a'), disabled, vip] },
      /as b is disabled$/,
    ],
    [
      'its own device may run nowhere else',
      [['b']],
      because('ban', 'node2', 'node3'),
      /as a ban keeps b/,
    ],
    [
      'it has no device',
      [],
      { resources: both },
      /^there is no fence device for node1$/,
    ],
  ])('%s', (_, fencedBy, options, reason) => {
    const nodes = [pacemakerNode(1, { fencedBy }), pacemakerNode(2), pacemakerNode(3)];
    const now = buildPacemaker([], { nodes, ...options });
    const prediction = { node: 'node1', reasons: new Map(), quorate: true };
    const losses = lossesIn(now, prediction);
    expect(losses.map(({ resources }) => resources)).toEqual(reason ? [['vip']] : []);
    if (reason) expect(losses[0]?.why).toMatch(reason);
  });

  test('and nobody knows that of a device that alone knows its nodes', () => {
    const unknown = device('b', { targets: 'unknown' });
    const fateWith = (fencedBy: string[][], ...services: Resource[]) => {
      const nodes = [pacemakerNode(1, { fencedBy }), pacemakerNode(2)];
      const state = buildPacemaker([], {
        nodes,
        resources: [device('a'), unknown, ...services],
      });
      const { services: found } = managerOf(state, () => ({ notReady: [] }));
      return [found[0]?.status.text, found[0]?.status.command];
    };
    const command = 'stonith_admin --list node1';
    expect(fateWith([['b']], vip)).toEqual(['might not run again', command]);
    expect(fateWith([['a', 'b']], vip)).toEqual(['might not run again', command]);
    expect(fateWith([['a'], ['b']], vip)).toEqual(['would run again', undefined]);
    // It goes on elsewhere, whatever happens to node1.
    const everywhere = resource('ping', ['node1', 'node2']);
    expect(fateWith([['b']], everywhere)).toEqual(['would run again', undefined]);
  });

  test('a device is down only if it cannot run: Pacemaker uses one that does not', () => {
    const cause = { kind: 'failed', name: 'b' };
    const state = buildPacemaker([]);
    expect(isDown(device('b', { active: [], cause }), state)).toBe(true);
    expect(isDown(device('b', { active: [] }), state)).toBe(false);
  });

  test('a device that has failed is named, also while a node is not fenced', () => {
    const nodes = [
      pacemakerNode(1, { unclean: true }),
      pacemakerNode(2),
      pacemakerNode(3),
    ];
    const state = buildPacemaker([], { nodes, ...because('failed', 'node2') });
    const { problems } = managerOf(state, () => ({ notReady: [] }));
    expect(problems[1]).toMatchObject({
      about: 'b',
      why: expect.stringMatching(/^b has failed on node2/),
    });
  });

  test('fence_kdump only helps others', () => {
    const xml = status.replace(/stonith:\w+/, 'stonith:fence_kdump');
    expect(parseStatus(xml, '')?.nodes[0]?.fencedBy).toEqual([]);
  });
});
