import { readdirSync, readFileSync } from 'node:fs';
import fc from 'fast-check';
import { parse, type TNode } from 'txml/txml';
import { expect, test } from 'vitest';
import {
  parseXml,
  type XmlElement,
} from '../../../exporter/collectors/pacemaker/parse/xml.ts';

const SITUATIONS = 'test/collectors/pacemaker/situations';
const SEEDED = { seed: 67, numRuns: 200 };

const nameArbitrary = fc.stringMatching(/^[a-z][a-z_-]{0,8}$/);
const { element: elementArbitrary } = fc.letrec<{ element: XmlElement }>((tie) => ({
  element: fc.record(
    {
      tagName: nameArbitrary,
      attributes: fc.dictionary(
        nameArbitrary,
        fc.oneof(fc.string({ maxLength: 20 }), fc.string({ unit: 'binary' })),
        { maxKeys: 3, noNullPrototype: true },
      ),
      children: fc.oneof(
        { maxDepth: 3 },
        fc.constant([]),
        fc.array(tie('element'), { maxLength: 3 }),
      ),
    },
    { noNullPrototype: true },
  ),
}));

const ESCAPES: Record<string, string> = { '&': '&amp;', '<': '&lt;', '"': '&quot;' };

function render({ tagName, attributes, children }: XmlElement): string {
  const escapeValue = (value = ''): string =>
    value.replace(
      /[&<"]|[^ -~]/gu,
      (character) => ESCAPES[character] ?? `&#${character.codePointAt(0)};`,
    );
  const pairs = Object.entries(attributes).map(
    ([name, value]) => `\n ${name}="${escapeValue(value)}"`,
  );
  const start = `<${tagName}${pairs.join('')}`;
  if (children.length === 0) return `${start} />`;
  return `${start}>text<!-- <hidden> -->${children.map(render).join('\n')}</${tagName}>`;
}

test('any tree of elements and attribute values is read back unchanged', () => {
  fc.assert(
    fc.property(fc.array(elementArbitrary, { maxLength: 3 }), (elements) => {
      const xml = `<?xml version="1.0"?>\n${elements.map(render).join('\n')}`;
      expect(parseXml(xml)).toEqual(elements);
    }),
    SEEDED,
  );
});

test('a truncated document has no elements', () => {
  fc.assert(
    fc.property(elementArbitrary, fc.nat(), (element, position) => {
      const xml = render(element);
      expect(parseXml(xml.slice(0, position % xml.length))).toEqual([]);
    }),
    SEEDED,
  );
});

test('the recorded output of Pacemaker gives the same result as with a general XML parser', () => {
  const withoutText = (nodes: readonly (TNode | string)[]): object[] =>
    nodes.flatMap((node) =>
      typeof node === 'string' ? [] : { ...node, children: withoutText(node.children) },
    );
  const files = readdirSync(SITUATIONS).filter((name) => name.endsWith('.xml'));
  expect(files.length).toBeGreaterThan(10);
  for (const name of files) {
    const xml = readFileSync(`${SITUATIONS}/${name}`, 'utf8');
    expect(parseXml(xml), name).toEqual(
      withoutText(parse(xml, { decodeEntities: true })),
    );
  }
});

test.each(['<a', '<a "', '<!--', '<a b="', 'a', '&#9', '"'])(
  'megabytes of %j are rejected without an exception or quadratic work',
  (text) => {
    expect(parseXml(`<a ${text.repeat(1_000_000)}`)).toEqual([]);
  },
);

test('a character reference outside Unicode is kept as text', () => {
  expect(parseXml('<a b="&#x41;&#x110000;&nbsp;"/>')[0]?.attributes.b).toBe(
    'A&#x110000;&nbsp;',
  );
});
