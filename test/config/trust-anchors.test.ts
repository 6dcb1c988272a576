import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { afterEach, expect, test, vi } from 'vitest';
import { createTrustAnchors } from '../../exporter/config/trust-anchors.ts';

// client-certificates.tools.test.ts checks which clients these anchors admit.

afterEach(() => vi.restoreAllMocks());

const read = (name: string): string =>
  readFileSync(`test/http/certificates/${name}.pem`, 'latin1');
const INTERMEDIATE = read('intermediate-ca');
const [START_MS, END_MS] = [Date.UTC(2020, 0), Date.UTC(2100, 0)];

function createAt(timeMs: number, text: string) {
  vi.spyOn(Date, 'now').mockReturnValue(timeMs);
  const { pem, validUntilMs } = createTrustAnchors(text);
  return { pem, validUntilMs, isTrusted: pem.startsWith('-----BEGIN TRUSTED') };
}
const create = (text: string) => createAt(Date.UTC(2050, 0), text);

test.each([
  ['an intermediate CA', 'intermediate-ca', true],
  ['a CA for servers and clients', 'servers-and-clients-ca', true],
  ['a CA for servers only', 'servers-ca', false],
  ['the certificate of a client', 'intermediate-client', false],
  ['a root, which OpenSSL checks itself', 'ca', false],
])('explicit trust in %s (%s) is %s', (_, name, isTrusted) => {
  const anchors = create(read(name));
  expect(anchors.isTrusted).toBe(isTrusted);
  expect(new X509Certificate(anchors.pem).raw).toEqual(
    new X509Certificate(read(name)).raw,
  );
});

test.each([
  ['before its first second', START_MS - 1, false, START_MS],
  ['in its first second', START_MS, true, START_MS],
  ['after its first second', START_MS + 1, true, END_MS],
  ['in its last second', END_MS, true, END_MS],
  ['after its last second', END_MS + 1, false, Infinity],
])(
  'an intermediate CA is trusted only while it is valid: %s',
  (_, timeMs, isTrusted, validUntilMs) => {
    expect(createAt(timeMs, INTERMEDIATE)).toMatchObject({ isTrusted, validUntilMs });
  },
);

test('a certificate with its own trust settings gets no further trust', () => {
  const text = INTERMEDIATE.replaceAll('CERTIFICATE', 'TRUSTED $&').trim();
  expect(create(text).pem).toBe(text);
});

test('a bundle can have byte order marks, and certificates that are commented out', () => {
  const [root, mark] = [read('ca').trim(), '\xEF\xBB\xBF'];
  const text = `${mark}${root}\n${INTERMEDIATE.replace(/^/gm, '# ')}\n${mark}${root}`;
  expect(create(text).pem).toBe(`${root}\n${root}`);
});

test.each([
  ['has no end', INTERMEDIATE.replace(/-----END.*/, '')],
  ['has no beginning', INTERMEDIATE.replace(/.*/, '')],
  ['lacks a hyphen', INTERMEDIATE.replace(/^-/gm, '')],
])('a bundle is rejected if a certificate %s', (_, text) => {
  expect(() => create(read('ca') + text)).toThrow('incomplete');
});

test('a file without a certificate is rejected', () => {
  expect(() => create('')).toThrow();
});
