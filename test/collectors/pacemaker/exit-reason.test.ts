import {
  array,
  assert,
  constantFrom,
  integer,
  oneof,
  property,
  string,
  tuple,
} from 'fast-check';
import { expect, test } from 'vitest';
import { parseExitReason } from '../../../exporter/collectors/pacemaker/parse/values.ts';
import { scaleRuns } from '../../support/quick-run.ts';

const RUNS = { seed: 1, numRuns: scaleRuns(500) };

test.each([
  ['a&#x09;b&#x0A;c&#x0D;d', 'a b c d'],
  ['a\tb\u001b[0m', 'a b [0m'],
  ['Ger&#xE4;t &#8364; &#x1f600;', 'Gerät € 😀'],
  ['can&apos;t &quot;x&quot; &lt;a&gt; &amp; b', `can't "x" <a> & b`],
  ['&amp;#x09; &#38;lt;', '&#x09; &lt;'],
])('the exit reason %j reads %j', (text, expected) => {
  expect(parseExitReason(text)).toBe(expected);
});

test.each([
  '&#x110000;',
  '&#xD800;',
  `&#${'9'.repeat(400)};`,
  '&#;',
  '&#x;',
  '&#9',
  '&nbsp;',
])('a reference that names no character stays as it is (%#)', (text) => {
  expect(parseExitReason(text)).toBe(text);
});

const isControl = (codePoint: number): boolean =>
  codePoint < 0x20 || (codePoint >= 0x7f && codePoint <= 0x9f);

test('any text that is written as numeric references is decoded exactly once', async () => {
  const codePoint = oneof(
    integer({ min: 0, max: 0xff }),
    integer({ min: 0x100, max: 0xd7ff }),
    integer({ min: 0xe000, max: 0x10_ffff }),
  );
  await assert(
    property(array(tuple(codePoint, constantFrom(10, 16))), (characters) => {
      const escaped = characters.map(
        ([code, radix]) => `&#${radix === 16 ? 'x' : ''}${code.toString(radix)};`,
      );
      const plain = characters.map(([code]) =>
        isControl(code) ? ' ' : String.fromCodePoint(code),
      );
      expect(parseExitReason(escaped.join(''))).toBe(plain.join(''));
    }),
    RUNS,
  );
});

test('no input throws, or leaves a control character or half a surrogate pair', async () => {
  const unit = constantFrom(
    '&#',
    '&#x',
    '&',
    ';',
    ';',
    '0',
    '9',
    'D8',
    '00',
    'ffff',
    'amp',
    '\t',
  );
  await assert(
    property(string({ unit, maxLength: 40, size: 'max' }), (text) => {
      expect(parseExitReason(text)).not.toMatch(/[\p{Cc}\p{Surrogate}]/u);
    }),
    RUNS,
  );
});
