import fc from 'fast-check';
import { expect, test } from 'vitest';
import { parseStatus } from '../../../exporter/collectors/pacemaker/parse/crm-mon.ts';
import { answer, stateIn } from './situation.ts';

test('failures and bans', () => {
  expect(stateIn('failures').failures).toEqual([
    { resource: 'vip', node: 'node2', count: 2, threshold: 3 },
    { resource: 'vip', node: 'node1', count: 3, threshold: 3 },
  ]);
  expect(stateIn('banned').bans).toEqual([
    { id: 'cli-ban-vip-on-node3', resource: 'vip', node: 'node3', promotion: false },
    { id: 'cli-ban-vip-on-node2', resource: 'vip', node: 'node2', promotion: false },
  ]);
});

test('failures of a resource that was removed are not those of another one', () => {
  const failuresOf = (id: string) => {
    const history = `<node_history><node name="node1"><resource_history id="${id}" fail-count="1"/></node></node_history>`;
    return parseStatus(
      answer('bundle-status').replace('</resources>', `$&${history}`),
      '',
    )?.failures.length;
  };
  expect(['web-podman-0', 'web-old', 'httpd-old'].map(failuresOf)).toEqual([1, 0, 0]);
});

test('Pacemaker 2.0 and 3.0 use other names', () => {
  for (const situation of ['healthy', 'banned', 'fence-device-disabled', 'bundle']) {
    const failure =
      '<failure op_key="vip_monitor_0" task="monitor" node="node1" status="complete" exitstatus="not running"';
    const xml = answer(`${situation}-status`).replace(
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
    expect(parseStatus(old, '')).toEqual(parseStatus(xml, ''));
    expect(parseStatus(recent, '')).toEqual(parseStatus(xml, ''));
  }
});

test('SAPHanaSR-angi keeps the state of the replication in the cluster options', () => {
  const option = (name: string) => `<nvpair name="${name}" value="SOK"/>`;
  const xml = `<configuration><crm_config><cluster_property_set id="SAPHanaSR">${option('hana_ha1_site_srHook_S2')}
    ${option('hana_ha1_glob_sec')}</cluster_property_set></crm_config></configuration>`;
  const state = parseStatus(answer('healthy-status'), xml, /^hana_.*_srHook/);
  expect(state?.clusterAttributes).toEqual([
    { name: 'hana_ha1_site_srHook_S2', value: 'SOK' },
  ]);
});

test('only selected node attributes are read', () => {
  const attribute = (name: string) => `<attribute name="${name}" value="SOK"/>`;
  const node = `<node name="node1">${attribute('hana_sync_state')}${attribute('a')}</node>`;
  const xml = answer('healthy-status').replace(
    '<resources>',
    `<node_attributes>${node}</node_attributes><resources>`,
  );
  expect(parseStatus(xml, '')?.attributes).toEqual([]);
  expect(parseStatus(xml, '', /^hana_/)?.attributes).toEqual([
    { node: 'node1', name: 'hana_sync_state', value: 'SOK' },
  ]);
});

test('any text gives a state or none', () => {
  const text = answer('bundle-status');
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
      const state = parseStatus(xml, '');
      expect(state === undefined || state.nodes.length > 0).toBe(true);
    },
  );
  fc.assert(property, { seed: 20, numRuns: 500 });
});

test('a rival says in which role it is one', () => {
  const apart =
    '<rsc_colocation id="apart" rsc="vip" with-rsc="db-clone" with-rsc-role="Promoted" score="-INFINITY"/>';
  const clone =
    '<resources><clone id="db-clone"><primitive id="db"/></clone></resources>';
  const configuration = `<configuration>${clone}<constraints>${apart}</constraints></configuration>`;
  const { resources = [] } = parseStatus(answer('healthy-status'), configuration) ?? {};
  expect(resources.flatMap(({ rivals }) => rivals)).toEqual([
    { resource: 'db', promoted: true, toPromote: false },
    { resource: 'vip', promoted: false, toPromote: true },
  ]);
});
