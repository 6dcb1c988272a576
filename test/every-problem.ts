import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseAst } from 'vitest/node';
import { patienceOf } from '../exporter/health/alert-tracker.ts';
import { HOUR_SECONDS, type Problem } from '../exporter/model/legacy-report.ts';
import { problemsOf, type Service } from '../exporter/model/service.ts';

// Reads the source, since no test has a cluster with every problem.

/** Instead of a text that only a running program knows. */
const SOMETHING = '…';

/** Each problem as the exporter can yield it, several times if it can be more or less bad. */
export const everyProblem = (): Problem[] =>
  sources()
    .flatMap((source) => source.problems())
    .filter(({ what }) => what !== SOMETHING);

/** Each text in the source, without what a running program inserts. */
export const everyText = (): string[] => sources().flatMap((source) => source.texts());

function sources(): Source[] {
  const names = readdirSync('exporter', { recursive: true, encoding: 'utf8' });
  return names
    .filter(
      (name) => name.endsWith('.ts') && !/^(report|services|check)\.ts$/.test(name),
    )
    .map((name) => new Source(join('exporter', name)));
}

// biome-ignore lint/suspicious/noExplicitAny: each kind of node has other fields
type Syntax = any;
// biome-ignore lint/suspicious/noExplicitAny: a text, a number, an object or a list
type Value = any;

function* walk(node: Syntax): Generator<Syntax> {
  if (typeof node !== 'object' || node === null) return;
  if (typeof node.type === 'string') yield node;
  for (const child of Object.values(node)) yield* walk(child);
}

class Source {
  readonly #nodes: readonly Syntax[];
  readonly #called = new Set<string>();

  constructor(file: string) {
    this.#nodes = [...walk(parseAst(readFileSync(file, 'utf8'), { lang: 'ts' }))];
  }

  texts(): string[] {
    return this.#nodes
      .filter(({ type, regex }) => /^(Literal|TemplateElement)$/.test(type) && !regex)
      .map(({ value }) => String(value?.raw ?? value));
  }

