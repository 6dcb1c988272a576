// Pacemaker and Python write a small subset of XML: elements, comments, and attributes in
// double quotes. Regular expressions read that three times as fast as a general parser,
// because they run as machine code even without V8's optimizing compiler.

/** The value of an XML attribute, or undefined if the element does not have it. */
export type XmlAttributeValue = string | undefined;

/** A parsed XML element, with its tag name, attributes and child elements. */
export interface XmlElement {
  readonly tagName: string;
  readonly attributes: Readonly<Record<string, XmlAttributeValue>>;
  readonly children: readonly XmlElement[];
}

/** Matches a comment, or a tag. The groups are "/" for an end tag, the name, and the rest. */
const COMMENT_OR_TAG =
  /<!--[\s\S]*?(?:-->|$)|<(\/?)([\w:.-]+)(?=[\s/>])([^<>"]*(?:"[^<"]*"[^<>"]*)*)>/g;
const ATTRIBUTE = /\s+([^\s=]+)="([^"]*)"/y;
const ENTITY = /&(?:#x([\da-f]+)|#(\d+)|(\w+));/gi;
const NAMED_ENTITIES = new Map(
  Object.entries({ amp: '&', lt: '<', gt: '>', quot: '"', apos: "'" }),
);
const MAX_CODE_POINT = 0x10ffff;
/** V8 represents a substring of this length or more as a reference to the whole string. */
const MIN_SLICED_STRING_LENGTH = 13;
const NO_CHILDREN: readonly XmlElement[] = [];

/**
 * Parses the XML in the files of pacemaker-status, and returns its top-level elements. Text
 * is ignored. The result is empty if the tags do not match, as in a truncated file.
 */
export function parseXml(xml: string): readonly XmlElement[] {
  const topLevel: XmlElement[] = [];
  const open: { readonly tagName: string; readonly siblings: XmlElement[] }[] = [];
  let siblings = topLevel;
  const pattern = new RegExp(COMMENT_OR_TAG);
  for (let match = pattern.exec(xml); match; match = pattern.exec(xml)) {
    // Destructuring would create an iterator for each tag.
    const tagName = match[2];
    const rest = match[3] ?? '';
    if (tagName === undefined) continue;
    if (match[1]) {
      const parent = open.pop();
      if (parent?.tagName !== tagName) return [];
      siblings = parent.siblings;
    } else if (rest.endsWith('/')) {
      siblings.push({
        tagName,
        attributes: parseAttributes(rest),
        children: NO_CHILDREN,
      });
    } else {
      const children: XmlElement[] = [];
      siblings.push({ tagName, attributes: parseAttributes(rest), children });
      open.push({ tagName, siblings });
      siblings = children;
    }
  }
  return open.length === 0 ? topLevel : [];
}

function parseAttributes(text: string): XmlElement['attributes'] {
  const attributes: Record<string, string> = {};
  // The last, failing call resets the pattern for the next element.
  for (let match = ATTRIBUTE.exec(text); match; match = ATTRIBUTE.exec(text))
    attributes[match[1] as string] = decodeValue(match[2] as string);
  return attributes;
}

function decodeValue(text: string): string {
  // Without a copy, a resource ID in the event history would keep a whole status in memory.
  const copy = text.length < MIN_SLICED_STRING_LENGTH ? text : ` ${text}`.slice(1);
  return copy.includes('&') ? copy.replace(ENTITY, decodeEntity) : copy;
}

function decodeEntity(
  entity: string,
  hexadecimal?: string,
  decimal?: string,
  name?: string,
): string {
  if (name) return NAMED_ENTITIES.get(name) ?? entity;
  const codePoint = hexadecimal ? Number.parseInt(hexadecimal, 16) : Number(decimal);
  return codePoint <= MAX_CODE_POINT ? String.fromCodePoint(codePoint) : entity;
}

/** Lists the child elements of an element: all of them, or those with the given tag. */
export function listChildren(
  parent: XmlElement | undefined,
  tag?: string,
): readonly XmlElement[] {
  const children = parent?.children ?? NO_CHILDREN;
  return tag === undefined
    ? children
    : children.filter(({ tagName }) => tagName === tag);
}

/** Finds the first child element with the given tag. */
export const findChild = (
  parent: XmlElement | undefined,
  tag: string,
): XmlElement | undefined => parent?.children.find(({ tagName }) => tagName === tag);

/** Returns the `id` attribute of an XML element. */
export const getElementId = ({ attributes }: XmlElement): string =>
  String(attributes.id);
