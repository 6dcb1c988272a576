import { describe, expect, test } from 'vitest';
import { parseStatus } from '../../../exporter/collectors/pacemaker/parse/crm-mon.ts';
import { readFindings } from '../../../exporter/collectors/pacemaker/parse/simulation.ts';
import { managerOf } from '../../../exporter/collectors/pacemaker/services.ts';
import type {
  PacemakerState,
  Resource,
} from '../../../exporter/collectors/pacemaker/state.ts';
import { listProblems } from '../../../exporter/health/evaluate.ts';
import { groupIntoMessages } from '../../../exporter/health/messages.ts';
import { buildCluster, buildPacemaker, resource } from '../../support/states.ts';
import { answer } from './situation.ts';

describe('what runs twice', () => {
  const both = '<node name="node1" cached="true"/><node name="node3" cached="true"/>';
  const takeover = `</resources><node_history><node name="node1"><resource_history id="vip">
    <operation_history task="start" rc="0" last-rc-change="2026-12-21 18:35:39Z"/>
    <operation_history task="monitor" interval="10000ms"/></resource_history></node></node_history>`;
  const vip = (xml: string) =>
    xml
      .replace(/<node name="node1" id="1" cached="true".>/, both)
      .replace('</resources>', takeover);
  const db = (xml: string) => xml.replace('"Unpromoted"', '"Promoted"');
  const stop =
    'crm_resource --resource vip --force-stop && crm_resource --resource web --refresh --node node3';
  const demote =
    'crm_resource --resource db --force-demote && crm_resource --resource db --refresh --node node1';
  const several = `<configuration><resources><clone id="db-clone"><meta_attributes><nvpair name="promoted-max" value="2"/>
    </meta_attributes><primitive id="db"><operations><op name="monitor" interval="10s"/></operations></primitive></clone></resources></configuration>`;

  test.each([
    [
      'a service',
      vip,
      '',
      'web runs twice: on node1 and node3 at the same time, so stop it on one.',
      `ssh node3 '${stop}'   # Pacemaker can then move it`,
    ],
    [
      'a primary',
      db,
      '',
      'db is promoted twice: on node1 and node2 at the same time, so demote it on one.',
      `ssh node1 '${demote}'   # Pacemaker can then move it`,
    ],
    ['primaries of which there may be two', db, several, undefined, undefined],
    [
      'a live migration',
      (xml: string) => vip(xml).replace('"Started"', '"Migrating"'),
      '',
      undefined,
      undefined,
    ],
  ])('%s', (_, change, configuration, text, command) => {
    const status = answer('healthy-status').replace(
      /(stonith-enabled)="false"/,
      '$1="true"',
    );
    const state = parseStatus(change(status), configuration);
    const { problems } = managerOf(state as PacemakerState, () => ({ notReady: [] }));
    const [problem] = groupIntoMessages(problems);
    expect([problem?.text, problem?.command]).toEqual([text, command]);
  });
});

test('a fence device that Pacemaker tries to start again is not ready', () => {
  const failure = {
    kind: 'failed',
    resource: 'ipmi',
    node: 'node2',
    time: 1,
    reason: 'start: error',
  } as const;
  const device = { agent: 'stonith:fence_ipmilan', starting: ['node2'] };
  const state = buildPacemaker([resource('ipmi', [], device)], { events: [failure] });
  const { problems } = managerOf(state, () => ({ notReady: [] }));
  expect(groupIntoMessages(problems).map(({ text }) => text)).toEqual([
    'ipmi is not ready to fence: ipmi has failed on node2 (start: error), and Pacemaker tries again. Perhaps a node cannot be fenced.',
  ]);
});

