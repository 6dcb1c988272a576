import type {
  CheckDefinition,
  PerVariantCheckOverrides,
  VariantDefinitions,
} from './check.ts';
import type { Problem } from './problem.ts';

/**
 * The value of an input that does not exist in this cluster, such as the status of a component
 * that is not installed. A check that needs it passes.
 */
export const NOT_APPLICABLE: unique symbol = Symbol('not applicable');

/** A value that a check can depend on. It is undefined if it is missing now. */
export type CheckInput<Value> = Value | undefined | typeof NOT_APPLICABLE;

/**
 * What `find` receives: the inputs that its check has declared. The others have the type
 * `void`, so that it cannot pass them to a function that would take them for missing.
 */
export type DeclaredInputs<
  Inputs,
  Needed extends keyof Inputs,
  Used extends keyof Inputs = never,
> = {
  readonly [Name in Needed]-?: Exclude<Inputs[Name], undefined | typeof NOT_APPLICABLE>;
} & {
  readonly [Name in Used]: OptionalInput<Inputs[Name]>;
} & {
  // biome-ignore lint/suspicious/noConfusingVoidType: no other type is unusable as a value
  readonly [Name in Exclude<keyof Inputs, Needed | Used>]?: void;
};

type OptionalInput<Value> = Value extends typeof NOT_APPLICABLE ? undefined : Value;

/** The part of a check's declaration that says what it needs, and how it is found. */
interface FinderDeclaration<
  Inputs,
  Needed extends keyof Inputs,
  Used extends keyof Inputs,
  Check,
> {
  /** The inputs without which `find` does not run. The check is unknown then. */
  readonly needs: readonly Needed[];
  /**
   * The inputs without which `find` can miss a problem. It still runs, but the check is
   * unknown for everything that it does not report.
   */
  readonly needsToResolve?: readonly Used[];
  /** The inputs that `find` can do without, such as those that only explain a problem. */
  readonly uses?: readonly Used[];
  /**
   * Returns the problems. Several checks can return the same array, the result of a shared
   * analysis, from which each takes its own problems.
   */
  readonly find: (
    inputs: NoInfer<DeclaredInputs<Inputs, Needed, Used>>,
    check: NoInfer<Check>,
  ) => Iterable<Problem>;
}

/** How the evaluator runs a check. The variants of a check share one finder. */
export interface CheckFinder {
  /** Grows with each declaration. Problems of equal severity are listed in this order. */
  readonly position: number;
  readonly needs: readonly string[];
  readonly needsToResolve: readonly string[];
  readonly uses: readonly string[];
  find(inputs: Readonly<Record<string, unknown>>): Iterable<Problem>;
}

/** The functions that declare checks whose inputs have the type `Inputs`. */
interface CheckDefiners<Inputs> {
  /** Declares a check, and keeps its label names in its type. */
  defineCheck<
    const Label extends string = never,
    Needed extends keyof Inputs = never,
    Used extends keyof Inputs = never,
  >(
    declaration: CheckDefinition<Label> &
      FinderDeclaration<Inputs, Needed, Used, CheckDefinition<Label>>,
  ): CheckDefinition<Label>;
  /**
   * Declares a check for several forms of one fault. They share one alert, because an
   * operator handles them alike, but each has its own text.
   */
  defineCheckVariants<
    const Label extends string,
    const Variants extends Readonly<Record<string, PerVariantCheckOverrides>>,
    Needed extends keyof Inputs = never,
    Used extends keyof Inputs = never,
  >(
    common: Omit<CheckDefinition<Label>, 'summary'> &
      FinderDeclaration<Inputs, Needed, Used, VariantDefinitions<Label, Variants>>,
    variants: Variants,
  ): VariantDefinitions<Label, Variants>;
}

let declarationCount = 0;

/** Returns the functions that declare a check, for the inputs of one collector. */
export const createCheckDefiners = <Inputs>(): CheckDefiners<Inputs> => ({
  defineCheck({ needs, needsToResolve, uses, find, ...fields }) {
    const finder: CheckFinder = createFinder(
      { needs, needsToResolve, uses },
      (inputs) => find(inputs, check),
    );
    const check = { ...fields, finder };
    return check;
  },
  defineCheckVariants({ needs, needsToResolve, uses, find, ...common }, variants) {
    const finder: CheckFinder = createFinder(
      { needs, needsToResolve, uses },
      (inputs) => find(inputs, checks),
    );
    const entries = Object.entries(variants).map(([variant, own]) => [
      variant,
      { ...common, ...own, variant, finder },
    ]);
    const checks = Object.fromEntries(entries);
    return checks;
  },
});

const createFinder = (
  {
    needs = [],
    needsToResolve = [],
    uses = [],
  }: Record<'needs' | 'needsToResolve' | 'uses', readonly PropertyKey[] | undefined>,
  find: (inputs: never) => Iterable<Problem>,
): CheckFinder => ({
  position: ++declarationCount,
  needs: needs.map(String),
  needsToResolve: needsToResolve.map(String),
  uses: uses.map(String),
  find,
});
