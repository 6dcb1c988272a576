import type { CorosyncState } from '../../../corosync/state.ts';
import type { CheckInputReaders, CheckInputs } from '../../check-inputs.ts';

/** The conditions under which the configuration of every node is known. */
type Conditions = Readonly<
  Record<
    'currentConfiguration' | 'configFile' | 'reportsOfAllMembers',
    true | undefined
  >
>;

/** The inputs that the checks of the configuration can declare. */
export type ConfigCheckInputs = CheckInputs & Conditions;

/** Derives the inputs of the checks of the configuration. */
export const configCheckInputs: CheckInputReaders<CorosyncState, Conditions> = {
  currentConfiguration: ({ configurationConfirmed }) =>
    configurationConfirmed || undefined,
  configFile: ({ pendingChanges, isConfigFileUnknown }) =>
    (pendingChanges && !isConfigFileUnknown) || undefined,
  // An exporter that restarts sends no report for a moment.
  reportsOfAllMembers: ({ members = [], peerReports }) =>
    members.every((id) => id in peerReports) || undefined,
};
