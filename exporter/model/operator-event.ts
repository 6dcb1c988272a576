/** A change that the operator has made to the cluster. Nodes are identified by name. */
export interface OperatorEvent {
  readonly kind: 'operator';
  /** When an exporter first saw the change. */
  readonly time: number;
  readonly action: OperatorAction;
  /** The node that the action applies to. Undefined if it applies to the whole cluster. */
  readonly node?: string | undefined;
  /** The new `config_version`, or the new number of expected votes. */
  readonly value?: number | undefined;
}

/** What the operator has done. These values are stored and sent to peers. */
export type OperatorAction =
  | 'shutdownRequested'
  | 'standbyOn'
  | 'standbyOff'
  | 'maintenanceOn'
  | 'maintenanceOff'
  | 'configChanged'
  | 'reloadRefused'
  | 'expectedVotesChanged';

/** Returns the title of an operator's action, which is the same on every node. */
export function describeOperatorEvent({
  action,
  node = 'The cluster',
  value,
}: OperatorEvent): string {
  switch (action) {
    case 'shutdownRequested':
      return `Pacemaker on ${node} was asked to shut down`;
    case 'standbyOn':
      return `${node} was put in standby`;
    case 'standbyOff':
      return `${node} was taken out of standby`;
    case 'maintenanceOn':
      return `${node} was put in maintenance mode`;
    case 'maintenanceOff':
      return `${node} was taken out of maintenance mode`;
    case 'configChanged':
      return `A changed corosync.conf was loaded${value ? ` (config_version ${value})` : ''}`;
    case 'reloadRefused':
      return `Corosync on ${node} refused to reload corosync.conf`;
    case 'expectedVotesChanged':
      return `The expected votes were set to ${value}`;
    default:
      // A later version may add actions.
      return `The operator changed the cluster (${action})`;
  }
}

/** Returns the event for a mode that was switched on or off, or none if it is unchanged. */
export const listModeChange = (
  mode: 'standby' | 'maintenance',
  wasOn: boolean,
  isOn: boolean,
  details: Pick<OperatorEvent, 'time' | 'node'>,
): OperatorEvent[] =>
  wasOn === isOn
    ? []
    : [{ kind: 'operator', action: `${mode}${isOn ? 'On' : 'Off'}`, ...details }];
