import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { parsePacemakerStatus } from '../../../exporter/collectors/pacemaker/parse/crm-mon.ts';
import { scaleRuns } from '../../support/quick-run.ts';
import { loadState, readRecordedXml } from './situation.ts';

test('fail counts and bans are parsed', () => {
  expect(loadState('failures').failures).toMatchObject([
    { resource: 'vip', node: 'node2', count: 2, threshold: 3 },
    { resource: 'vip', node: 'node1', count: 3, threshold: 3 },
  ]);
  expect(loadState('banned').bans).toEqual([
    { id: 'cli-ban-vip-on-node3', resource: 'vip', node: 'node3', promotedOnly: false },
    { id: 'cli-ban-vip-on-node2', resource: 'vip', node: 'node2', promotedOnly: false },
  ]);
});

test('the failures of a removed resource are not attributed to another one', () => {
  const countFailures = (id: string) => {
    const history = `<node_history><node name="node1"><resource_history id="${id}" fail-count="1"/></node></node_history>`;
    return parsePacemakerStatus(
      readRecordedXml('bundle-status').replace('</resources>', `$&${history}`),
      '',
    )?.failures.length;
  };
  expect(['web-podman-0', 'web-old', 'httpd-old'].map(countFailures)).toEqual([
    1, 0, 0,
  ]);
});

test('the names of Pacemaker 2.0 and 3.0 give the same result', () => {
  for (const situation of ['healthy', 'banned', 'fence-device-disabled', 'bundle']) {
    const failure =
      '<failure op_key="vip_monitor_0" task="monitor" node="node1" status="complete" exitstatus="not running"';
    const xml = readRecordedXml(`${situation}-status`).replace(
      '</resources>',
      `</resources><failures>${failure} last-rc-change="2026-12-21 18:35:39Z"/></failures>`,
    );
    const old = xml
      .replaceAll('role="Promoted"', 'role="Master"')
      .replaceAll('role="Unpromoted"', 'role="Slave"')
      .replaceAll('"ocf:', '"ocf::');
    const recent = xml
      .replaceAll('orphaned=', 'removed=')
      .replaceAll('stonith-enabled', 'fencing-enabled')
      .replace('"complete"', '"Done"');
    const parse = (text: string) => ({
      ...parsePacemakerStatus(text, ''),
      source: undefined,
    });
    expect(parse(old)).toEqual(parse(xml));
    expect(parse(recent)).toEqual(parse(xml));
  }
});

test('cluster options can be selected, because SAPHanaSR-angi keeps its state there', () => {
  const option = (name: string) => `<nvpair name="${name}" value="SOK"/>`;
  const xml = `<configuration><crm_config><cluster_property_set id="SAPHanaSR">${option('hana_ha1_site_srHook_S2')}
    ${option('hana_ha1_glob_sec')}</cluster_property_set></crm_config></configuration>`;
  const state = parsePacemakerStatus(
    readRecordedXml('healthy-status'),
    xml,
    /^hana_.*_srHook/,
  );
  expect(state?.clusterAttributes).toEqual([
    { name: 'hana_ha1_site_srHook_S2', value: 'SOK' },
  ]);
});

test('only the selected node attributes are kept', () => {
  const attribute = (name: string) => `<attribute name="${name}" value="SOK"/>`;
  const node = `<node name="node1">${attribute('hana_sync_state')}${attribute('a')}</node>`;
  const xml = readRecordedXml('healthy-status').replace(
    '<resources>',
    `<node_attributes>${node}</node_attributes><resources>`,
  );
  expect(parsePacemakerStatus(xml, '')?.attributes).toEqual([]);
  expect(parsePacemakerStatus(xml, '', /^hana_/)?.attributes).toEqual([
    { node: 'node1', name: 'hana_sync_state', value: 'SOK' },
  ]);
});

test('damaged XML yields a state with nodes, or no state, but never an exception', async () => {
  const text = readRecordedXml('bundle-status');
  const damaged = fc
    .tuple(fc.nat(text.length), fc.nat(60), fc.string({ unit: 'binary' }))
    .map(
      ([at, length, inserted]) =>
        text.slice(0, at) + inserted + text.slice(at + length),
    );
  const pieces = fc
    .array(
      fc.constantFrom(
        ...(text.match(/<[^>]*>|\w+="|[^<>"]+/g) ?? []),
        '</',
        '<!--',
        '<!',
        '"',
      ),
      { maxLength: 50 },
    )
    .map((parts) => parts.join(''));
  const property = fc.property(
    fc.oneof(fc.string({ unit: 'binary' }), damaged, pieces),
    (xml) => {
      const state = parsePacemakerStatus(xml, '');
      expect(state === undefined || state.nodes.length > 0).toBe(true);
    },
  );
  await fc.assert(property, { seed: 20, numRuns: scaleRuns(500) });
});

test('an anti-colocation records the roles that it applies to, in both directions', () => {
  const apart =
    '<rsc_colocation id="apart" rsc="vip" with-rsc="db-clone" with-rsc-role="Promoted" score="-INFINITY"/>';
  const clone =
    '<resources><clone id="db-clone"><primitive id="db"/></clone></resources>';
  const configuration = `<configuration>${clone}<constraints>${apart}</constraints></configuration>`;
  const { resources = [] } =
    parsePacemakerStatus(readRecordedXml('healthy-status'), configuration) ?? {};
  expect(resources.flatMap(({ antiColocations }) => antiColocations)).toEqual([
    { resource: 'db', promoted: true, forPromotion: false },
    { resource: 'vip', promoted: false, forPromotion: true },
  ]);
});

test('a status that is truncated at any position is no status', () => {
  const xml = readRecordedXml('healthy-status').trimEnd();
  for (let length = 0; length < xml.length; length++)
    expect(parsePacemakerStatus(xml.slice(0, length))).toBeUndefined();
});
