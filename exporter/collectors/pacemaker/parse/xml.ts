import { parse, type TNode } from 'txml/txml';

export type Element = TNode;
export type Attribute = string | null | undefined;

/** The elements at the top of a document; none if it is not XML. */
export function parseXml(xml: string): readonly Element[] {
  try {
    return elements(parse(xml, { decodeEntities: true }));
  } catch {
    return [];
  }
}

export const elements = (nodes: Element['children'] = []) =>
  nodes.filter((node) => typeof node !== 'string');
export const find = (parent: Element | undefined, name: string) =>
  elements(parent?.children).filter(({ tagName }) => tagName === name);
export const isTrue = (value: Attribute) => value === 'true';
