import { parse, type TNode } from 'txml/txml';

/** A parsed XML element, with its tag name, attributes and children. */
export type XmlElement = TNode;

/** The value of an XML attribute: undefined if it is missing, and null if it has no value. */
export type XmlAttributeValue = string | null | undefined;

/** Parses a document and returns its top-level elements, or none if it is not XML. */
export function parseXml(xml: string): readonly XmlElement[] {
  try {
    return selectElements(parse(xml, { decodeEntities: true }));
  } catch {
    return [];
  }
}

const selectElements = (nodes: XmlElement['children']): XmlElement[] =>
  nodes.filter((node) => typeof node !== 'string');

/** Lists the child elements of an element: all of them, or those with the given tag. */
export const listChildren = (
  parent: XmlElement | undefined,
  tag?: string,
): XmlElement[] =>
  selectElements(parent?.children ?? []).filter(
    ({ tagName }) => tag === undefined || tagName === tag,
  );

/** Finds the first child element with the given tag. */
export const findChild = (
  parent: XmlElement | undefined,
  tag: string,
): XmlElement | undefined => listChildren(parent, tag)[0];

/** Returns the `id` attribute of an XML element. */
export const getElementId = ({ attributes }: XmlElement): string =>
  String(attributes.id);
