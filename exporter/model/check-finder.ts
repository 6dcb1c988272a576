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

/** The inputs that a check declares. */
interface InputNames<Needed, Used> {
  /** The inputs without which `find` does not run. The check is unknown then. */
  readonly needs: readonly Needed[];
  /**
   * The inputs without which `find` can miss a problem. It still runs, but the check is
   * unknown for everything that it does not report.
   */
  readonly needsToResolve?: readonly Used[];
  /** The inputs that `find` can do without, such as those that only explain a problem. */
  readonly uses?: readonly Used[];
}

/** The part of a check's declaration that says what it needs, and how it is found. */
interface FinderDeclaration<
  Inputs,
  Needed extends keyof Inputs,
  Used extends keyof Inputs,
  Definition,
> extends InputNames<Needed, Used> {
  /**
   * Returns the problems. Several checks can return the same problems, the memoized result of
   * a shared analysis. Each problem is reported once.
   */
  readonly find: (
    inputs: NoInfer<DeclaredInputs<Inputs, Needed, Used>>,
    check: NoInfer<Definition>,
  ) => Iterable<Problem>;
}

/** A health check, as the evaluator runs it. */
export interface Check {
  readonly id: string;
  /** One definition for each form of the fault that the check distinguishes. */
  readonly variants: readonly [CheckDefinition, ...CheckDefinition[]];
  readonly needs: readonly string[];
  readonly needsToResolve: readonly string[];
  readonly uses: readonly string[];
  find(inputs: Readonly<Record<string, unknown>>): Iterable<Problem>;
}

/**
 * The health checks of one file, whose inputs have the type `Inputs`. To define a check is to
 * list it. Problems of equal severity are listed in the order of the definitions.
 */
export class CheckList<Inputs> implements Iterable<Check> {
  readonly #checks: Check[] = [];

  /** Adds a check. The result keeps the label names in its type, for `createProblem()`. */
  define<
    const Label extends string = never,
    Needed extends keyof Inputs = never,
    Used extends keyof Inputs = never,
  >(
    declaration: CheckDefinition<Label> &
      FinderDeclaration<Inputs, Needed, Used, CheckDefinition<Label>>,
  ): CheckDefinition<Label> {
    const { needs, needsToResolve, uses, find, ...check } = declaration;
    this.#add([check], declaration, (inputs) => find(inputs, check));
    return check;
  }

  /**
   * Adds a check for several forms of one fault. They share one alert, because an operator
   * handles them alike, but each has its own text.
   */
  defineVariants<
    const Label extends string,
    const Variants extends Readonly<Record<string, PerVariantCheckOverrides>>,
    Needed extends keyof Inputs = never,
    Used extends keyof Inputs = never,
  >(
    declaration: Omit<CheckDefinition<Label>, 'summary'> &
      FinderDeclaration<Inputs, Needed, Used, VariantDefinitions<Label, Variants>>,
    variants: Variants,
  ): VariantDefinitions<Label, Variants> {
    const { needs, needsToResolve, uses, find, ...common } = declaration;
    const definitions = Object.entries(variants).map(([variant, own]) => ({
      ...common,
      ...own,
      variant,
    }));
    const byName = Object.fromEntries(
      definitions.map((definition) => [definition.variant, definition]),
    ) as VariantDefinitions<Label, Variants>;
    this.#add(definitions, declaration, (inputs) => find(inputs, byName));
    return byName;
  }

  [Symbol.iterator](): Iterator<Check> {
    return this.#checks.values();
  }

  #add(
    [first, ...others]: readonly CheckDefinition[],
    { needs, needsToResolve = [], uses = [] }: InputNames<PropertyKey, PropertyKey>,
    find: (inputs: never) => Iterable<Problem>,
  ): void {
    if (first === undefined) throw new Error('A check needs at least one variant');
    this.#checks.push({
      id: first.id,
      variants: [first, ...others],
      needs: needs.map(String),
      needsToResolve: needsToResolve.map(String),
      uses: uses.map(String),
      find,
    });
  }
}
