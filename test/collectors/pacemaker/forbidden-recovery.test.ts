import { expect, test } from 'vitest';
import { explainObstacleWithNextStep } from '../../../exporter/collectors/pacemaker/causes.ts';
import { parsePacemakerStatus } from '../../../exporter/collectors/pacemaker/parse/crm-mon.ts';
import { findWhyResourceIsDown } from '../../../exporter/collectors/pacemaker/resource-status.ts';
import type { PacemakerState } from '../../../exporter/collectors/pacemaker/state.ts';
import { getResource, readRecordedXml } from './situation.ts';

/** Explains why vip is down after a failed operation. The arguments are parts of the CIB. */
function explain({
  managed = true,
  groupMeta = '',
  onFail = 'restart',
  task = 'monitor',
  maintenance = false,
  fencingEnabled = true,
}) {
  const status = readRecordedXml('healthy-status')
    .replace(
      /(<resource id="vip".*?) managed="true" failed="false"/,
      `$1 managed="${managed}" failed="true"`,
    )
    .replace('maintenance-mode="false"', `maintenance-mode="${maintenance}"`);
  const parsed = parsePacemakerStatus(
    status,
    `<configuration><resources><group id="web"><meta_attributes>${groupMeta}</meta_attributes>
      <primitive id="vip"><operations><op name="start"/><op name="${task}" on-fail="${onFail}"/></operations></primitive>
    </group></resources></configuration>`,
  ) as PacemakerState;
  const vip = getResource(parsed, 'vip');
  const node = `${vip.active[0]?.node}`;
  const state: PacemakerState = {
    ...parsed,
    fencingEnabled,
    events: [
      {
        time: 1,
        kind: 'failed',
        resource: 'vip',
        node,
        reason: 'not running',
        task,
      },
    ],
  };
  return explainObstacleWithNextStep(findWhyResourceIsDown(vip, state)).text;
}

test.each([
  ['', {}],
  [
    'web is unmanaged, and ',
    { managed: false, groupMeta: '<nvpair name="is-managed" value="false"/>' },
  ],
  [
    'web is unmanaged, and ',
    { groupMeta: '<nvpair name="is-managed" value="false"/>' },
  ],
  ['vip is unmanaged, and ', { managed: false }],
  [
    'the cluster is in maintenance mode (maintenance-mode=true), and ',
    { managed: false, maintenance: true },
  ],
  ['on-fail=block forbids a recovery after ', { onFail: 'block' }],
  ['on-fail=stop forbids a recovery after ', { onFail: 'stop' }],
  ['', { onFail: 'fence' }],
  [
    'on-fail=fence without fencing forbids a recovery after ',
    { onFail: 'fence', fencingEnabled: false },
  ],
])('the cause of a failed resource begins with "%s"', (prefix, options) => {
  expect(explain(options).replace(/ on node\d.*/, '')).toBe(`${prefix}vip failed`);
});

test('on-fail=stop is no cause after a failed stop, for which Pacemaker ignores it', () => {
  expect(explain({ task: 'stop', onFail: 'stop' })).toMatch(/^vip failed/);
  expect(explain({ task: 'stop', onFail: 'block' })).toMatch(/^on-fail=block forbids/);
});

test('a ban is named before the failure that it keeps Pacemaker from recovering', () => {
  const { text } = explainObstacleWithNextStep({
    kind: 'failed',
    name: 'vip',
    nodes: ['node1'],
    others: [{ kind: 'ban', name: 'vip', nodes: ['node2'] }],
  });
  expect(text).toBe('vip is banned from node2, and vip failed on node1');
});
