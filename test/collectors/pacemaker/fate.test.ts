import { expect, test } from 'vitest';
import { parseStatus } from '../../../exporter/collectors/pacemaker/parse/crm-mon.ts';
import {
  readReasons,
  withReasons,
} from '../../../exporter/collectors/pacemaker/parse/simulation.ts';
import { managerOf } from '../../../exporter/collectors/pacemaker/services.ts';
import type { PacemakerState } from '../../../exporter/collectors/pacemaker/state.ts';
import { buildPacemaker, resource } from '../../support/states.ts';
import { answer, completeStateIn, stateIn } from './situation.ts';

test('what is stopped on purpose says what it waits for', () => {
  const reason = '<reason resource="app" kind="disabled" name="base"/>';
  const state = withReasons(completeStateIn('needs-disabled'), readReasons(reason));
  const { services } = managerOf(state, () => ({ notReady: [] }));
  expect(
    services.map(({ names, status: fate }) => [names[0], fate.text, fate.reason]),
  ).toEqual([
    ['base', 'disabled', undefined],
    ['app', 'stopped on purpose', 'waiting for base (base is disabled)'],
  ]);
});

test('whether a service would run again is not known until the prediction is made', () => {
  const textWith = (reports: boolean) =>
    managerOf(stateIn('healthy'), () => (reports ? {} : undefined)).services[0]?.status
      .text;
  expect([textWith(true), textWith(false)]).toEqual([
    'the prediction is being made',
    'no exporter reports from node1',
  ]);
});

test('between the steps of a failover, a service is on its way, and not down', () => {
  const fate = (settling: boolean, service = resource('vip', [])) =>
    managerOf(buildPacemaker([service], { settling }), () => ({})).services[0]?.status;
  expect(fate(true)).toMatchObject({ level: 'warning', text: 'moving' });
  expect(fate(false)).toMatchObject({ level: 'bad', text: 'down' });
  // The agent of a database says later which replica can take over.
  const db = resource('db', ['node2'], { promotable: true });
  expect(fate(true, db)).toMatchObject({ level: 'warning', text: 'moving' });
  expect(fate(false, db)).toMatchObject({ level: 'bad' });
});

test('a service whose stop hangs is neither fine nor starting', () => {
  const fateWith = (change: (xml: string) => string) => {
    const state = parseStatus(change(answer('healthy-status'))) as PacemakerState;
    const { services } = managerOf(state, () => ({ notReady: [] }));
    return services
      .map(({ status: fate }) => [fate.text, fate.reason].join(': '))
      .join();
  };
  expect(
    fateWith((xml) => xml.replace(/(id="vip" .*?)"Started"/, '$1"Stopping"')),
  ).toContain('moving: vip is being stopped on node1');
  expect(fateWith((xml) => xml.replace('"Promoted"', '"Demoting"'))).toContain(
    'moving: db is being stopped on node',
  );
  // The primary goes on.
  expect(fateWith((xml) => xml.replace('"Unpromoted"', '"Stopping"'))).not.toContain(
    'moving',
  );
});

test('a service whose failure Pacemaker ignores is failing until its monitor finds it again', () => {
  const monitor = (call: number, rc: number) =>
    `<operation_history call="${call}" task="monitor" rc="${rc}" interval="3000ms"/>`;
  const fateAfter = (...operations: string[]) => {
    const history = `<node name="node1"><resource_history id="vip">${operations.join('')}</resource_history></node>`;
    const xml = answer('healthy-status')
      .replace(/(id="vip" .*failure_ignored=)"false"/, '$1"true"')
      .replace('</resources>', `$&<node_history>${history}</node_history>`);
    const state = parseStatus(xml) as PacemakerState;
    const { services } = managerOf(state, () => ({ notReady: [] }));
    return services.find(({ names }) => names.includes('web'))?.status.text;
  };
  expect(fateAfter(monitor(7, 0), monitor(7, 7))).toBe('failing');
  // Another monitor looks less closely.
  expect(fateAfter(monitor(7, 7), monitor(8, 0))).toBe('failing');
  expect(fateAfter(monitor(7, 7), monitor(7, 0))).toBe('would run again');
  const start = '<operation_history call="9" task="start" rc="0"/>';
  expect(fateAfter(monitor(7, 7), start, monitor(10, 0))).toBe('would run again');
});
