import { getLocalNodeName } from '../corosync/config.ts';
import type { DeclaredInputs } from '../model/check-finder.ts';
import type { ResourceManagerState } from '../model/service.ts';
import type { CorosyncState } from './state.ts';

/** The inputs that the checks of every collector can declare, besides the snapshot's fields. */
export interface CommonDerivedInputs {
  /** The combined services and nodes of all resource managers. */
  readonly manager: ResourceManagerState;
  readonly localNodeName: string;
  /** The names in the setting `usually-off`. */
  readonly usuallyOff: readonly string[];
}

interface StateWithSettings extends CorosyncState {
  readonly settings?: { readonly usuallyOff?: readonly string[] | undefined };
}

/** The inputs that a check can declare: each field of the snapshot, and the common ones. */
export type CheckInputs<State extends CorosyncState = CorosyncState> = State &
  CommonDerivedInputs;

/** The argument of a finder that is not written inside the declaration of its check. */
export type FinderInputs<
  Needed extends keyof CheckInputs,
  Used extends keyof CheckInputs = never,
> = DeclaredInputs<CheckInputs, Needed, Used>;

/**
 * The functions that derive inputs of checks from a snapshot. Each runs at most once per
 * evaluation, when the first check asks for its input.
 */
export type CheckInputReaders<State, Inputs> = {
  readonly [Name in keyof Inputs]: {
    // As a method, it lets one list hold collectors with different types of state.
    read(state: State, manager: ResourceManagerState): Inputs[Name];
  }['read'];
};

/** Derives the inputs that the checks of every collector can declare. */
export const commonCheckInputs: CheckInputReaders<
  StateWithSettings,
  CommonDerivedInputs
> = {
  manager: (_, manager) => manager,
  localNodeName: getLocalNodeName,
  usuallyOff: ({ settings }) => settings?.usuallyOff ?? [],
};