test('what the scheduler has found, unless it is over', () => {
  const failed = 'failed resource="fs" node="node3"';
  const unfit = 'unfit resource="galera" node="node2"';
  const problemsWith = (found: string, ...resources: Resource[]) => {
    const state = buildPacemaker(resources, { findings: readFindings(`<${found}/>`) });
    const { problems } = managerOf(state, () => ({ notReady: [] }));
    return groupIntoMessages(problems).map(({ text }) => text);
  };
  expect(problemsWith(failed, resource('fs', ['node1', 'node2']))).toEqual([
    'fs is missing on a node: fs has failed on node3.',
  ]);
  expect(problemsWith(failed, resource('fs', ['node1', 'node3']))).toEqual([]);
  // Its own problem has the same cause.
  expect(problemsWith(failed, resource('fs', ['node1'], { blocked: true }))).toEqual(
    [],
  );
  expect(problemsWith(unfit, resource('galera', ['node1*', 'node2']))).toEqual([
    'galera is not promoted on a node: the agent of galera does not allow its promotion on node2.',
  ]);
  expect(problemsWith(unfit, resource('galera', ['node1*', 'node2*']))).toEqual([]);
});

test('running resources without a recurring monitor are named', () => {
  const problemsWith = (...operations: string[]) => {
    const history = `<resource_history id="vip">${operations.join('')}</resource_history>`;
    const xml = answer('healthy-status')
      .replace('stonith-enabled="false"', 'stonith-enabled="true"')
      .replace(
        '</resources>',
        `$&<node_history><node name="node1">${history}</node></node_history>`,
      );
    const state = parseStatus(xml) as PacemakerState;
    const { problems } = managerOf(state, () => ({ notReady: [] }));
    return groupIntoMessages(problems).map(({ text }) => text);
  };
  const start = '<operation_history task="start" rc="0"/>';
  expect(problemsWith(start)).toEqual([
    'vip has no recurring monitor: Pacemaker does not notice a crash.',
  ]);
  expect(
    problemsWith(start, '<operation_history task="monitor" interval="10000ms"/>'),
  ).toEqual([]);
  // Without operations, nobody knows.
  expect(problemsWith()).toEqual([]);
});

test('after one failed start, a service does not keep failing', () => {
  const problemsWith = (count: number) => {
    const failure = { resource: 'vip', node: 'node2', count, threshold: 1_000_000 };
    const event = { kind: 'failed', resource: 'vip', node: 'node2' } as const;
    const state = buildPacemaker([resource('vip', ['node1'])], {
      failures: [failure],
      events: [{ ...event, time: Date.now(), reason: 'start: error' }],
    });
    return managerOf(state, () => ({ notReady: [] })).problems;
  };
  expect(problemsWith(2).map(({ what }) => what)).toEqual(['keeps failing']);
  expect(problemsWith(1_000_000)).toEqual([]);
});

test('each role of a database needs a monitor of its own', () => {
  const history = (node: string, more = '') =>
    `<node name="${node}"><resource_history id="db"><operation_history task="start" rc="0"/>${more}</resource_history></node>`;
  const monitor = '<operation_history task="monitor" interval="10000ms"/>';
  const xml = answer('healthy-status').replace(
    '</resources>',
    `$&<node_history>${history('node1', monitor)}${history('node2')}</node_history>`,
  );
  const { problems } = managerOf(parseStatus(xml) as PacemakerState, () => ({}));
  expect(problems).toContainEqual(
    expect.objectContaining({
      about: 'db',
      what: 'has no recurring monitor',
      command: expect.stringContaining('for each role'),
    }),
  );
});

test('what only a clean stop of a node takes away needs that node', () => {
  const findings = readFindings('<stops resource="reader" node="node1"/>');
  const { problems } = managerOf(buildPacemaker([], { findings }), () => ({}));
  expect(problems).toContainEqual(
    expect.objectContaining({ about: 'reader', what: 'would stop', needed: ['node1'] }),
  );
});

test('a node that only Pacemaker still lists has the command that removes it', () => {
  const pacemaker = buildPacemaker([resource('vip', ['node1'])], {}, 3);
  expect(listProblems(buildCluster({ nodes: 2, pacemaker }))).toContainEqual(
    expect.objectContaining({
      what: 'is still listed by Pacemaker',
      command: 'crm_node --force --remove node3',
    }),
  );
});
