import { type CheckInput, NOT_APPLICABLE } from '../model/check-finder.ts';
import { type ComponentReading, isDaemonResponding } from '../model/component.ts';
import type { Problem } from '../model/problem.ts';
import { memoizeByIdentityAndDeepEquality } from '../util/memoize.ts';
import type { CheckInputReaders } from './check-inputs.ts';

/**
 * The inputs of checks that follow from a component's reading. None is applicable if the
 * component is not installed, so a check that needs one passes then.
 */
export interface ComponentCheckInputs<Status> {
  /** The component is installed, or that is unknown. */
  readonly mayBeInstalled: CheckInput<true>;
  /** Whether a helper publishes the component's status. */
  readonly hasHelper: CheckInput<boolean>;
  /** Whether the helper, if there is one, writes a format that the exporter understands. */
  readonly isHelperCompatible: CheckInput<boolean>;
  readonly isResponding: CheckInput<boolean>;
  readonly status: CheckInput<Status>;
}

/** Derives an input of checks from a component's status. It is missing without one. */
export const deriveFromStatus = <Status extends object, Value>(
  { isInstalled, status }: ComponentReading<Status>,
  derive: (status: Status) => Value | undefined,
): CheckInput<Value> =>
  isInstalled === false ? NOT_APPLICABLE : status && derive(status);

/** Creates the functions that derive the `ComponentCheckInputs` from a snapshot. */
export function createComponentCheckInputs<State, Status extends object>(
  getReading: (state: State) => ComponentReading<Status>,
): CheckInputReaders<State, ComponentCheckInputs<Status>> {
  const unlessAbsent =
    <Value>(derive: (reading: ComponentReading<Status>) => Value | undefined) =>
    (state: State): CheckInput<Value> =>
      getReading(state).isInstalled === false
        ? NOT_APPLICABLE
        : derive(getReading(state));
  return {
    mayBeInstalled: unlessAbsent(() => true as const),
    hasHelper: unlessAbsent(({ noStatusReason }) =>
      noStatusReason === 'outdated' ? undefined : noStatusReason !== 'unwatched',
    ),
    isHelperCompatible: unlessAbsent(({ noStatusReason }) =>
      noStatusReason === 'outdated' ? undefined : noStatusReason !== 'incompatible',
    ),
    isResponding: unlessAbsent(isDaemonResponding),
    status: unlessAbsent(({ status }) => status),
  };
}

/**
 * Lists the fixed label values of a component's checks, and those in its status. Undefined if it
 * may be installed, but has no status.
 */
export const listSubjectsOfComponent = <Status extends object>(
  { isInstalled, status }: ComponentReading<Status>,
  fixed: readonly string[],
  list: (status: Status) => readonly string[],
): readonly string[] | undefined =>
  isInstalled === false ? fixed : status && [...fixed, ...list(status)];

/**
 * Wraps a finder that visits every resource or guest, of which there can be thousands. It runs
 * again only if its first argument is another object, or if the others have other values.
 */
export function memoizeFinder<Snapshot extends object, Arguments extends unknown[]>(
  find: (snapshot: Snapshot, ...args: Arguments) => Iterable<Problem>,
): (snapshot: Snapshot, ...args: Arguments) => readonly Problem[] {
  const list = memoizeByIdentityAndDeepEquality(
    (snapshot: Snapshot, args: Arguments) => [...find(snapshot, ...args)],
  );
  return (snapshot, ...args) => list(snapshot, args);
}
