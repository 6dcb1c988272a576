import { parseScore, SCORE_INFINITY } from './values.ts';
import { findChild, listChildren, type XmlElement } from './xml.ts';

/** The name-value pairs (`nvpair` elements) of an attribute set in the CIB. */
export type NameValuePairs = ReadonlyMap<string, string>;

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
 * pair wins. The result can differ from Pacemaker's if a set has a rule.
 */
export function mergeAttributeSets(sets: readonly XmlElement[]): NameValuePairs {
  const ascending = [...sets];
  // Rules are not evaluated. A set with a rule usually has a high score, but is an exception,
  // such as for the night. So if any set has a rule, the sets are not ranked, and the last one
  // wins, because it is taken for the one that applies at all other times.
  if (!sets.some((set) => findChild(set, 'rule')))
    ascending.sort((a, b) => rankAttributeSet(a) - rankAttributeSet(b));
  const pairs = ascending.reverse().flatMap((set) => listChildren(set, 'nvpair'));
  if (pairs.length === 0) return NO_PAIRS;
  const values = new Map<string, string>();
  for (const { attributes } of pairs) {
    const { name, value } = attributes;
    if (!name || typeof value !== 'string') continue;
    // Pacemaker lets "#default" remove the value of a preferred set, but not hide that of another.
    if (value.toLowerCase() === '#default') values.delete(name);
    else if (!values.has(name)) values.set(name, value);
  }
  return values;
}

function rankAttributeSet({ attributes: { id, score } }: XmlElement): number {
  if (id === 'cib-bootstrap-options') return SCORE_INFINITY + 1;
  return Math.max(-SCORE_INFINITY, Math.min(parseScore(score) || 0, SCORE_INFINITY));
}

/** Whether the values with a prefix can differ from Pacemaker's, because of a rule or an `id-ref`. */
export const areValuesUncertain = (
  sets: readonly XmlElement[],
  prefix: string,
): boolean =>
  sets.some((set) => {
    const pairs = listChildren(set, 'nvpair');
    return (
      [set, ...pairs].some(({ attributes }) => attributes['id-ref']) ||
      (findChild(set, 'rule') !== undefined &&
        pairs.some(({ attributes }) => attributes.name?.startsWith(prefix)))
    );
  });
