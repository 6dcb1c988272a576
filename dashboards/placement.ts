import { nest } from '../scripts/generate/rule.ts';
import { EMPTY_ROW, NO_DATA, selectInCluster, setLabel } from './panel.ts';
import { describeQuery, joinAlternatives } from './query-comments.ts';
import { aggregateStep, readStep, readStepEnd } from './step.ts';
import {
  fromMostTrustedNodeInStep,
  fromTrustedNodesInStep,
  respondingShare,
} from './trusted-nodes.ts';

/** The states that a resource can have had in a step. The last one that applies is shown. */
const PRECEDENCE = [
  'running',
  'visited',
  'arrived',
  'unready',
  'cloned',
  'disabled',
  'starting',
  'down',
  'duplicate',
  'blocked',
] as const;
type State = (typeof PRECEDENCE)[number];

/** Gives series the precedence of a state as value, and its text as the label `state`. */
function toState(state: State, series: string, text: string = state): string {
  const labelled = setLabel('state', text, series, 'node');
  return `${PRECEDENCE.indexOf(state)} * group by (instance, resource, guest, state) (${labelled})`;
}

const joinStates = (...states: readonly string[]): string =>
  `(${states.join('\nor ')})`;

const selectCondition = (name: State): string =>
  selectInCluster('pacemaker_resource_condition', `,condition="${name}"`);
const selectConditions = (names: readonly State[]): string =>
  selectInCluster('pacemaker_resource_condition', `,condition=~"${names.join('|')}"`);

/** Where a resource ran. After a move, that is the new node, so a move there and back is visible. */
const readNodes = (running: string): string =>
  joinStates(
    toState('arrived', `${readStepEnd(running)} == 1 unless ${running} == 1`, '$1'),
    toState(
      'visited',
      `${aggregateStep('max', running)} == 1 unless ${running} == 1`,
      '$1',
    ),
    toState('running', `${running} == 1`, '$1'),
  );

const running = selectInCluster('pacemaker_resource_running', ',role!="unpromoted"');

/**
 * The average number of instances in a step, rounded down. Counting the nodes instead would show a
 * move as two instances, and hide an instance that was missing for a while.
 */
const instances = `(floor(sum by (instance, resource) (${aggregateStep('count', running)}) / sum by (instance, resource) (${aggregateStep('count', selectCondition('down'))}))
or count by (instance, resource) (${running}))`;
const clones = `count_values by (resource) ("node", min by (resource) (${instances}\n${fromTrustedNodesInStep}) > 1)`;

/** Each node reports the failover readiness of its own resources, which counts only with quorum. */
const ready = selectInCluster('pacemaker_failover_ready');
const quorate = selectInCluster('corosync_quorum_quorate');
const unready = `(${aggregateStep('min', ready)} == 0 and on (instance) ${aggregateStep('min', quorate)} == 1
or ${ready} == 0 and on (instance) ${quorate} == 1)
and on (instance, resource, node) ${readStep('max', running)}`;

const disabled = toState(
  'disabled',
  `${readStep('max', selectCondition('disabled'))} == 1`,
);
/** A disabled resource keeps running while it is unmanaged. */
const stopped = `${disabled} unless on (instance, resource) ${instances} > 0`;

const faults: readonly State[] = ['starting', 'down', 'duplicate', 'blocked'];
const faultPrecedence = faults
  .map((name) => setLabel('state', name, `vector(${PRECEDENCE.indexOf(name)})`))
  .join(' or ');
/** One selector reads all faults. Each selector repeats the cluster's name, and VictoriaMetrics limits a query's length. */
const faultStates = `group by (instance, resource, state) (${setLabel('state', '$1', `${readStep('max', selectConditions(faults))} == 1`, 'condition')})
* on (state) group_left () (${faultPrecedence})`;

const resourceStates = joinAlternatives(
  [
    'Faulty or disabled.',
    `${joinStates(faultStates, stopped)}\n${fromTrustedNodesInStep}`,
  ],
  ['A clone, with its number of nodes.', toState('cloned', clones, '$1 nodes')],
  ['Cannot fail over.', toState('unready', unready, '$1 only')],
  // Several nodes would report a move at different times, which looks like several moves.
  [
    'The node that it moved to, visited or stayed on.',
    `${readNodes(running)}\n${fromMostTrustedNodeInStep}`,
  ],
);

/** Each node of Proxmox VE reports its own guests, and those that are down. */
const guestRunning = selectInCluster('proxmox_ha_guest_running');
const guestReady = selectInCluster('proxmox_ha_failover_ready');
const guestStates = joinStates(
  toState('down', `${readStep('min', guestRunning)} == 0`),
  toState('unready', `${readStep('min', guestReady)} == 0`, '$1 only'),
  readNodes(guestRunning),
);

const conditions = selectConditions([...faults, 'disabled']);
const reportedServices = `(${readStep('max', running)} or ${readStep('max', conditions)} == 1)\n${fromMostTrustedNodeInStep}
or ${readStep('max', guestRunning)}`;

const managerShare = `max by (instance) (${['pacemaker_up', 'proxmox_ha_up'].map((name) => readStep('avg', selectInCluster(name))).join(' or ')})`;

/** No node reports its services during an outage of all. One that is shorter than a step must not vanish. */
const missingData = joinStates(
  setLabel('state', NO_DATA, `absent(${reportedServices})`),
  setLabel(
    'state',
    'incomplete data',
    `(max(${respondingShare} * on (instance) ${managerShare}) or max(${respondingShare})) > 0 < 1`,
  ),
);

const allStates = joinAlternatives(
  ['Pacemaker resources.', nest(resourceStates)],
  [
    'Proxmox VE guests: down, cannot fail over, or their node.',
    setLabel('resource', '$1', guestStates, 'guest'),
  ],
  [
    'No node reported services in the step, or none throughout it.',
    setLabel('resource', EMPTY_ROW, missingData),
  ],
);

/** The query of the timeline "Placement". */
export const placement = describeQuery(
  'the worst state of each service in a step, as the label state. Each operand has its rank as value',
  `group by (resource, state) (topk by (resource) (1,\n${allStates}\n))`,
);
