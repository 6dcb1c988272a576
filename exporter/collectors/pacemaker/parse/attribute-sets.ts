import { parseScore, SCORE_INFINITY } from './values.ts';
import { findChild, listChildren, type XmlElement } from './xml.ts';

/** Stands for a value that depends on a rule. The helper removes the rule's conditions. */
export const UNKNOWN_VALUE: unique symbol = Symbol('depends on a rule');

/** The value of a setting in the CIB. */
export type CibValue = string | typeof UNKNOWN_VALUE;

/** The name-value pairs (`nvpair` elements) of an attribute set in the CIB. */
export type NameValuePairs = ReadonlyMap<string, CibValue>;

/** Returns a value if it is set and known. */
export const getIfKnown = (value: CibValue | undefined): string | undefined =>
  value === UNKNOWN_VALUE ? undefined : value;

/** The kinds of attribute sets that a resource or node can have in the CIB. */
export type AttributeSetTag = 'instance_attributes' | 'meta_attributes' | 'utilization';

/** Most attribute sets are empty, and a map for each would cost time and memory. */
export const NO_PAIRS: NameValuePairs = new Map();

/** Merges the attribute sets of one kind that are direct children of a CIB element. */
export function readAttributeSets(
  element: XmlElement | undefined,
  tag: AttributeSetTag,
): NameValuePairs {
  return mergeAttributeSets(listChildren(element, tag));
}

/**
 * Merges sets that are given in the order of the CIB. Pacemaker prefers
 * `cib-bootstrap-options`, then the higher score, then the later set. Within a set, the first
 * pair wins. A name in a set with a rule has an unknown value.
 */
export function mergeAttributeSets(sets: readonly XmlElement[]): NameValuePairs {
  const pairs = sets
    .toSorted((a, b) => rankAttributeSet(a) - rankAttributeSet(b))
    .reverse()
    .flatMap((set) => listChildren(set, 'nvpair'));
  if (pairs.length === 0) return NO_PAIRS;
  const values = new Map<string, CibValue>();
  for (const { attributes } of pairs) {
    const { name, value } = attributes;
    if (!name || typeof value !== 'string') continue;
    // Pacemaker lets "#default" remove the value of a preferred set, but not hide that of another.
    if (value.toLowerCase() === '#default') values.delete(name);
    else values.getOrInsert(name, value);
  }
  for (const set of sets.filter((each) => findChild(each, 'rule')))
    for (const { attributes } of listChildren(set, 'nvpair'))
      if (attributes.name) values.set(attributes.name, UNKNOWN_VALUE);
  return values;
}

function rankAttributeSet({ attributes: { id, score } }: XmlElement): number {
  if (id === 'cib-bootstrap-options') return SCORE_INFINITY + 1;
  return Math.max(-SCORE_INFINITY, Math.min(parseScore(score) || 0, SCORE_INFINITY));
}
