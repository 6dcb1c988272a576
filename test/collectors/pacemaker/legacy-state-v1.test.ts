import { expect, test } from 'vitest';
import { parsePacemakerStatus } from '../../../exporter/collectors/pacemaker/parse/crm-mon.ts';
import type { PacemakerState } from '../../../exporter/collectors/pacemaker/state.ts';
import { serializePacemakerForApiV1 } from '../../../exporter/compat/state-v1/pacemaker.ts';
import { createReading } from '../../../exporter/model/component.ts';
import { loadState } from './situation.ts';

// Checks the fields that /api/v1/state has had since release 0.5.0, under their released keys.

const values = (block: string, name: string, value: string) =>
  `<${block}><nvpair name="${name}" value="${value}"/></${block}>`;

const configuration = `<configuration>
<crm_config>${values('cluster_property_set', 'placement-strategy', 'balanced')}</crm_config>
<nodes><node uname="node1">${values('utilization', 'memory', '64')}</node></nodes>
<resources>
  <template id="large">${values('utilization', 'memory', '48')}</template>
  <group id="web">${values('meta_attributes', 'is-managed', 'false')}
    <primitive id="vip"/><primitive id="nginx" template="large"/></group>
  <clone id="db-clone">${values('meta_attributes', 'promoted-max', '2')}
    ${values('meta_attributes', 'interleave', 'true')}<primitive id="db"/></clone>
</resources>
<constraints>
  <rsc_ticket rsc="db-clone" rsc-role="Promoted" ticket="site"/>
  <rsc_colocation rsc="vip" with-rsc="db-clone" with-rsc-role="Promoted" score="INFINITY"/>
  <rsc_order first="db-clone" first-action="promote" then="vip" then-action="start"/>
  <rsc_location rsc="vip"><rule id="online"><expression attribute="pingd"/></rule></rsc_location>
</constraints></configuration>`;

const resource = (id: string, role: string, node: string, managed = true) =>
  `<resource id="${id}" role="${role}" active="true" managed="${managed}"><node name="${node}" cached="true"/></resource>`;

const status = `<pacemaker-result>
<nodes><node name="node1" online="true"/><node name="node2" online="true"/></nodes>
<resources>
  <group id="web">${resource('vip', 'Started', 'node1', false)}${resource('nginx', 'Started', 'node1')}</group>
  <clone id="db-clone" multi_state="true">${resource('db', 'Unpromoted', 'node1')}${resource('db', 'Unpromoted', 'node2')}</clone>
</resources>
<node_attributes><node name="node1"><attribute name="master-db" value="10"/></node>
  <node name="node2"><attribute name="master-db" value="-INFINITY"/></node></node_attributes>
<node_history><node name="node2"><resource_history id="nginx">
  <operation_history task="probe" rc="5" rc_text="not installed"/></resource_history></node></node_history>
<fence_history><fence_event action="on" target="node2" status="failed"/></fence_history>
<bans><ban id="online" resource="vip" node="node2" weight="-1000000"/></bans>
</pacemaker-result>`;

function serialize(pacemaker: PacemakerState | undefined) {
  const keys = serializePacemakerForApiV1({
    pacemaker: createReading(pacemaker ?? 'silent'),
  });
  if (keys.pacemaker === undefined) throw new Error('The status has no nodes');
  return keys.pacemaker;
}
const state = serialize(parsePacemakerStatus(status, configuration));
const getResource = ({ resources }: typeof state, id: string) =>
  resources.find((each) => each.id === id);

test('a node has its capacity, and the device that failed to unfence it', () => {
  expect(state.nodes).toMatchObject([
    { capacity: { memory: 64 }, fencedOffBy: undefined },
    { fencedOffBy: 'Pacemaker' },
  ]);
});

test('a resource inherits the settings of its template, group and clone', () => {
  expect(getResource(state, 'nginx')?.load).toEqual({ memory: 48 });
  expect(getResource(state, 'vip')?.unmanagedBy).toMatchObject({
    name: 'web',
    detail: 'is-managed',
  });
  expect(getResource(state, 'db')).toMatchObject({
    primaries: 2,
    interleaved: true,
    unfit: ['node2'],
  });
});

test('a resource lists how it depends on other resources and on tickets', () => {
  const db = { resource: 'db', promoted: true, toPromote: false };
  expect(state.resources.map(({ needs }) => needs)).toEqual([
    [
      { ...db, beside: true },
      { ...db, ordered: true },
    ],
    [{ resource: 'vip' }],
    [{ ticket: 'site', toPromote: true }],
  ]);
});

test('a ban names its node attribute, and a fail count its hard error', () => {
  expect(state.bans).toMatchObject([{ attribute: 'pingd' }]);
  expect(state.failures).toMatchObject([{ count: 0, refusal: 'not installed' }]);
});

test('tags and templates that refer to each other do not cause an endless loop', () => {
  const circle = `<configuration>
    <resources><primitive id="vip" template="db"/><primitive id="db" template="vip"/></resources>
    <tags><tag id="all"><obj_ref id="all"/><obj_ref id="nginx"/></tag></tags>
    <constraints><rsc_order first="vip" then="all"/><rsc_ticket rsc="all" ticket="site"/></constraints>
    </configuration>`;
  expect(getResource(serialize(loadState('healthy', circle)), 'nginx')?.needs).toEqual([
    { ticket: 'site', toPromote: false },
  ]);
});

test('causes and findings from a newer helper keep their kind', () => {
  const reasons =
    '<reason resource="db" kind="future" name="db"/><novel resource="vip"/>';
  const released = serialize(
    parsePacemakerStatus(status, configuration, undefined, reasons),
  );
  expect(getResource(released, 'db')?.cause?.kind).toBe('future');
  expect(released.findings).toEqual([
    { kind: 'novel', resource: 'vip', node: 'undefined', other: 'undefined' },
  ]);
});
