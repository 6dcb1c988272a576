import { createHash } from 'node:crypto';
import { deflateRawSync } from 'node:zlib';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  DatagramReassembler,
  splitIntoDatagrams,
} from '../../exporter/formats/datagrams.ts';
import { scaleRuns } from '../support/quick-run.ts';

const SEEDED = { seed: 1, numRuns: scaleRuns(100) };

/** Builds JSON that compresses badly, with 90 bytes for each line. */
const buildJson = (lines: number, salt = '') =>
  JSON.stringify(
    Array.from({ length: lines }, (_, i) =>
      createHash('sha512').update(`${salt}${i}`).digest('base64'),
    ),
  );

const receive = (texts: readonly string[], reassembler = new DatagramReassembler()) =>
  texts.flatMap((text) => reassembler.add(2, text) ?? []);

test('any message arrives whole, in datagrams of at most 800 bytes', async () => {
  await fc.assert(
    fc.property(
      fc.nat(60),
      fc.string({ unit: 'grapheme', maxLength: 400, size: 'max' }),
      (lines, text) => {
        const json = JSON.stringify([text, buildJson(lines)]);
        const datagrams = splitIntoDatagrams(json);
        for (const each of datagrams)
          expect(Buffer.byteLength(each)).toBeLessThanOrEqual(800);
        expect(receive(datagrams)).toEqual([json]);
      },
    ),
    SEEDED,
  );
});

test('a message with a missing piece is dropped, and the next one arrives', () => {
  const [first, second] = [buildJson(30, 'a'), buildJson(30, 'b')];
  for (const missing of splitIntoDatagrams(first).keys()) {
    const pieces = splitIntoDatagrams(first).filter((_, i) => i !== missing);
    expect(receive([...pieces, ...splitIntoDatagrams(second)])).toEqual([second]);
  }
});

test('a message of one datagram may come between the pieces of another', () => {
  const [large, compressed] = [buildJson(30), JSON.stringify('x'.repeat(2_000))];
  const [first = '', ...rest] = splitIntoDatagrams(large);
  const between = ['{}', ...splitIntoDatagrams(compressed)];
  expect(receive([first, ...between, ...rest])).toEqual(['{}', compressed, large]);
});

test('a message above a limit has no datagrams', () => {
  expect(splitIntoDatagrams(JSON.stringify('x'.repeat(2 ** 20)))).toEqual([]);
  expect(splitIntoDatagrams(buildJson(1_600))).toEqual([]);
});

test('arbitrary or expanding data yields no message', async () => {
  const value = fc.oneof(fc.nat(2), fc.jsonValue({ maxDepth: 1 }));
  await fc.assert(
    fc.property(fc.array(fc.tuple(value, value, value)), (pieces) => {
      const texts = pieces.map(([piece, of, data]) =>
        JSON.stringify({ piece, of, data }),
      );
      expect(receive(texts).join('')).toBe('');
    }),
    SEEDED,
  );
  const data = deflateRawSync(Buffer.alloc(2 ** 20 + 1)).toString('base64');
  const parts = data.match(/.{1,700}/g) ?? [];
  expect(
    receive(
      parts.map((data, piece) => JSON.stringify({ piece, of: parts.length, data })),
    ),
  ).toEqual([]);
});
