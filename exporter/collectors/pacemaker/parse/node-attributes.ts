import { isDeepStrictEqual } from 'node:util';
import type { NodeAttribute } from '../state.ts';
import { listChildren, parseXml, type XmlElement } from './xml.ts';

/** Splits a status into what precedes its date, what follows it, its node attributes, and the rest. */
const STATUS_PART_SEPARATOR = /<last_update [^>]*>|<\/?node_attributes>/;

/** Reads the attributes that `pattern` selects from the children of crm_mon's `node_attributes`. */
export const readNodeAttributes = (
  nodes: readonly XmlElement[],
  pattern: RegExp | undefined,
): NodeAttribute[] =>
  nodes.flatMap((node) =>
    listChildren(node, 'attribute')
      .filter(({ attributes }) => pattern?.test(String(attributes.name)))
      .map(({ attributes: { name, value } }) => ({
        node: String(node.attributes.name),
        name: String(name),
        value: String(value),
      })),
  );

/**
 * Whether node attributes have changed between two versions of status.xml, but none that `shown`
 * selects, and nothing else apart from the date. The checks use no attribute themselves: if one
 * matters to them, pacemaker-status also changes the generation at the end of the file.
 */
export function differOnlyInHiddenAttributes(
  statusXml: string,
  previousXml: string,
  shown: RegExp | undefined,
): boolean {
  const [current, previous] = [splitStatus(statusXml), splitStatus(previousXml)];
  if (current.attributesXml === previous.attributesXml) return false;
  if (!isDeepStrictEqual(current.otherParts, previous.otherParts)) return false;
  return (
    shown === undefined ||
    isDeepStrictEqual(
      readNodeAttributes(parseXml(current.attributesXml), shown),
      readNodeAttributes(parseXml(previous.attributesXml), shown),
    )
  );
}

function splitStatus(xml: string): { attributesXml: string; otherParts: string[] } {
  const parts = xml.split(STATUS_PART_SEPARATOR);
  return parts.length === 4
    ? { attributesXml: parts[2] ?? '', otherParts: parts.toSpliced(2, 1) }
    : { attributesXml: '', otherParts: parts };
}
