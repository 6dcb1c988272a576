import { expect, test } from 'vitest';
import type { NodeFailoverPrediction } from '../../../exporter/collectors/pacemaker/failover-status.ts';
import {
  parseRebootSimulation,
  parseSimulatedResourceRisks,
} from '../../../exporter/collectors/pacemaker/parse/simulation.ts';
import type { PacemakerState } from '../../../exporter/collectors/pacemaker/state.ts';
import {
  buildPacemaker,
  buildPacemakerNode,
  buildResource,
} from '../../support/states.ts';
import { assess, formatIdentity } from './assess.ts';

const HARMLESS = '<reboot node="node1" complete="true"/>';
const NOT_READY = ['PacemakerFailoverNotReady vm node1'];
const blocker = { resources: ['vm'], cause: 'no capacity', command: 'crm_mon' };
const noCapacity = { blockedResources: ['vm'], failoverBlockers: [blocker] };

/** Lists the problems that refuse a reboot of node1, which runs the resource `vm`. */
function listRefusals(
  reasonsXml: string,
  changes: Partial<PacemakerState> = {},
  prediction: NodeFailoverPrediction = noCapacity,
): string[] {
  const state = buildPacemaker([buildResource('vm', ['node1'])], {
    findings: parseSimulatedResourceRisks(reasonsXml),
    reboot: parseRebootSimulation(reasonsXml),
    ...changes,
  });
  return assess(state, () => prediction)
    .problems.filter(({ blocksRebootOf }) => blocksRebootOf.includes('node1'))
    .map(formatIdentity);
}

test('a harmless simulated reboot overrules the prediction for a crash', () => {
  expect(listRefusals(HARMLESS)).toEqual([]);
});

test.each([
  ['an older helper', ''],
  ['an incomplete simulation', '<reboot node="node1" complete="false"/>'],
  ['an unknown risk', '<reboot node="node1" complete="true"><future/></reboot>'],
])('with %s, the prediction for a crash refuses the reboot', (_, xml) => {
  expect(listRefusals(xml)).toEqual(NOT_READY);
});

test('a stale simulation overrules nothing', () => {
  expect(listRefusals(HARMLESS, { isSimulationPending: true })).toEqual(NOT_READY);
});

test('a node that cannot be fenced is refused despite a harmless simulation', () => {
  const nodes = [buildPacemakerNode(1, { fencedBy: [] }), buildPacemakerNode(2)];
  expect(listRefusals(HARMLESS, { nodes })).toEqual(NOT_READY);
  expect(listRefusals(HARMLESS, { nodes }, { blockedResources: [] })).toEqual([
    'PacemakerRebootUnsafe/unfenceable node1',
  ]);
  const failoverBlockers = [{ ...blocker, fenceDevice: 'ipmi' }];
  expect(listRefusals(HARMLESS, {}, { ...noCapacity, failoverBlockers })).toEqual(
    NOT_READY,
  );
});

test('another node answers for itself only if its exporter takes part in the lock', () => {
  const onPeer = '<reboot node="node2" complete="true"/>';
  expect(listRefusals(onPeer)).toEqual([]);
  expect(listRefusals(onPeer, {}, { blockedResources: ['vm'] })).toEqual(NOT_READY);
});

test('a risk refuses the reboot even if the simulation is incomplete', () => {
  const xml =
    '<reboot node="node1" complete="false"><degraded resource="vm" other="node2"/></reboot>';
  expect(listRefusals(xml, {}, { blockedResources: [] })).toEqual([
    'PacemakerRebootUnsafe/degraded vm node1',
  ]);
});

test('a pinned resource may stop only if the approval names it', () => {
  const xml = '<reboot node="node1" complete="true"><pinned resource="vm"/></reboot>';
  const failoverBlockers = [{ ...blocker, isIntentional: true }];
  expect(listRefusals(xml, {}, { ...noCapacity, failoverBlockers })).toEqual([]);
  expect(listRefusals(xml, {}, { blockedResources: [] })).toEqual([
    'PacemakerRebootWouldStopResource vm node1',
  ]);
});
