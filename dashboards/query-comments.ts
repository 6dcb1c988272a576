// Comments in PromQL, for the operator who opens a panel's query. They count towards the 16 KiB
// that VictoriaMetrics allows for a query.

/** An expression that is too long to explain itself. */
export interface DescribedQuery {
  /** Completes the sentence "Returns ...". */
  readonly returns: string;
  readonly expression: string;
}

export type Query = string | DescribedQuery;

/** An operand, after the comment that names it. */
export type NamedOperand = readonly [comment: string, expression: string];

export const describeQuery = (returns: string, expression: string): DescribedQuery => ({
  returns,
  expression,
});

export const getExpression = (query: Query): string =>
  typeof query === 'string' ? query : query.expression;

/** Returns the comment with which a query begins, if it has a description. */
export const formatHeader = (query: Query): string =>
  typeof query === 'string'
    ? ''
    : `# Returns ${query.returns}.\n# For a panel of your own, see "Common queries" in metrics.md.\n`;

/** Joins operands with `or`, each below its comment. For each series, the first that has a value wins. */
export const joinAlternatives = (...operands: readonly NamedOperand[]): string =>
  operands
    .map(
      ([comment, expression], i) => `# ${comment}\n${i > 0 ? 'or ' : ''}${expression}`,
    )
    .join('\n');
