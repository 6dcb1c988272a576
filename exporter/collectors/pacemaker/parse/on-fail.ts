import { readAttributeSets } from './attribute-sets.ts';
import { isPromotedRole, parsePacemakerDurationSeconds } from './values.ts';
import { findChild, listChildren, type XmlElement } from './xml.ts';

/** An `op` element of the CIB, as far as its `on-fail` policy needs it. */
export interface ConfiguredOperation {
  readonly name: string;
  /** Undefined for a notation that the exporter does not parse. */
  readonly intervalMs: number | undefined;
  /** Undefined if `op_defaults` applies. */
  readonly onFail: string | undefined;
}

/** Stands for a policy that depends on a rule. The helper removes the rule's conditions. */
const UNCERTAIN = '';
const NO_OPERATIONS: readonly ConfiguredOperation[] = [];

/** Reads `on-fail` from the meta attributes of `op_defaults` or of an `op` element. */
export function readMetaOnFail(element: XmlElement | undefined): string | undefined {
  const dependsOnRule = listChildren(element, 'meta_attributes').some(
    (set) =>
      findChild(set, 'rule') &&
      listChildren(set, 'nvpair').some(
        ({ attributes }) => attributes.name === 'on-fail',
      ),
  );
  return dependsOnRule
    ? UNCERTAIN
    : readAttributeSets(element, 'meta_attributes').get('on-fail');
}

/**
 * Reads the operations of a resource. It also has those of its template, unless it defines one
 * with the same name and role. The result is empty if none of them sets `on-fail`.
 */
export function readOperations(
  resource: XmlElement,
  template: XmlElement | undefined,
): readonly ConfiguredOperation[] {
  const own = listOperationElements(resource);
  const inherited = listOperationElements(template).filter(
    (operation) =>
      !own.some((each) => getTemplateKey(each) === getTemplateKey(operation)),
  );
  const operations = [...own, ...inherited].map(readOperation);
  return operations.some(({ onFail }) => onFail !== undefined)
    ? operations
    : NO_OPERATIONS;
}

const listOperationElements = (resource: XmlElement | undefined): XmlElement[] =>
  listChildren(findChild(resource, 'operations'), 'op');

const getTemplateKey = ({ attributes: { name, role } }: XmlElement): string =>
  `${name} ${isPromotedRole(role)} ${role?.toLowerCase() === 'stopped'}`;

function readOperation(element: XmlElement): ConfiguredOperation {
  const { name, interval, 'on-fail': onFail } = element.attributes;
  const seconds = parsePacemakerDurationSeconds(interval);
  return {
    name: `${name}`,
    intervalMs: seconds === undefined ? undefined : Math.round(1000 * seconds),
    onFail: onFail ?? readMetaOnFail(element),
  };
}

/** Returns the policy on which all operations that can be meant agree, in lower case. */
export function resolveOnFail(
  operations: readonly ConfiguredOperation[],
  defaultOnFail: string | undefined,
  task: string,
  intervalMs: number | undefined,
): string | undefined {
  const candidates = operations.filter(
    (each) =>
      each.name === task &&
      (intervalMs === undefined || (each.intervalMs ?? intervalMs) === intervalMs),
  );
  const [first = defaultOnFail, ...rest] = candidates.map(
    ({ onFail }) => onFail ?? defaultOnFail,
  );
  const isCertain = first !== UNCERTAIN && rest.every((each) => each === first);
  return isCertain ? first?.toLowerCase() : undefined;
}
