import { expect, test } from 'vitest';
import { parsePacemakerStatus } from '../../../exporter/collectors/pacemaker/parse/crm-mon.ts';
import {
  attachObstaclesToResources,
  parseSimulatedObstacles,
} from '../../../exporter/collectors/pacemaker/parse/simulation.ts';
import type { PacemakerState } from '../../../exporter/collectors/pacemaker/state.ts';
import { buildPacemaker, buildResource } from '../../support/states.ts';
import { assess, findStatus } from './assess.ts';
import { loadState, loadStateWithConfiguration, readRecordedXml } from './situation.ts';

test('a service that is stopped intentionally names the resource that it waits for', () => {
  const reason = '<reason resource="app" kind="disabled" name="base"/>';
  const state = attachObstaclesToResources(
    loadStateWithConfiguration('needs-disabled'),
    parseSimulatedObstacles(reason),
  );
  const { services } = assess(state);
  expect(
    services.map(({ names, status }) => [names[0], status.text, status.cause]),
  ).toEqual([
    ['base', 'disabled', undefined],
    ['app', 'stopped intentionally', 'waiting for base (base is disabled)'],
  ]);
});

test('failover is uncertain until the exporter on the node has made its prediction', () => {
  const getStatus = (hasExporter: boolean) =>
    assess(loadState('healthy'), () => (hasExporter ? {} : undefined)).services[0]
      ?.status;
  expect([getStatus(true), getStatus(false)]).toMatchObject([
    { level: 'unknown', cause: 'the failover simulation is still running' },
    { level: 'unknown', cause: 'no exporter reports from node1' },
  ]);
});

test('between the steps of a failover, a service is moving, not down', () => {
  const getStatus = (settling: boolean, service = buildResource('vip', [])) =>
    assess(buildPacemaker([service], { isSimulationPending: settling }), () => ({}))
      .services[0]?.status;
  expect(getStatus(true)).toMatchObject({ level: 'warning', text: 'moving' });
  expect(getStatus(false)).toMatchObject({
    level: 'bad',
    text: 'on no online node',
  });
  // The agent of a database decides only later which replica can take over.
  const db = buildResource('db', ['node2'], { promotable: true });
  expect(getStatus(true, db)).toMatchObject({ level: 'warning', text: 'moving' });
  expect(getStatus(false, db)).toMatchObject({ level: 'bad' });
});

test('a service whose stop hangs is moving', () => {
  const describeAfter = (change: (xml: string) => string) => {
    const state = parsePacemakerStatus(
      change(readRecordedXml('healthy-status')),
    ) as PacemakerState;
    const { services } = assess(state);
    return services.map(({ status }) => [status.text, status.cause].join(': ')).join();
  };
  expect(
    describeAfter((xml) => xml.replace(/(id="vip" .*?)"Started"/, '$1"Stopping"')),
  ).toContain('moving: vip is stopping on node1');
  expect(describeAfter((xml) => xml.replace('"Promoted"', '"Demoting"'))).toContain(
    'moving: db is stopping on node',
  );
  // The primary keeps running while a replica stops.
  expect(
    describeAfter((xml) => xml.replace('"Unpromoted"', '"Stopping"')),
  ).not.toContain('moving');
});

test('with on-fail=ignore, a service is failed until its monitor succeeds again', () => {
  const monitor = (call: number, rc: number) =>
    `<operation_history call="${call}" task="monitor" rc="${rc}" interval="3000ms"/>`;
  const getTextAfter = (...operations: string[]) => {
    const history = `<node name="node1"><resource_history id="vip">${operations.join('')}</resource_history></node>`;
    const xml = readRecordedXml('healthy-status')
      .replace(/(id="vip" .*failure_ignored=)"false"/, '$1"true"')
      .replace('</resources>', `$&<node_history>${history}</node_history>`);
    const state = parsePacemakerStatus(xml) as PacemakerState;
    return findStatus(assess(state), 'web')?.text;
  };
  expect(getTextAfter(monitor(7, 0), monitor(7, 7))).toBe('failed');
  // A second, shallower monitor still succeeds.
  expect(getTextAfter(monitor(7, 7), monitor(8, 0))).toBe('failed');
  expect(getTextAfter(monitor(7, 7), monitor(7, 0))).toBe('can fail over');
  const start = '<operation_history call="9" task="start" rc="0"/>';
  expect(getTextAfter(monitor(7, 7), start, monitor(10, 0))).toBe('can fail over');
});