  problems(): Problem[] {
    return this.#nodes.flatMap((node) => {
      if (node.type === 'CallExpression') return this.#yielded(node);
      if (node.type === 'ObjectExpression') return this.#fated(node);
      // `['warning', 'differs', why]`, from which somebody else makes a problem.
      const [severity, what, why] = node.elements ?? [];
      const isListed = isSeverity(severity) && why && !isSeverity(what);
      return isListed ? this.#combine([severity, what]).map(toProblem) : [];
    });
  }

  /** `warning(about, what, details)`, or `problem(severity, about, what, details)`. */
  #yielded({ callee, arguments: all }: Syntax): Problem[] {
    const isOpen = callee.name === 'problem';
    if (!isOpen && !/^(critical|warning|info)$/.test(callee.name)) return [];
    const severity = isOpen ? all[0] : { type: 'Literal', value: callee.name };
    return this.#combine([severity, ...all.slice(-2)]).map(toProblem);
  }

  /** What is said about a service that has this fate. */
  #fated(node: Syntax): Problem[] {
    const isFate = ({ key }: Syntax) => /^(level|text)$/.test(key?.name);
    if (!node.properties.some(isFate)) return [];
    return this.valuesOf(node)
      .filter(({ level, text }) => level && text)
      .flatMap((fate) => {
        const service = { names: [SOMETHING], parts: [], nodes: [] };
        const why = fate.cause && SOMETHING;
        return [
          ...problemsOf([{ ...service, status: { reason: why, ...fate } } as Service]),
        ];
      });
  }

  /** All that an expression can be. */
  valuesOf(node: Syntax): Value[] {
    switch (node?.type) {
      case 'Literal':
        return [node.value];
      case 'Identifier':
        return this.#named(node);
      case 'TemplateLiteral':
        return this.#texts(node);
      case 'TaggedTemplateExpression':
        return this.#texts(node.quasi);
      case 'TSAsExpression':
        return this.valuesOf(node.expression);
      case 'ConditionalExpression':
        return [node.consequent, node.alternate].flatMap((each) => this.valuesOf(each));
      case 'LogicalExpression':
        return [
          ...(node.operator === '&&' ? [undefined] : []),
          ...this.valuesOf(node.right),
        ];
      case 'BinaryExpression':
        return this.#combine([node.left, node.right]).map(([a, b]) =>
          node.operator === '*' ? Number(a) * Number(b) : Number(a) / Number(b),
        );
      case 'ArrayExpression':
        return this.#combine(node.elements);
      case 'ObjectExpression':
        return this.#objects(node.properties);
      case 'CallExpression':
        return this.#returned(node.callee);
      default:
        return [SOMETHING];
    }
  }

  #combine(parts: readonly Syntax[]): Value[][] {
    return parts.reduce<Value[][]>(
      (all, part) => {
        const values = this.valuesOf(part);
        return all.flatMap((some) => values.map((each) => [...some, each]));
      },
      [[]],
    );
  }

  #texts({ quasis, expressions }: Syntax): Value[] {
    return this.#combine(expressions).map((found) =>
      quasis
        .map(({ value }: Syntax, i: number) => value.raw + (found[i] ?? ''))
        .join(''),
    );
  }

  #objects(properties: readonly Syntax[]): Value[] {
    const values = properties.map((each) => each.argument ?? each.value);
    return this.#combine(values).map((found) => {
      const parts = found.map((value, i) => {
        const name = properties[i].key?.name;
        return name ? { [name]: value } : typeof value === 'object' ? value : {};
      });
      return Object.assign({}, ...parts);
    });
  }

  /** The last declaration before. */
  #named({ name, start }: Syntax): Value[] {
    if (name === 'HOUR') return [HOUR_SECONDS];
    const isHere = ({ id }: Syntax) =>
      id.name === name || id.elements?.some((each: Syntax) => each?.name === name);
    const found = this.#nodes
      .filter(({ type, init }) => type === 'VariableDeclarator' && init)
      .filter((node) => isHere(node));
    const last = found.findLast((node) => node.start < start) ?? found[0];
    if (last === undefined) return [SOMETHING];
    const { id, init } = last;
    // What belongs together is in one list, which is a problem itself.
    const isOne = id.elements && !/^(Array|Conditional)Expression$/.test(init.type);
    if (isOne) return [SOMETHING];
    const index = id.elements?.findIndex((each: Syntax) => each?.name === name);
    const values = this.valuesOf(init);
    return index === undefined
      ? values
      : values.map((list) => list[index] ?? SOMETHING);
  }

  /** What a function of this file returns. */
  #returned({ name }: Syntax): Value[] {
    // It can call itself.
    if (this.#called.has(name)) return [SOMETHING];
    this.#called.add(name);
    const values = this.#returns(name).flatMap((each) => this.valuesOf(each));
    this.#called.delete(name);
    return values.length > 0 ? values : [SOMETHING];
  }

  #returns(name: string): Syntax[] {
    const arrow = this.#nodes.find(
      ({ id, init }) => id?.name === name && init?.body,
    )?.init;
    if (arrow && arrow.body.type !== 'BlockStatement') return [arrow.body];
    const declared = this.#nodes.find(
      ({ type, id }) => type === 'FunctionDeclaration' && id.name === name,
    );
    return [...walk(declared)]
      .filter(({ type }) => type === 'ReturnStatement')
      .map(({ argument }) => argument);
  }
}

const isSeverity = (node: Syntax) =>
  /^(critical|warning|unknown|info)$/.test(node?.value);

const toProblem = ([severity, what, details]: Value[]): Problem => ({
  about: SOMETHING,
  needed: [],
  command: '',
  ...details,
  severity,
  what,
});

/** Such as "Critical after 2 min, warning after 5 min". */
export function urgencyOf(what: string, all: readonly Problem[]): string {
  const found = all.filter((each) => each.what === what);
  const parts = ['critical', 'warning', 'unknown'].flatMap((severity) => {
    const waits = found
      .filter((each) => (each.later ?? each.severity) === severity)
      .map(patienceOf)
      .sort((a, b) => a - b);
    const times = [...new Set(waits)].map(inWords);
    const text = `${severity} after ${times.join(' or ')}`;
    return times.length > 0 ? text.replace('after 0 s', 'at once') : [];
  });
  const text = parts.join(', ') || 'nobody is called';
  return text.charAt(0).toUpperCase() + text.slice(1);
}

function inWords(seconds: number): string {
  if (seconds < 120) return `${seconds} s`;
  return seconds < HOUR_SECONDS ? `${seconds / 60} min` : `${seconds / HOUR_SECONDS} h`;
}
