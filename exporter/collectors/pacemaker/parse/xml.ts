import { parse, type TNode } from 'txml/txml';

/** A parsed XML element, with its tag name, attributes and children. */
export type XmlElement = TNode;

/** The value of an XML attribute: undefined if it is missing, and null if it has no value. */
export type XmlAttributeValue = string | null | undefined;

/** Parses a document and returns its top-level elements, or none if it is not XML. */
export function parseXml(xml: string): readonly XmlElement[] {
  try {
    const nodes = parse(xml, { decodeEntities: true });
    copyNames(nodes);
    return selectElements(nodes);
  } catch {
    return [];
  }
}

/** The attributes that hold the name of a resource or a node. */
const NAME_ATTRIBUTES = ['id', 'name', 'node', 'target', 'delegate', 'origin'];

/**
 * Replaces the names in a tree with copies. V8 keeps a whole document in memory as long as a
 * substring of it is in use, and the event history keeps names from many documents.
 */
function copyNames(nodes: XmlElement['children']): void {
  for (const node of nodes) {
    if (typeof node === 'string') continue;
    for (const name of NAME_ATTRIBUTES) {
      const value = node.attributes[name];
      if (value) node.attributes[name] = ` ${value}`.slice(1);
    }
    copyNames(node.children);
  }
}

const selectElements = (nodes: XmlElement['children']): XmlElement[] =>
  nodes.filter((node) => typeof node !== 'string');

/** Lists the child elements of an element: all of them, or those with the given tag. */
export const listChildren = (
  parent: XmlElement | undefined,
  tag?: string,
): XmlElement[] =>
  (parent?.children ?? []).filter(
    (node): node is XmlElement =>
      typeof node !== 'string' && (tag === undefined || node.tagName === tag),
  );

/** Finds the first child element with the given tag. */
export const findChild = (
  parent: XmlElement | undefined,
  tag: string,
): XmlElement | undefined => listChildren(parent, tag)[0];

/** Returns the `id` attribute of an XML element. */
export const getElementId = ({ attributes }: XmlElement): string =>
  String(attributes.id);
